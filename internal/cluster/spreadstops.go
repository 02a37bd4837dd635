package cluster

import (
	"maps"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// An install script runs "stop GROUP:*", "remove" and "add" on each host in turn. If members of the group run on other
// nodes, that stop reaches them as final stops by name. The addition of the group to the local node undoes those stops,
// if it follows within RemovalTimeout. A removal alone does not, because it may be meant to uninstall the group.

// LocalSpreadStop reports that a client of the local node is about to stop "GROUP:*" wherever its members run.
type LocalSpreadStop struct{ Group string }

func (LocalSpreadStop) event() {}

// spreadStop is what the local node remembers of a LocalSpreadStop. It is not handed over in an upgrade.
type spreadStop struct {
	// wanted lists the processes that should run until that stop.
	wanted []process.Namespec
	until  time.Time
}

func (c *Core) handleLocalSpreadStop(group string) {
	app := c.byApp[group]
	if app == nil {
		return
	}
	stop := spreadStop{until: c.now.Add(RemovalTimeout)}
	for _, p := range matching(app.procs, c.runsAfterUpdate) {
		stop.wanted = append(stop.wanted, p.ns)
	}
	c.spreadStops[group] = stop
}

// undoSpreadStop restores the desired state of a group that a client is about to add to the local node.
func (c *Core) undoSpreadStop(group string) {
	stop, app := c.spreadStops[group], c.byApp[group]
	isLocal := func(p *proc) bool { return p.infos[c.self] != nil }
	if app == nil || c.now.After(stop.until) || slices.ContainsFunc(app.procs, isLocal) {
		return
	}
	delete(c.spreadStops, group)
	for _, ns := range stop.wanted {
		if p := c.find(ns); p != nil && c.isStoppedByUser(p) && !c.rollingOut.has(ns) {
			r := c.newRecord(ns, IntentRun)
			r.Args = c.records.byName[ns].Args
			c.publishRecord(r)
		}
	}
	c.shareRecords()
}

// expireSpreadStops forgets the stops that no addition has followed in time, counted from the exit of the last process.
func (c *Core) expireSpreadStops() {
	isStopping := func(p *proc) bool { return p.state == process.Stopping }
	for group, stop := range c.spreadStops {
		if app := c.byApp[group]; app != nil && slices.ContainsFunc(app.procs, isStopping) {
			stop.until = c.now.Add(RemovalTimeout)
			c.spreadStops[group] = stop
		}
	}
	maps.DeleteFunc(c.spreadStops, func(_ string, stop spreadStop) bool { return c.now.After(stop.until) })
}

// isStopUndone reports whether a process should run although a user's stop has ended its last run.
func (c *Core) isStopUndone(p *proc) bool {
	last := c.latestInfo(p)
	return last != nil && last.isUserStop() && c.isDesired(p)
}
