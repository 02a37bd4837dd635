// Package fallback routes starts, stops and restarts in the client, for servers that cannot run them: Supervisor, the
// original Supvisors and older daemons. It applies the rules of package control with one request for each step, and
// emulates the methods that the server lacks. Such an operation ends with the client.
//
// [ListNodes] similarly stands in for the method ops.nodes.
package fallback
