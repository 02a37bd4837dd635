package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// A node can fall silent while a user stops or restarts one of its processes. The request then fails, because the
// process may still run. A restart nevertheless starts the process on another node, so the silent node can return with
// a second copy. The user has already asked to stop that copy, so the node that took the request repeats the stop.

// watchStops remembers where the processes are up. The returned function reports whether such a node has fallen silent
// and was lost before it confirmed the stop of a process, which may therefore still run.
func watchStops(procs []*proc) (isUnconfirmed func(*proc) bool) {
	before := map[*proc][]*node{}
	for _, p := range procs {
		before[p] = p.upNodes()
	}
	return func(p *proc) bool {
		return slices.ContainsFunc(before[p], func(n *node) bool {
			return n.isSuspected && p.infos[n] != nil && p.infos[n].SpawnErrKind == process.SpawnErrNodeLost
		})
	}
}

// watchOldCopies records which copies of the processes are running. The returned function reports whether a recorded
// copy of a process may still run.
func watchOldCopies(procs []*proc) (mayStillRun func(*proc) bool) {
	isSameRun, isUnconfirmed := snapshotRuns(procs), watchStops(procs)
	return func(p *proc) bool { return isSameRun(p) || isUnconfirmed(p) }
}

// A missedStop identifies a run of a process that a user was stopping when its node was lost.
type missedStop struct {
	process    process.Namespec
	identifier string
	startMono  float64
}

// recordMissedStops remembers the stops that users have requested on a lost node. With a conciliation_strategy other
// than USER, the Master resolves all conflicts, so nothing is recorded.
func (c *Core) recordMissedStops(gone *node) {
	if c.cfg.Conciliation != rules.ConciliationUser {
		return
	}
	for _, j := range c.stopper.jobs {
		for s := range j.stops() {
			if info := s.proc.infos[gone]; info != nil && s.node == gone && s.cause.isUser() {
				c.missedStops = appendNew(c.missedStops, missedStop{
					process: s.proc.ns, identifier: gone.id.Identifier, startMono: info.StartMono,
				})
			}
		}
	}
}

func (c *Core) repeatMissedStops() {
	if c.state() == Operation || c.state() == Conciliation {
		c.missedStops = slices.DeleteFunc(c.missedStops, c.repeatMissedStop)
	}
}

// repeatMissedStop stops the old copy on a node that has returned, if another copy has replaced it. It reports whether
// the missed stop can be forgotten.
func (c *Core) repeatMissedStop(stop missedStop) (isSettled bool) {
	p, n := c.find(stop.process), c.byID[stop.identifier]
	if p == nil || n == nil {
		return true
	}
	if n.state != InstanceRunning {
		return false
	}
	// A node that was cut off may have taken the restart over, and so have replaced the old copy with one of its own.
	isObsolete := p.runsOn(n) && (p.infos[n].StartMono == stop.startMono || p.infos[n].ByCluster)
	// The Master stops the surplus copies, and might thus stop the replacement.
	if !isObsolete || !p.isInConflict() || len(c.surplusCopies(p)) > 0 {
		return true
	}
	isReplacement := func(m *node) bool { return m != n && p.infos[m].State == process.Running }
	if !slices.ContainsFunc(p.running, isReplacement) {
		return false
	}
	c.log(Warn, "process %s: stopping the old copy on %s, which has missed a user's stop", p.ns, n)
	c.stopProcess(p, []*node{n}, true, Cause{Kind: ByConflict})
	return true
}
