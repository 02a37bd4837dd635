// Package topology chooses the nodes that an RPC method concerns, and calls methods on them. It hides the difference
// between a cluster and a standalone daemon, which is treated as a single node.
//
// Start reading at [Topology], and then [Router]. delegate.go passes a call to the Master when a link is cut.
package topology
