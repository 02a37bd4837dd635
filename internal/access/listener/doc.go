// Package listener opens the sockets that a node serves on, and shares one TCP port between HTTP and gossip, the
// protocol by which nodes track cluster membership.
//
// Start with [Address.Listen] and [Unix.Listen], which open TCP and Unix sockets. [Sockets] passes the open sockets
// to the next binary during an upgrade. [Split] routes the connections of a port by protocol, and [NewServer] returns
// an HTTP server with suitable limits. [Clients] keeps clients within their share of the descriptors.
//
// The package guarantees the following:
//
//   - A Unix socket appears at its path only when it has its mode and owner and accepts connections. A stale socket
//     of a dead daemon is replaced. A socket that is in use, or a file that is not a socket, is left alone.
//   - A [Split] routes a plain connection by its first byte alone. A silent connection costs one small goroutine until
//     its deadline, and delays no other connection. Connections for a closed [Outlet] are closed at once. No goroutine
//     of a Split outlives its Close method.
//   - Errors name the address, and use Supervisor's wording where Supervisor has the same error; see [OpenError].
package listener
