// Package launch is the daemon's handle on its ingress processes.
//
// A [Manager] keeps one ingress serving while the node has routes. It holds the public ports itself, so visitors wait
// in the listen backlog while it replaces an ingress that has died. A replaced ingress is retired: it accepts no
// connections, finishes its requests and exits.
//
// An ingress outlives an upgrade, a reload and a crash of the daemon, and all three take the same path. The next
// Manager finds the ingress by its socket in the state folder, gets the ports back, and replaces it once it has routes
// of its own.
//
// Start reading at manager.go, which has the API, and reconcile.go, which starts and retires processes.
package launch
