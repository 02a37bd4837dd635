// Package ingress is the part of the daemon that serves the domains of apps. It derives the routes from the view of the
// cluster, and passes them to the ingress, a child process. Without a domain, it starts no process and opens no port.
//
// Start reading at [Part]. table.go derives the routes, health.go decides what the health address returns, and
// router.go passes both on.
//
// # The path of a request
//
// The ingress runs without privileges, and knows only its route.Table.
//
//  1. tableBuilder.build derives the table from the view and the roll-outs.
//  2. proxy.Proxy.ServeHTTP chooses a replica. If another node holds it, the request goes through that daemon's port to
//     proxy.Proxy.ServeHop.
//  3. Only the holder's ingress connects to a replica, so counting is local, and a stop waits for open requests in
//     router.drain.
//  4. A command that has changed the routes ends after confirmer.awaitAll has found them on all reachable nodes.
package ingress
