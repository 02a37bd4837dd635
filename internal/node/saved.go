package node

import (
	"cmp"
	"context"
	"net/netip"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/node/gossip"
	"github.com/supvisors/supvisors/internal/process"
)

const (
	// deliveryPatience is how long a node that is frozen waits for the orders that are being carried out.
	deliveryPatience = time.Second
	// meetingTicks is how many ticks a node that goes on waits for the peers that it knows.
	meetingTicks = 2
)

// Saved is a Node that was frozen. It can be written down as JSON, and is taken up by New in another image of the daemon.
type Saved struct {
	Epoch string        `json:"epoch"`
	Ticks int           `json:"ticks"`
	Peers []gossip.Peer `json:"peers,omitempty"` // where the others were
	// Home is where gossip has this node, whatever its address is now.
	Home netip.AddrPort `json:"home,omitzero"`
	Core cluster.Saved  `json:"core"`
	// Orders were given and have not begun.
	Orders []cluster.Order `json:"orders,omitempty"`
	// Standing is that which SetStanding wants, if a user drains the node; else the Core has it.
	Standing *cluster.Standing `json:"standing,omitempty"`
}

// EndStreams ends the streams to the peers, which open new ones at once. Call it when new connections wait for the next image.
func (n *Node) EndStreams() {
	if s := n.membership.Load(); s != nil {
		s.log.Close()
	}
}

// Freeze ends Run without a word to the peers, for whom the node goes on when another image takes it up soon. The port must not accept connections any
// more.
func (n *Node) Freeze(ctx context.Context) (saved Saved, err error) {
	err = n.call(ctx, func(work context.Context) {
		if s := n.membership.Load(); s != nil {
			saved.Home = s.members.Home()
			for _, m := range s.members.Members() {
				if m.Joined {
					saved.Peers = append(saved.Peers, gossip.Peer{Name: m.Name, Addr: m.Addr})
				}
			}
			if err := s.members.Shutdown(); err != nil {
				n.cfg.Logger.Debug("gossip did not shut down", "error", err)
			}
			defer time.AfterFunc(deliveryPatience, s.stop).Stop()
		}
		n.holding.Store(true)
		for n.catchUp(work); len(n.peers) > 0; n.catchUp(work) { // an order that fails may lead to others
			for _, p := range n.endPeers(true) {
				<-p.done
			}
		}
		n.frozen, saved.Epoch, saved.Ticks, saved.Core = true, n.cfg.Core.Epoch, n.ticks, n.core.Save(time.Now())
		saved.Orders = n.takeHeld()
		if wanted := n.Standing(); wanted != n.core.Report().Standing {
			saved.Standing = &wanted
		}
	})
	return saved, err
}

// goOn has the core take up what was saved, with what has happened to the processes of this node since.
func (n *Node) goOn(now time.Time, saved *Saved) (err error) {
	processes := n.cfg.Core.Processes
	n.cfg.Core.Epoch, n.ticks, n.meetBy = saved.Epoch, saved.Ticks, saved.Ticks+meetingTicks
	if n.core, err = cluster.Restore(now, n.cfg.Core, saved.Core); err != nil {
		return err
	}
	n.held = saved.Orders
	known, report := map[process.Namespec]cluster.ProcessInfo{}, n.core.Report()
	if n.standing.wanted = report.Standing; saved.Standing != nil {
		n.standing.wanted, n.standing.drain = *saved.Standing, cmp.Or(report.Drain, &cluster.Drain{}) // an older image has none
	}
	for _, p := range report.Processes {
		known[p.Namespec()] = p
	}
	for _, p := range processes {
		if isNews(p, known[p.Namespec()]) {
			n.inbox.put(cluster.LocalProcess{Info: p})
		}
	}
	return nil
}

// isNews reports whether something has happened to a process since the cluster was told of it.
func isNews(now, told cluster.ProcessInfo) bool {
	now.Start, now.StartMono, now.Stop, now.StopMono, now.Now, now.NowMono = told.Start, told.StartMono, told.Stop, told.StopMono, told.Now, told.NowMono
	now.Change, now.HasCrashed = told.Change, told.HasCrashed // counted by the core
	return now != told
}

// missUnmet gives up the peers that the node knew when it was frozen, and has not met again.
func (n *Node) missUnmet(work context.Context) {
	for _, i := range n.View().Instances {
		if !n.member(i.Identifier).Joined {
			n.step(work, cluster.PeerLeft{Identifier: i.Identifier, Reason: "it was not met again after the upgrade of this instance"})
		}
	}
}
