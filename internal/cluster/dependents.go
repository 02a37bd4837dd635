package cluster

import (
	"cmp"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/dependency"
)

// A process that is being stopped gets its signal after those of its dependents that are being stopped too. The node of
// the process decides that, with a DependentWait. It sees which dependents are STOPPING, but the stop of a dependent may
// still be on its way. Each order for a stop therefore names the dependents that its sender knows to be due for a stop.

// dependsOn reports whether the depends_on or restart_with of p names the other process.
func (p *ProcessInfo) dependsOn(other *ProcessInfo) bool {
	return slices.ContainsFunc(p.DependsOn.Names(), other.isNamedBy)
}

// isNamedBy reports whether an entry of depends_on names the process, its program or its group.
func (p *ProcessInfo) isNamedBy(name string) bool {
	need, program := process.Dependency{Name: name}, process.QualifyProgram(p.programName(), p.Replica.Version)
	return need.Matches(program, p.Namespec()) || p.IsReplica && need.Matches(program, p.programName())
}

// hasChild reports whether the process has an operating system process. The receiver may be nil.
func (p *ProcessInfo) hasChild() bool { return p != nil && p.PID != 0 && !p.State.IsStopped() }

func (p *ProcessInfo) runOn(node Identity) dependency.Run {
	return dependency.Run{Node: cmp.Or(node.Nick, node.Identifier), Process: p.Namespec(), PID: p.PID}
}

// trackDependent keeps Core.dependents up to date after the status of a process has changed from old to info.
func (c *Core) trackDependent(p *proc, old, info *ProcessInfo) {
	hasNeeds := func(info *ProcessInfo) bool { return info != nil && info.DependsOn != "" }
	if hasNeeds(old) == hasNeeds(info) {
		return
	}
	c.dependents = without(c.dependents, p)
	for _, other := range p.infos {
		if hasNeeds(other) {
			c.dependents = insertSorted(c.dependents, p, func(p *proc) string { return p.ns.String() })
			return
		}
	}
}

// listDueDependents returns the runs that depend on a process of the node n, and that are due for a stop.
func (c *Core) listDueDependents(n *node, name process.Namespec) (runs []dependency.Run) {
	needed := c.reportedInfo(n, name)
	if !needed.hasChild() {
		return nil
	}
	for _, p := range c.dependents {
		for _, on := range p.running {
			if info := p.infos[on]; info.hasChild() && info.dependsOn(needed) && c.isDueForStop(p, on) {
				runs = append(runs, info.runOn(on.id))
			}
		}
	}
	return runs
}

// isDueForStop reports whether a user has stopped a process, or the local node is stopping it on the node n. A stop that
// waits for an update lock does not count, because it may never happen.
func (c *Core) isDueForStop(p *proc, n *node) bool {
	isUnderWay := func(s *stop) bool { return s.proc == p && s.node == n && !s.waitsForLock }
	if j := p.app.stopJob; j != nil && slices.ContainsFunc(j.current, isUnderWay) {
		return true
	}
	if p.isReplica {
		return c.replicas.isDueForStop(p.infos[n], n)
	}
	return c.isStoppedByUser(p)
}

// beginStopsOfReplicaDependents calls beginStopsOfDependents for the replicas that stop in the same request as other
// processes. Replicas have no stop_sequence, so their stops begin at once.
func (c *Core) beginStopsOfReplicaDependents() {
	if c.replicas.opening == nil || len(c.dependents) == 0 {
		return
	}
	app := c.byApp[c.replicas.opening.Names[0].Group]
	if app == nil {
		return
	}
	for _, p := range app.procs {
		for _, n := range p.running {
			if p.isReplica && c.isDueForStop(p, n) {
				c.beginStopsOfDependents(p.infos[n])
			}
		}
	}
}

// beginStopsOfDependents begins the planned stops of the processes that depend on a process, whatever their
// stop_sequence. Otherwise the two would wait for each other.
func (c *Core) beginStopsOfDependents(needed *ProcessInfo) {
	for _, p := range c.dependents {
		j := p.app.stopJob
		isDependent := func(n *node) bool { return p.infos[n].dependsOn(needed) }
		if j == nil || !slices.ContainsFunc(p.running, isDependent) {
			continue
		}
		for _, planned := range j.takePlanned(p) {
			if !c.isStopWithdrawn(planned) {
				c.beginStop(j, planned)
			}
		}
	}
}

// A liveRun is a run on a node that responds.
type liveRun struct {
	dependency.Run
	node string // node is the identifier of the node.
	info *ProcessInfo
}

// listLiveRuns returns the runs of a process. It omits the nodes that are lost or silent, whose state is unknown.
func (v *View) listLiveRuns(p *ProcessView) (runs []liveRun) {
	for _, at := range p.Infos {
		if !at.Info.hasChild() {
			continue
		}
		n := v.Instance(at.Identifier)
		if n != nil && (n == v.Self || n.State == InstanceRunning && !n.IsSuspected) {
			runs = append(runs, liveRun{Run: at.Info.runOn(n.Identity), node: at.Identifier, info: at.Info})
		}
	}
	return runs
}

// FindRuns returns the runs of the processes that match, on all nodes that respond.
func (v *View) FindRuns(matches func(*ProcessInfo) bool) (runs []dependency.Run) {
	for _, run := range v.findLiveRuns(matches) {
		runs = append(runs, run.Run)
	}
	return runs
}

func (v *View) findLiveRuns(matches func(*ProcessInfo) bool) (runs []liveRun) {
	for _, app := range v.Applications {
		for _, p := range app.Processes {
			runs = append(runs, matching(v.listLiveRuns(p), func(run liveRun) bool { return matches(run.info) })...)
		}
	}
	return runs
}

// canServe reports whether a run can satisfy a dependency on the given node. It cannot if that node runs a copy of the
// process for itself.
func (v *View) canServe(needed liveRun, node string) bool {
	own := v.Process(needed.Process).At(node)
	switch {
	case needed.node == node, own == nil, own.Disabled:
		return true
	case own.IsReplica:
		return !own.isOnAllNodes()
	}
	return v.Application(own.Group).Rules.Managed || own.RunPolicy != RunAlways || own.LacksAutostart
}

// listDependents returns the runs that depend directly on a run.
func (v *View) listDependents(needed liveRun) (runs []liveRun) {
	for _, p := range v.dependents {
		for _, run := range v.listLiveRuns(p) {
			if run.Run != needed.Run && run.info.dependsOn(needed.info) && v.canServe(needed, run.node) {
				runs = append(runs, run)
			}
		}
	}
	return runs
}

// ListUses returns each pair of a run and a run on which it depends directly.
func (v *View) ListUses() (uses []dependency.Use) {
	byName := map[string][]liveRun{}
	for _, p := range v.dependents {
		for _, run := range v.listLiveRuns(p) {
			for _, name := range run.info.DependsOn.Names() {
				if _, isKnown := byName[name]; !isKnown {
					byName[name] = v.findLiveRuns(func(info *ProcessInfo) bool { return info.isNamedBy(name) })
				}
				for _, needed := range byName[name] {
					if run.Run != needed.Run && v.canServe(needed, run.node) {
						uses = append(uses, dependency.Use{Dependent: run.Run, Dependency: needed.Run})
					}
				}
			}
		}
	}
	return uses
}

// sumStopTimes returns how long the direct and indirect dependents of a run may take to stop one program after another.
func (v *View) sumStopTimes(needed liveRun) (sum time.Duration) {
	counted := map[process.Namespec]bool{}
	for open := []liveRun{needed}; len(open) > 0; open = open[1:] {
		for _, run := range v.listDependents(open[0]) {
			if program := run.info.programName(); !counted[program] {
				counted[program] = true
				sum += run.info.stopTime()
				open = append(open, run)
			}
		}
	}
	return sum
}

// A DependentWait decides how long the stop of a local process waits for the dependents that its process manager does
// not see stopping: those that are STOPPING on other nodes, and those whose stops are due.
type DependentWait struct {
	name process.Namespec
	due  map[dependency.Run]bool
	// progressAt is the start of the wait, or the last time at which one of the due runs was working on its stop. A due
	// run that is not STOPPING orderMargin later is not going to stop.
	progressAt time.Time
	// hadProgress is true if one of the due runs was working on its stop at the last call of Until.
	hadProgress bool
	// deadline ends the wait in any case, for example if processes on different nodes depend on each other.
	deadline time.Time
}

// NewDependentWait returns the wait for a stop of a local process that begins now, or nil if the stop need not wait. due
// lists the runs that are known to stop together with the process.
func (v *View) NewDependentWait(name process.Namespec, due []dependency.Run, now time.Time) *DependentWait {
	needed, isUp := v.findLocalRun(name)
	if !isUp || len(v.dependents) == 0 {
		return nil
	}
	w := &DependentWait{name: name, due: map[dependency.Run]bool{}, progressAt: now}
	for _, run := range due {
		w.due[run] = true
	}
	w.deadline = now.Add(orderMargin + v.sumStopTimes(needed))
	if !w.Until(v, now).After(now) {
		return nil
	}
	return w
}

func (v *View) findLocalRun(name process.Namespec) (_ liveRun, isUp bool) {
	if p := v.Process(name); p != nil {
		if info := p.At(v.Self.Identifier); info.hasChild() {
			return liveRun{Run: info.runOn(v.Self.Identity), node: v.Self.Identifier, info: info}, true
		}
	}
	return liveRun{}, false
}

// Until returns the time at which the wait ends unless the view changes. The wait is over if that is not after now.
func (w *DependentWait) Until(v *View, now time.Time) (end time.Time) {
	needed, isUp := v.findLocalRun(w.name)
	if !isUp || v.Self.Modes.State == Final { // A node that has left the cluster receives no further updates.
		return now
	}
	if w.hadProgress {
		w.progressAt = now
	}
	w.hadProgress = slices.ContainsFunc(v.dependents, func(p *ProcessView) bool {
		return slices.ContainsFunc(v.listLiveRuns(p), func(run liveRun) bool {
			return w.due[run.Run] && run.info.State == process.Stopping && !run.info.WaitsForOthers
		})
	})
	end = now
	for _, run := range v.listDependents(needed) {
		switch isDue := w.due[run.Run]; {
		case run.info.State == process.Stopping && (isDue || run.node != needed.node), isDue && w.hadProgress:
			return w.deadline
		case isDue:
			end = earliest(w.deadline, w.progressAt.Add(orderMargin))
		}
	}
	return end
}
