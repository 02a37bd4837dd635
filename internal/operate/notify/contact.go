package notify

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/transit"
)

// A node is isolated if it cannot reach half of its cluster or more. Such a node cannot tell dead peers from a network
// partition. A problem that the node infers from the absence of its peers is therefore called doubted. The node still
// sends doubted problems, because they may be true. But a partition often cuts off the receiver too, and the message
// would then arrive when all is well again. These rules prevent that false alert:
//
//   - An isolated node sends a doubted problem only if the receiver accepts connections, and its peers still do not.
//   - A peer that has run throughout the isolation is a witness, and proves that there was a partition. The node then
//     holds the doubted problems for meetingTime. Afterwards it sends the problems that still exist. Of the others, it
//     sends a recovery message for those that all witnesses have had too.
//   - If all peers have restarted, they were really down, and every problem that is over gets its recovery message.

const (
	// meetingTime is how long a node may take to learn the state of its cluster after a partition has healed. That
	// period is called the meeting.
	meetingTime = 30 * time.Second
	// startTime is how long a daemon may take from its start until its peers admit it.
	startTime = 15 * time.Second
	// peerCheckTimeout is how long an isolated node waits for a sign of its peers before it sends a message.
	peerCheckTimeout = 2 * time.Second
)

// errMeeting means that a message must wait, because the link to the other nodes has just returned.
var errMeeting = errors.New("this node is reconnecting to its peers")

// A contact tracks whether this node is isolated from its cluster. It is not safe for concurrent use.
type contact struct {
	isIsolated bool
	// hasLostPeers is false if the node was isolated only because it had just started.
	hasLostPeers bool
	// metAt is when the last isolation ended.
	metAt time.Time
	// respondsSince is when an absent peer began to respond during the present isolation, or zero.
	respondsSince time.Time
}

// observe records the beginning or the end of an isolation.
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
		ranBeforeAdmission := i.StartedAt().Add(startTime).Before(i.AdmittedAt)
		if isPeer && ranBeforeAdmission {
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

// doubts reports whether this node must distrust the problems that it infers from the absence of its peers.
func (c *contact) doubts(all nodes, now time.Time) bool {
	isMeetingLostPeers := c.hasLostPeers && !c.meetingEnd(all, now).IsZero()
	return c.isIsolated || isMeetingLostPeers
}

// confirmIsolation returns nil if an isolated node may send its doubted problems now. It connects to the receiver before
// it tries the peers. In the opposite order, a partition that heals between the two checks would cause a false alert.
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
			err := p.peers.CheckPeer(ctx, peer.Identifier)
			if errors.Is(err, syscall.EHOSTUNREACH) {
				// The kernel may have reused an ARP lookup that began while the link was down. A retry starts a new one.
				err = p.peers.CheckPeer(ctx, peer.Identifier)
			}
			if err == nil {
				responds.Store(true)
				cancel()
			}
		})
	}
	checks.Wait()
	return responds.Load()
}
