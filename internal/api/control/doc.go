// Package control resolves the names that users give, and starts, stops and restarts the processes behind them. It
// decides on which node each step runs, in which order, and that no managed process gets a second copy. Front ends send
// an [ops.Request], and print the resulting events.
//
// Each step is a call of an RPC method on the user's behalf, so the acting node authorizes and records it like any other
// call. For the same reason the package needs nothing else of the daemon, and package fallback can run it in the client
// against Supervisor and the original Supvisors.
//
// Start reading at [Runner.Run]. route.go has the rules for managed processes, and replicas.go those for replicas.
package control
