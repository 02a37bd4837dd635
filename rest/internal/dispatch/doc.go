// Package dispatch holds the request handling that the agent API and the device API share. [Caller] authenticates
// a client according to a [door.Door] policy, and a [Table] finds the route for a request.
package dispatch
