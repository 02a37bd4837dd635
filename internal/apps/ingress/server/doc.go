// Package server is the child process that serves the domains of apps. It knows nothing of the cluster: the daemon
// passes it ports, routes and keys, and fetches counts.
//
// This package has the process, its HTTP servers and their limits on clients. Package proxy handles the requests,
// package control is the protocol with the daemon, and package launch is the daemon's side.
//
// Start reading at [Main].
package server
