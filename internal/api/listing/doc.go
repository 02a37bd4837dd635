// Package listing decides how users see the contents of a cluster view: which replicas and copies of managed processes
// are listed, for which callers, and in which state. The RPC methods of several packages share it, so that they agree
// with each other. Its functions only read their arguments.
//
// Start reading at [Replicas] for replicas, and at [CurrentCopies] for managed processes.
package listing
