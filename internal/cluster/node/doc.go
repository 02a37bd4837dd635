// Package node drives the cluster state machine (cluster.Core) of one node. It feeds events (ticks, peer
// changes, process changes and client requests) to the core one at a time, publishes the resulting
// cluster.View, and then performs the effects that the core returns.
//
// Only one goroutine, called the driver, accesses the core. Readers get the current view without locking.
// Submitting an event never blocks; only [Node.Ask] waits for the cluster's reply. An order is a command from
// one node to another, such as "start this process". An unresponsive peer delays only the orders addressed to
// it.
//
// A node can leave its cluster and later rejoin it or join another cluster, while its local processes keep
// running ([Node.Withdraw], [Node.Join]). No message from one membership is delivered in the next. Orders that
// are in flight when a membership ends are rejected or abandoned.
//
// # Members, and whose state wins
//
// certs.Shared is the one stored list of members. Nodes exchange it in enroll.Manager.BeforeGossip, so a removed host
// learns of its removal before an election. When a host joins, identity.Decide says which of its apps the cluster
// adopts. The others go to package daemon/setaside, as do all tokens of a host that joins from outside the cluster.
//
// A node announces its release by cluster.CurrentProtocol. Its hlc.Clock stamps the users' commands. Where nodes
// disagree, the later command wins. For roll-outs, package apps/rollout decides that, and package apps/deploy keeps the
// version that has lost.
//
// # Files
//
//   - node.go defines Node, and driver.go its main loop. Start reading there.
//   - membership.go joins and leaves the cluster. availability.go, localdrain.go, drain.go and replicadrain.go
//     handle draining.
//   - ordersender.go queues outgoing orders. orders.go, orderlists.go and refusal.go define their HTTP
//     protocol, and release07.go has the part of it that only the previous release uses.
//   - peerhttp.go, calls.go, authorize.go, link.go, samples.go and rules.go make other requests to peers.
//   - local.go connects the local process manager, and self.go identifies this host.
//   - replicas.go and settings.go connect replicas and store their desired state. standalone.go has what differs for
//     a daemon without a cluster.
//   - saved.go preserves the state across an in-place upgrade of the daemon.
//   - watch.go delivers views to subscribers.
package node
