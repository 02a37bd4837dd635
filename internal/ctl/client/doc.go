// Package client makes the HTTP and XML-RPC requests of supervisorctl, over TCP, TLS or a Unix socket.
//
// Start reading at [Endpoint]. The file tls.go loads certificate authorities and explains connection errors, and
// progress.go reports the progress of uploads. With a context, a [Cluster] chooses the node: trust.go verifies it, and
// failover.go decides whether a request is repeated at another one.
package client
