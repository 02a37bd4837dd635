// Package fallback routes starts, stops and restarts in the client, for servers that cannot run them: Supervisor and the
// original Supvisors. It also finishes an operation that an upgrade of the daemon has interrupted. It applies the rules
// of package control with one request for each step, and emulates the methods that the server lacks. Such an operation
// ends with the client.
package fallback
