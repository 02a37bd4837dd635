package cluster

import (
	"cmp"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// To conclude from an event, a Core looks at all commands of its jobs and at all nodes, and so do the readers of the View. The start of a large application
// brings thousands of events, and so do the launch and the ticks of a large cluster. Such events are noted at once, and gathered for one conclusion.

const (
	// defaultMany is the default of Config.Many.
	defaultMany = 400
	// gatherTime is the least time between two conclusions from such events.
	gatherTime = time.Second / 100
)

// Gathers reports whether the Core has yet to conclude from its last events, which it does at the next Timer. Until then it has no View and cannot be saved.
func (c *Core) Gathers() bool { return c.gathers }

// NeedsTimer reports whether the Core must get a Timer before that event, which cannot be gathered with those before.
func (c *Core) NeedsTimer(ev Event) bool {
	_, timer := ev.(Timer)
	return c.gathers && !timer && !c.isRoutine(ev)
}

// isRoutine reports whether an event is one of many, and tells of no failure.
func (c *Core) isRoutine(ev Event) bool {
	switch ev := ev.(type) {
	case LocalProcess:
		return c.isProgress(&ev.Info)
	case OrderReceived:
		return orderVerbs[ev.Order.Action] != "" && !ev.Order.Again && c.isLarge(ev.Order.Namespec.Group)
	case PeerDelta:
		if ev.Delta.Instance != nil || ev.Delta.Tick != nil {
			return c.isMany(len(c.nodes) * len(c.nodes))
		}
		return ev.Delta.Process != nil && c.isProgress(ev.Delta.Process)
	}
	return false
}

// isProgress reports whether a process of a large application starts or stops as usual.
func (c *Core) isProgress(info *ProcessInfo) bool {
	switch info.State {
	case process.Starting, process.Running, process.Stopping, process.Stopped:
		return c.isLarge(info.Group)
	}
	return false
}

func (c *Core) isLarge(name string) bool {
	app := c.byApp[name]
	return app != nil && c.isMany(len(app.procs))
}

func (c *Core) isMany(n int) bool { return n > cmp.Or(c.cfg.Many, defaultMany) }

// conclude does all that follows from the events so far.
func (c *Core) conclude() {
	c.concluded = c.now
	for _, app := range c.changed {
		c.refreshApplication(app)
	}
	c.changed = nil
	c.settle()
	c.planMissingRequests()
	c.storeFrozen()
	c.shareModes()
	c.shareRecords()
	c.recordModes()
	c.answerPending()
	c.answerMissingRequests()
}
