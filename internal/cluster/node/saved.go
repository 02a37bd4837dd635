package node

import (
	"cmp"
	"context"
	"net/netip"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node/gossip"
	"github.com/supvisors/supvisors/internal/process"
)

const (
	// freezeDeliveryTimeout is how long Freeze waits for the orders that are being delivered.
	freezeDeliveryTimeout = time.Second
	// rejoinTicks is how many ticks a restored node waits for its previous peers to join again.
	rejoinTicks = 2
)

// Saved is the state of a frozen Node. It is stored as JSON during an in-place upgrade, and New restores it in
// the new binary.
type Saved struct {
	Epoch string `json:"epoch"`
	Ticks int    `json:"ticks"`
	// Peers lists the joined peers and their addresses.
	Peers []gossip.Peer `json:"peers,omitempty"`
	// InitialAddr is the address under which memberlist knows this node, even if the node's address has changed
	// since.
	InitialAddr netip.AddrPort `json:"home,omitzero"`
	// Addr is the address that the node advertises.
	Addr netip.AddrPort `json:"address,omitzero"`
	// NameTaken is zero unless another host owns the node's name.
	NameTaken gossip.NameTaken `json:"name_taken,omitzero"`
	Core      cluster.Saved    `json:"core"`
	// Orders lists the orders that were issued but not yet sent.
	Orders []cluster.Order `json:"orders,omitempty"`
	// Availability is the value from SetAvailability if a user's drain overrides it. Otherwise it is nil, and
	// Core has the value.
	Availability *cluster.Availability `json:"standing,omitempty"`
}

// EndStreams closes the log streams to the peers, which reconnect immediately. Call it during an in-place
// upgrade, once new connections are being queued for the new binary.
func (n *Node) EndStreams() {
	if s := n.membership.Load(); s != nil {
		s.log.Close()
	}
}

// Freeze stops Run and returns the node's state for an in-place upgrade. The peers are not notified, so they
// see no interruption if the new binary restores the state soon. The port must have stopped accepting
// connections.
func (n *Node) Freeze(ctx context.Context) (saved Saved, err error) {
	err = n.runOnDriver(ctx, func(driverCtx context.Context) {
		if s := n.membership.Load(); s != nil {
			saved.InitialAddr, saved.Addr = s.members.InitialAddr(), s.members.CurrentAddr()
			for _, m := range s.members.Members() {
				if m.Joined {
					saved.Peers = append(saved.Peers, gossip.Peer{Name: m.Name, Addr: m.Addr})
				}
			}
			if err := s.members.Shutdown(); err != nil {
				n.cfg.Logger.Debug("cluster membership gossip did not shut down cleanly", "error", err)
			}
			saved.NameTaken = s.members.NameTaken()
			defer time.AfterFunc(freezeDeliveryTimeout, s.stop).Stop()
		}
		n.isHoldingOrders.Store(true)
		// The loop repeats because a failed order may cause the core to issue new orders.
		for n.flushEvents(driverCtx); len(n.senders) > 0; n.flushEvents(driverCtx) {
			for _, p := range n.closeSenders(true) {
				<-p.done
			}
		}
		n.isFrozen, saved.Epoch, saved.Ticks, saved.Core = true, n.cfg.Core.Epoch, n.ticks, n.core.Save(time.Now())
		saved.Orders = n.takeHeldOrders()
		if wanted := n.Availability(); wanted != n.core.Report().Availability {
			saved.Availability = &wanted
		}
	})
	return saved, err
}

// restore recreates the core from saved state, and queues an event for each local process that has changed
// since.
func (n *Node) restore(now time.Time, saved *Saved) (err error) {
	if err := saved.Core.CheckReleases(); err != nil {
		return err
	}
	processes := n.cfg.Core.Processes
	n.cfg.Core.Epoch = saved.Epoch
	n.ticks = saved.Ticks
	n.rejoinDeadlineTick = saved.Ticks + rejoinTicks
	n.core, err = cluster.Restore(now, n.cfg.Core, saved.Core)
	if err != nil {
		return err
	}
	n.heldOrders = saved.Orders
	known := map[process.Namespec]cluster.ProcessInfo{}
	report := n.core.Report()
	n.availability.wanted = report.Availability
	if saved.Availability != nil {
		// A daemon that was drained under an older release, and upgraded in place since, lacks the details of the drain.
		n.availability.wanted, n.availability.drain = *saved.Availability, cmp.Or(report.Drain, &cluster.Drain{})
	}
	for _, p := range report.Processes {
		known[p.Namespec()] = p
	}
	for _, p := range processes {
		if hasChanged(p, known[p.Namespec()]) {
			n.inbox.put(cluster.LocalProcess{Info: p})
		}
	}
	// The updates that were in progress have ended with the previous binary.
	for _, group := range report.Modes.Updating {
		n.inbox.put(cluster.LocalGroupUpdate{Group: group, HasEnded: true})
	}
	return nil
}

// hasChanged reports whether a process differs from its last published state, ignoring timestamps.
func hasChanged(current, published cluster.ProcessInfo) bool {
	current.Start = published.Start
	current.StartMono = published.StartMono
	current.Stop = published.Stop
	current.StopMono = published.StopMono
	current.Now = published.Now
	current.NowMono = published.NowMono
	// The core maintains these fields itself, so they are excluded from the comparison.
	current.Change = published.Change
	current.Stamp = published.Stamp
	current.HasCrashed = published.HasCrashed
	current.Replica.ReplicaHistory = published.Replica.ReplicaHistory
	current.Replica.Request = published.Replica.Request
	current.Replica.TracksRestarts = published.Replica.TracksRestarts
	current.Replica.Restarts = published.Replica.Restarts
	current.Replica.SecretsClock = published.Replica.SecretsClock
	current.Replica.IsLeaving = published.Replica.IsLeaving
	return current != published
}

// reportMissingPeers finds the peers that have not rejoined since this node's in-place upgrade, and sends the
// core a PeerLeft event for each.
func (n *Node) reportMissingPeers(driverCtx context.Context) {
	for _, i := range n.View().Instances {
		if !n.member(i.Identifier).Joined {
			n.step(driverCtx, cluster.PeerLeft{
				Identifier: i.Identifier,
				Reason:     "it did not rejoin after the upgrade of this instance",
			})
		}
	}
}
