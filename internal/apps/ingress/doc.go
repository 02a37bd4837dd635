// Package ingress is the part of the daemon that serves the domains of apps. It derives the routes from the view of the
// cluster, and passes them to the ingress, a child process. Without a domain, it starts no process and opens no port.
//
// Start reading at [Part]. table.go derives the routes, health.go decides what the health address returns, and
// router.go passes both on.
package ingress
