package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// With restore_state, a node keeps all records on disk, and merges them again when it starts. The records start nothing
// by themselves: the Master issues tickets for them, as for the processes that the rules want. Without that
// option, a node keeps only the stops, in case its daemon is killed, and the successes that no cold start repeats.

// StoredRecords is the desired state as a node keeps it on disk.
type StoredRecords struct {
	Records []Record `json:"records,omitempty"`
	// Successes is set only without restore_state. Its records have no Intent, and outlast a reboot.
	Successes []Record `json:"successes,omitempty"`
	// Peers lists the identifiers of the other nodes, by which the node recognizes its cluster.
	Peers []string `json:"peers,omitempty"`
}

// SaveRecords replaces the records on disk. The next run of the node passes them in Config.Records. The driver must
// not acknowledge a user's start or stop until the write has ended.
type SaveRecords struct{ Stored StoredRecords }

func (SaveRecords) effect() {}

// localStartClock is the clock of a record from Config.LocalStarts. The time of such a start is unknown, so any command
// of a user supersedes it.
const localStartClock = 1

// saveRecords emits SaveRecords if the records have changed.
func (c *Core) saveRecords() {
	if !c.records.needsSave {
		return
	}
	var records, successes []Record
	switch {
	case c.cfg.RestoresState:
		records = c.records.sorted()
	case c.cfg.SavesStops:
		records = c.listStopRecords()
		successes = c.listSuccesses()
	default:
		return
	}
	c.records.needsSave = false
	for i, r := range records {
		// A deferral belongs to a sequence, which does not survive a restart of the cluster, so it is stored as
		// IntentRun. The stored record gets a lower clock, so that the deferral wins if a peer still has it.
		if r.Intent == IntentDeferred {
			records[i].Intent = IntentRun
			records[i].Clock--
		}
	}
	c.emit(SaveRecords{Stored: StoredRecords{Records: records, Successes: successes, Peers: c.listPeers()}})
}

// listStopRecords returns the records of the stops in force, and those that exempt a process from the stop of its
// application. They are sorted by name.
func (c *Core) listStopRecords() (list []Record) {
	for name, r := range c.records.byName {
		app := c.records.byName[process.Namespec{Group: name.Group}]
		isStop := r.Intent == IntentStop
		if p := c.find(name); isStop && p != nil && p.isManaged() {
			isStop = c.isStoppedByUser(p)
		}
		if isStop || app.Intent == IntentStop && r.Clock >= app.Clock {
			list = append(list, r)
		}
	}
	slices.SortFunc(list, func(a, b Record) int { return compareNames(a.Name, b.Name) })
	return list
}

// listSuccesses returns a record for each process that has succeeded, and that the rules do not start by themselves.
// Without these records, the dependents of such a process would wait forever after a restart of all nodes. Each record
// loses against its original, which a peer may still have.
func (c *Core) listSuccesses() (list []Record) {
	for name, r := range c.records.byName {
		hasSucceeded := r.HasSucceeded
		if p := c.find(name); p != nil {
			isStartedByRules := p.rules.StartSequence > 0 && p.app.rules.StartSequence > 0
			hasSucceeded = (hasSucceeded || c.isDone(p)) && !isStartedByRules
		}
		if hasSucceeded {
			list = append(list, Record{Name: name, Clock: r.Clock, Node: r.Node, HasSucceeded: true})
		}
	}
	slices.SortFunc(list, func(a, b Record) int { return compareNames(a.Name, b.Name) })
	return list
}

func (c *Core) listPeers() []string {
	return mapSlice(matching(c.nodes, func(n *node) bool { return n != c.self }), identifierOf)
}

// loadRecords merges what the previous run of the node has stored.
func (c *Core) loadRecords() {
	if !c.cfg.RestoresState && !c.cfg.SavesStops {
		return
	}
	stored, peers := c.cfg.Records, c.listPeers()
	wasPeer := func(identifier string) bool { return slices.Contains(stored.Peers, identifier) }
	if len(stored.Peers) > 0 && len(peers) > 0 && !slices.ContainsFunc(peers, wasPeer) {
		if len(stored.Records) > 0 {
			c.log(Warn, "restore_state: the stored starts and stops are discarded, because they belong to another cluster")
		}
		c.records.needsSave = true
	} else {
		c.mergeRecords(slices.Concat(stored.Records, stored.Successes))
	}
	for _, app := range c.apps {
		for _, p := range app.procs {
			args, wasStarted := c.cfg.LocalStarts[p.ns]
			mayHaveFinished := p.rules.WaitExit || p.runsOnce() // The process manager has not recorded exits.
			if wasStarted && p.isManaged() && !p.isJob() && !mayHaveFinished {
				c.storeRecord(Record{Name: p.ns, Intent: IntentRun, Clock: localStartClock, Node: c.cfg.Self, Args: args})
			}
		}
	}
}

// isColdStart reports whether no connected node has finished a distribution since it started.
func (c *Core) isColdStart() bool {
	return !slices.ContainsFunc(c.nodes, func(n *node) bool { return n.state.isActive() && n.modes.HasOperated })
}

// awaitsRestore reports whether the processes have yet to come back after a restart of all nodes: apart from successful
// steps, no run of them is known.
func (c *Core) awaitsRestore(procs ...*proc) bool {
	hasRun := func(p *proc) bool { return (!p.neverStarted() || p.downtime.IsRunForgotten) && !c.isDone(p) }
	return (c.cfg.RestoresState || c.isColdStart()) && !slices.ContainsFunc(procs, hasRun)
}

// reopenSequences makes a cold start run the whole sequence of each application that has a start_sequence, although the
// stored records say that its steps have finished. Each node calls it before it takes part in an election, so the
// Master has the new records in time, even if it lacks restore_state.
func (c *Core) reopenSequences() {
	if !c.cfg.RestoresState || !c.isColdStart() {
		return
	}
	for _, app := range c.apps {
		if app.rules.StartSequence <= 0 || c.isStoppedAsWhole(app) {
			continue
		}
		for _, p := range app.sequencedProcs() {
			intent := c.intentOf(p)
			hasFinished := intent == IntentFinished || (intent == IntentRun && c.records.byName[p.ns].WasDone)
			if hasFinished && p.neverStarted() {
				c.amendRecord(p, IntentRun)
			}
		}
	}
	c.shareRecords()
}

// mergeReportedRecords merges the records in the Report of a peer. A peer that has just started may have stored a
// user's start that no other node knew about. Processes that become desired through the merge are therefore marked as
// due for a start.
func (c *Core) mergeReportedRecords(from *node, list []Record) {
	var undesired []*proc
	if !from.modes.HasOperated && len(list) > 0 {
		for _, app := range c.apps {
			undesired = append(undesired, matching(app.procs, func(p *proc) bool { return !c.isDesired(p) })...)
		}
	}
	c.mergePeerRecords(from, list)
	for _, p := range matching(undesired, c.isDesired) {
		c.markDue(p)
	}
}

// hasMissedStop reports whether the local copy of a process was started after a user's stop, by a node that did not
// know of that stop. The result is false without restore_state, because the local node may then have forgotten a
// later start. It is also false for a wait_exit program, so that the program can finish.
func (c *Core) hasMissedStop(p *proc, info *ProcessInfo) bool {
	isAutomatic := info.Origin == OriginCluster || info.Origin == OriginNode
	if !c.cfg.RestoresState || !isAutomatic || p.rules.WaitExit {
		return false
	}
	return c.isStoppedByUser(p) && int64(info.Start*1e6) > c.findStopRecord(p).Clock
}
