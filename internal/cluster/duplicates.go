package cluster

import (
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// A process under QUORUM must never have two live copies. If it has, every node reports a conflict. The Master does not
// conciliate that conflict, because it cannot tell which copy has the right data.
//
// Two live copies in the records of a node are only an overlap, which proves nothing yet. In an ordinary handover the
// start of the new owner may arrive before the stop of the old one, and an owner that is cut off stays RUNNING here
// until gossip loses it. A node sends its ticks in order with its other changes, so a tick confirms the copy on that
// node.

// overlapMargin is how long an overlap must have lasted before a tick counts. An earlier tick may have been sent before
// the copy ended.
const overlapMargin = time.Second

// isLive reports whether the process has a child. A copy that waits for its lease has none.
func (p *ProcessInfo) isLive() bool {
	return p.PID != 0 && (p.State.IsRunning() || p.State == process.Stopping)
}

// overlappingCopies returns the nodes with a live copy if there are several, and if this node or one of them has the
// rule QUORUM for the process.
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

// confirmOverlaps takes the tick of a peer as the confirmation of its copies.
func (c *Core) confirmOverlaps(n *node) {
	for _, p := range slices.Clone(c.overlaps) {
		if slices.Contains(p.running, n) && !slices.Contains(p.duplicates, n) {
			c.refresh(p)
		}
	}
}
