// Package porttest reserves ports for the daemons that tests start.
//
// Listening on port 0 and closing the socket is not safe, because an outgoing connection may take the port
// before the daemon opens it. This package picks ports below the ephemeral range, and never gives the same port
// to tests that run at the same time.
package porttest
