package leases

import (
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/supervisor/fence"
)

// rejoinLeases is how many lease durations a pending start waits for contact with the other nodes after a
// network partition.
const rejoinLeases = 2

// checkRejoined delays or rejects a start that was waiting on the minority side of a network partition, because
// a user may have stopped the process on the other side. The lease can be granted before this node learns of
// that stop. isHeldBack is false if the start may proceed.
func (p *Part) checkRejoined(c *claim, now time.Duration) (g child.Grant, isHeldBack bool) {
	if c.lastCutOffAt == 0 || c.PID != 0 || c.Due != 0 || c.seized {
		return g, false
	}
	processView := p.deps.Cluster.View().Process(c.Spec.Namespec())
	if processView != nil && processView.StoppedByUser {
		g.Refusal = "a user has stopped it while this node was cut off"
		return g, true
	}
	if c.folder == "" || p.gossipsWithMajority() || now-c.lastCutOffAt >= rejoinLeases*p.duration() {
		return g, false
	}
	g.Missing = "the current state from the other nodes"
	return g, true
}

// mayBeStale reports whether a replica that waits for its start must not request its lease yet.
func (d *driver) mayBeStale(c *claim) bool {
	if c.Spec.Replica == nil || c.PID != 0 || c.folder != "" || c.seized {
		return false
	}
	view, name := d.deps.Cluster.View(), process.Namespec{Group: c.Spec.Group, Process: c.Spec.Program}
	if c.Due != 0 {
		return d.partition.holdsBack(view, name)
	}
	return d.partition.holdsBackService(view, name, c.Spec.Replica.Version)
}

// followPartition updates d.partition. It must run before the core handles an event, because the first message of a
// leader erases the evidence that this daemon was paused.
func (d *driver) followPartition() {
	if v := d.view.Load(); v != nil {
		d.partition.lease = v.Duration
		d.partition.cutOffTimeout = d.cutOffTimeout()
		d.partition.settleTime = d.settleTime()
		d.partition.observe(v, d.deps.Cluster.View(), d.Voters(), fence.Now(), time.Now())
	}
}

func (p *Part) gossipsWithMajority() bool {
	voters := p.Voters()
	return spareVoters(len(voters), len(p.absentVoters(voters))) >= 0
}
