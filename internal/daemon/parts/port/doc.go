// Package port has the parts that open the TCP ports and Unix sockets of the daemon, and serve HTTP on them.
// Start reading at [NewPart]. Request routing and authentication are set up in routes.go.
package port
