package notify

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/transit"
)

// A node that misses half of its cluster or more is isolated. It cannot tell dead peers from a cut link, so it doubts
// each problem that rests on their absence. It still sends such problems, because they may be true. But if the link was
// cut, the receiver is often out of reach too, and the message would arrive when all is well again. Therefore:
//
//   - An isolated node sends a doubted problem only if the receiver accepts connections, and its peers still do not.
//   - If a peer turns out to have run all the time, the link was cut. The node then holds the doubted problems for
//     meetingTime. It sends those that still exist, and those that all such peers have had too.
//   - If all peers have started anew, they were really down, and the node sends what it has seen.

const (
	// meetingTime is how long a node whose link has returned may take to learn the state of its cluster.
	meetingTime = 30 * time.Second
	// startTime is how long a daemon may take from its start until its peers admit it.
	startTime = 15 * time.Second
	// peerCheckTimeout is how long an isolated node waits for a sign of its peers before it sends a message.
	peerCheckTimeout = 2 * time.Second
)

// errMeeting means that a message must wait, because the link to the other nodes has just returned.
var errMeeting = errors.New("this node is about to meet its peers again")

// A contact follows whether this node sees its cluster. Only one goroutine may use it.
type contact struct {
	isIsolated bool
	// hasLostPeers is false if the node was isolated only because it had just started.
	hasLostPeers bool
	// metAt is when the last isolation ended.
	metAt time.Time
	// respondsSince is when an absent peer began to respond during the present isolation, or zero.
	respondsSince time.Time
}

// observe takes the present state of the nodes.
func (c *contact) observe(all nodes, now time.Time) {
	isIsolated := all.isIsolated()
	switch {
	case c.isIsolated && !isIsolated:
		c.metAt = now
	case isIsolated && !c.isIsolated:
		*c = contact{}
	}
	c.isIsolated = isIsolated
	if isIsolated && all.countLost() > 0 {
		c.hasLostPeers = true
	}
}

// findWitnesses returns the running peers whose daemons had run for a while when this node admitted them. They have seen
// the cluster during the last isolation.
func (c *contact) findWitnesses(all nodes) (nicks []string) {
	if c.isIsolated {
		return nil
	}
	for _, i := range all.view.Instances {
		isPeer := i.State == cluster.InstanceRunning && i.Nick != all.self
		if isPeer && i.StartedAt().Add(startTime).Before(i.AdmittedAt) {
			nicks = append(nicks, i.Nick)
		}
	}
	return nicks
}

// meetingEnd returns the time until which doubted problems are held, or the zero time if they are not.
func (c *contact) meetingEnd(all nodes, now time.Time) time.Time {
	end := c.metAt.Add(meetingTime)
	if !now.Before(end) || len(c.findWitnesses(all)) == 0 {
		return time.Time{}
	}
	return end
}

// doubts reports whether a problem that rests on an absence may be an illusion of this node.
func (c *contact) doubts(all nodes, now time.Time) bool {
	return c.isIsolated || c.hasLostPeers && !c.meetingEnd(all, now).IsZero()
}

// confirmIsolation returns nil if an isolated node may send its doubted problems now. It connects to the receiver before
// it tries the peers, because a link that returns in between must not carry the message.
func (p *Part) confirmIsolation(ctx context.Context, r *receiver, c *contact) error {
	all := p.nodes()
	if !all.isIsolated() { // The peers have returned since the last observation.
		return errMeeting
	}
	if err := p.awaitReceiver(ctx, r); err != nil {
		return err
	}
	if !p.reachesAny(ctx, all.findAbsent()) {
		c.respondsSince = time.Time{}
		return nil
	}
	if c.respondsSince.IsZero() {
		c.respondsSince = time.Now()
	}
	// A peer may respond and yet never be admitted, for example because it has other options.
	if time.Since(c.respondsSince) < meetingTime {
		return errMeeting
	}
	return nil
}

// reachesAny reports whether one of the nodes responds.
func (p *Part) reachesAny(ctx context.Context, peers []*cluster.InstanceView) bool {
	ctx, cancel := transit.WithTimeout(ctx, peerCheckTimeout)
	defer cancel()
	var responds atomic.Bool
	var checks sync.WaitGroup
	for _, peer := range slices.DeleteFunc(peers, func(i *cluster.InstanceView) bool { return i.IsSuspected }) {
		checks.Go(func() {
			if p.peers.CheckPeer(ctx, peer.Identifier) == nil {
				responds.Store(true)
				cancel()
			}
		})
	}
	checks.Wait()
	return responds.Load()
}
