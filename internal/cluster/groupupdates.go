package cluster

import (
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// Supervisor's own client updates a group with three calls, which stop, remove and add it. The first call looks like a
// user's stop, but must not change the desired state. So the stop of a whole group is recorded as tentative. The node
// undoes it if the group is removed next, and confirms it otherwise. Until the group is back or the stop is
// confirmed, the node lists the group in Modes.Updating.

// LocalGroupStop reports that a client is about to stop a whole group on the local node.
type LocalGroupStop struct{ Group string }

// LocalGroupUpdate reports the beginning or the end of an update that adds or replaces processes of a group on the
// local node. The node reports the end after it has started the processes that it does not leave to the Master. Several
// updates of one group may overlap.
type LocalGroupUpdate struct {
	Group    string
	HasEnded bool
}

func (LocalGroupStop) event()   {}
func (LocalGroupUpdate) event() {}

const (
	// RemovalTimeout is how long after the stop of a group its removal still counts as a part of the same update,
	// which undoes the stop. It counts from the end of the stop, for programs with rules and for replicas alike.
	RemovalTimeout = 30 * time.Second
	// additionTimeout is how long after that removal the Master waits for the group to be added again.
	additionTimeout = tickPeriod
)

func (c *Core) handleLocalGroupStop(group string) {
	c.endGroupStop(group)
	if app := c.byApp[group]; app != nil && app.rules.Managed {
		c.groupStops[group] = c.now.Add(RemovalTimeout)
		c.beginUpdate(group)
	}
}

func (c *Core) handleLocalGroupUpdate(ev LocalGroupUpdate) {
	switch {
	case ev.HasEnded:
		c.endUpdate(ev.Group)
	case c.cfg.Rules.Application(ev.Group, c.cfg.Starting).Managed:
		c.endGroupStop(ev.Group)
		c.undoSpreadStop(ev.Group)
		c.beginUpdate(ev.Group)
	}
}

// beginUpdate adds a group to Modes.Updating, which has one entry for each update in progress.
func (c *Core) beginUpdate(group string) {
	c.self.modes.Updating = append(slices.Clip(c.self.modes.Updating), group)
}

func (c *Core) endUpdate(group string) {
	if i := slices.Index(c.self.modes.Updating, group); i >= 0 {
		c.self.modes.Updating = slices.Delete(slices.Clone(c.self.modes.Updating), i, i+1)
	}
}

// undoGroupStop restores the desired state of a group that is being removed just after its stop.
func (c *Core) undoGroupStop(group string) {
	if _, isStopped := c.groupStops[group]; isStopped {
		c.resolveTentativeStops(group, IntentRun)
		c.groupStops[group] = c.now.Add(additionTimeout)
	}
}

// endGroupStop ends the wait for the next call of an update. The stops that have not been undone become final.
func (c *Core) endGroupStop(group string) {
	c.resolveTentativeStops(group, IntentStop) // This includes the stops from before a restart of the node.
	if _, isStopped := c.groupStops[group]; isStopped {
		delete(c.groupStops, group)
		c.endUpdate(group)
	}
}

// newLocalStop returns the record for a user's stop of a process through the local node.
func (c *Core) newLocalStop(p *proc) Record {
	_, isGroupStop := c.groupStops[p.app.name]
	r := c.newRecord(p.ns, IntentStop)
	r.IsTentative = isGroupStop && (c.runsAfterUpdate(p) || c.records.byName[p.ns].IsTentative)
	return r
}

// runsAfterUpdate reports whether a process should run again after an update that is about to stop it.
func (c *Core) runsAfterUpdate(p *proc) bool {
	isInterruptedTask := p.runsOnce() && !p.isDown() // An update must not run it again.
	return c.intentOf(p).wantsRun() && !isInterruptedTask
}

// resolveTentativeStops replaces the local node's tentative stops in a group with the given intent. The new records
// directly follow the stops, so that any later request of a user wins.
func (c *Core) resolveTentativeStops(group string, intent Intent) {
	app := c.byApp[group]
	if app == nil {
		return
	}
	var stopped []process.Namespec
	var clock int64
	for _, p := range app.procs {
		if r := c.records.byName[p.ns]; r.IsTentative && r.Node == c.cfg.Self {
			stopped = append(stopped, p.ns)
			clock = max(clock, r.Clock)
		}
	}
	if len(stopped) == 0 {
		return
	}
	for _, ns := range stopped {
		c.publishRecord(Record{Name: ns, Intent: intent, Clock: clock + 1, Args: c.records.byName[ns].Args})
	}
	c.shareRecords()
}

// expireGroupStops ends the group stops that the next call of an update has not followed in time. The timeout counts
// from the exit of the last process.
func (c *Core) expireGroupStops() {
	c.expireSpreadStops()
	isStopping := func(p *proc) bool { return p.infos[c.self] != nil && p.infos[c.self].State == process.Stopping }
	for _, group := range sortedKeys(c.groupStops) {
		switch app := c.byApp[group]; {
		case app != nil && slices.ContainsFunc(app.procs, isStopping):
			c.groupStops[group] = c.now.Add(RemovalTimeout)
		case c.now.After(c.groupStops[group]):
			c.endGroupStop(group)
		}
	}
}

func (c *Core) handleLocalRemoved(ns process.Namespec) {
	if p := c.find(ns); p != nil && !p.isReplica {
		c.undoGroupStop(ns.Group)
	}
	c.trackLocalStep(ns, nil)
	c.share(Delta{Removed: &ns})
	c.removeProcess(c.self, ns)
}
