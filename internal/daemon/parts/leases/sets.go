package leases

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/lease"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/fence"
)

// catchUpWait is how long a process waits for its node to catch up with the sets.
const catchUpWait = time.Minute

// Sets decides whether this node's configuration sets are current enough for a new lease. Package deploy implements and
// documents the methods.
type Sets interface {
	AwaitSameSets(ctx context.Context, peer string) error
	CheckLease(spec *process.Spec, hasNews, isOverdue bool, owners map[process.Namespec]string) process.LeaseChecked
}

// A setInquiry compares this node's sets with those of the voters, after the daemon has started or was cut off. A
// majority of the voters is enough, because a majority has also granted the lease of any successor.
type setInquiry struct {
	voters []string
	// beganAt is a reading of fence.Now.
	beganAt time.Duration
	// agreeing counts the voters that have the same sets as this node, which may be one of them.
	agreeing atomic.Int32
	cancel   context.CancelFunc
}

// isComplete reports whether a majority of the voters has agreed. The receiver may be nil.
func (q *setInquiry) isComplete() bool { return q != nil && int(q.agreeing.Load()) > len(q.voters)/2 }

// followSets drops the inquiry while this node is cut off, and begins a new one when the node has returned. Like
// followPartition, it must run before the core handles an event. The election after the loss of the leader is shorter
// than a lease, so an ordinary failover needs no inquiry.
func (d *driver) followSets() {
	v, voters := d.view.Load(), d.Voters()
	if v == nil {
		return
	}
	isMinority := !v.Majority && !hasHeardMajority(d.deps.Cluster.View(), voters, time.Time{})
	isCutOff := isMinority || d.partition.hadMajority && fence.Now()-v.LeaderSeenAt >= v.Duration
	if q := d.inquiry; q != nil && (isCutOff || !q.isComplete() && !slices.Equal(q.voters, voters)) {
		q.cancel()
		d.inquiry = nil
	}
	if d.inquiry == nil && !isCutOff {
		d.inquiry = d.beginInquiry(d.deps.Cluster.Nick(), voters)
	}
}

func (d *driver) beginInquiry(self string, voters []string) *setInquiry {
	ctx, cancel := context.WithCancel(d.running)
	q := &setInquiry{voters: voters, beganAt: fence.Now(), cancel: cancel}
	for _, voter := range voters {
		go func() {
			if voter != self && d.deps.sets.AwaitSameSets(ctx, voter) != nil {
				return
			}
			q.agreeing.Add(1)
			if q.isComplete() {
				cancel()
				d.wakeLoop()
			}
		}()
	}
	return q
}

// checkSets updates c.setDelay. A process that runs or has its lease is never delayed. owners returns the result of
// findOwners.
func (d *driver) checkSets(c *claim, owners func() map[process.Namespec]string) {
	if c.PID != 0 || c.folder != "" || c.seized {
		c.setDelay = process.LeaseChecked{}
		return
	}
	hasNews, now := d.inquiry.isComplete(), fence.Now()
	switch {
	case d.inquiry != nil && !hasNews:
		c.delayedAt = d.inquiry.beganAt
	case d.inquiry == nil, c.setDelay == process.LeaseChecked{}:
		c.delayedAt = now
	}
	c.setDelay = d.deps.sets.CheckLease(c.Spec, hasNews, now-c.delayedAt >= catchUpWait, owners())
}

// findOwners returns the node of each lease that has not expired. v may be nil.
func findOwners(v *lease.View, now time.Duration) map[process.Namespec]string {
	if v == nil {
		return nil
	}
	owners := map[process.Namespec]string{}
	for name, owner := range v.Owners {
		if owner.Node != "" && owner.Until > now {
			owners[process.ParseNamespec(name)] = owner.Node
		}
	}
	return owners
}
