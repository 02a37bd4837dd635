package cluster

import (
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// A process with partition_policy QUORUM must never have two live copies. If it does, every node reports a
// conflict. The Master does not resolve that conflict, because it cannot know which copy has the right data.
//
// Two copies that only appear to be live are called an overlap, which is not yet proof of a conflict. In a
// normal handover, the start on the new node may be reported before the stop on the old node. A partitioned
// lease owner also appears RUNNING until gossip loses it. A node sends its ticks in order with its other
// changes, so a later tick confirms that the copy on that node is still live.

// overlapMargin is how long an overlap must have lasted before a tick confirms a copy. An earlier tick may have
// been sent before the copy stopped.
const overlapMargin = time.Second

// isLive reports whether an operating system process exists for this copy. A copy that waits for its lease is
// not live.
func (p *ProcessInfo) isLive() bool {
	return p.PID != 0 && (p.State.IsRunning() || p.State == process.Stopping)
}

// overlappingCopies returns the nodes with a live copy of the process, or nil if there are fewer than two. It
// considers only processes that have partition_policy QUORUM locally or on one of those nodes.
func (p *proc) overlappingCopies() []*node {
	if len(p.running) < 2 {
		return nil
	}
	isLeased := func(n *node) bool { return p.infos[n].Leased }
	if p.rules.Partition != rules.Quorum && !slices.ContainsFunc(p.running, isLeased) {
		return nil
	}
	live := slices.DeleteFunc(slices.Clone(p.running), func(n *node) bool { return !p.infos[n].isLive() })
	if len(live) < 2 {
		return nil
	}
	return live
}

// refreshDuplicates derives the confirmed copies of a process from p.running.
func (c *Core) refreshDuplicates(p *proc) {
	copies := p.overlappingCopies()
	switch {
	case copies == nil && !p.overlapSince.IsZero():
		p.overlapSince = time.Time{}
		c.overlaps = without(c.overlaps, p)
	case copies != nil && p.overlapSince.IsZero():
		p.overlapSince = c.now
		c.overlaps = append(c.overlaps, p)
	}
	p.duplicates = slices.DeleteFunc(copies, func(n *node) bool {
		return n != c.self && n.tickAt.Sub(p.overlapSince) < overlapMargin
	})
	if len(p.duplicates) < 2 {
		p.duplicates = nil
	}
}

// confirmOverlaps is called for each tick of a peer. The tick confirms that the peer's overlapping copies are
// still live.
func (c *Core) confirmOverlaps(n *node) {
	for _, p := range slices.Clone(c.overlaps) {
		if slices.Contains(p.running, n) && !slices.Contains(p.duplicates, n) {
			c.refreshProcess(p)
		}
	}
}
