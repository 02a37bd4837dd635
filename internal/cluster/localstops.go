package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// LocalStop reports that a user's command is about to stop processes on the local node, whether or not they run there.
// For a group, it follows LocalGroupStop.
type LocalStop struct {
	Names []process.Namespec
	// IsOfAll is true for "stop all".
	IsOfAll bool
	// IsForEveryCopy is true if the stop is also meant for the copies on nodes that are out of reach.
	IsForEveryCopy bool
}

func (LocalStop) event() {}

// handleLocalStop records the stop of the managed processes that it covers.
func (c *Core) handleLocalStop(stop LocalStop) {
	for _, name := range stop.Names {
		p := c.find(name)
		if p == nil || !c.isCoveredBy(stop, p) {
			continue
		}
		r := c.newLocalStop(p)
		switch {
		case stop.IsForEveryCopy:
			r = r.endingRuns()
		case stop.IsOfAll && !c.cfg.RestoresState:
			r.StopOfAll = c.self.epoch
		}
		c.publishRecord(r)
	}
	c.shareRecords()
}

// isCoveredBy reports whether a stop on the local node changes the desired state of a process. It never does while the
// process is up on another node. "stop all" covers what runs, and what is about to start and has no other node. Any
// other stop also covers a process that is down, unless a node is about to start it: only a request to the cluster can
// withdraw that start.
func (c *Core) isCoveredBy(stop LocalStop, p *proc) bool {
	isElsewhere := func(n *node) bool { return n != c.self }
	switch {
	case !p.isManaged() || p.isJob() || slices.ContainsFunc(p.upNodes(), isElsewhere):
		return false
	case c.isStoppedByUser(p):
		return !stop.IsOfAll && (stop.IsForEveryCopy || c.findStopRecord(p).StopOfAll != "")
	case p.state.IsRunning():
		return true
	}
	isAboutToStart := c.isBeingStarted(p) || c.hasPendingStart(p) || c.intentOf(p) == IntentDeferred
	if stop.IsOfAll {
		return c.isDesired(p) && isAboutToStart && c.canStartOnlyHere(p)
	}
	return c.isDesired(p) && !isAboutToStart
}
