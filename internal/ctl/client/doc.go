// Package client makes the HTTP and XML-RPC requests of supervisorctl, over TCP, TLS or a Unix socket.
//
// Start reading at [Endpoint]. Each request goes to a path below a base URL (baseurl.go), through a [Transport], and
// response.go decides whether the response is the daemon's. The file tls.go loads certificate authorities and explains
// connection errors, and progress.go reports the progress of uploads. With a context, a [Cluster] chooses the node:
// trust.go verifies it, and failover.go decides whether a request is repeated at another one.
package client
