package cluster

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
)

// ControlReplicas starts, stops or restarts replicas, wherever they are. For a job it resumes or stops the schedule.
// The result is a []ReplicaOutcome.
type ControlReplicas struct {
	Verb ReplicaVerb
	// Names lists replicas, replicated programs, and whole applications.
	Names []process.Namespec
	// IsLocal limits the request to the replicas that the local node holds, or has stopped with such a request. A job
	// with one replica is still stopped or resumed in the whole cluster.
	IsLocal bool
	// IsStopOfAll is true if a local stop is part of a stop of all processes of the node.
	IsStopOfAll bool
	// AcceptsUnsaved lets the request succeed if the nodes have it only in memory, as the methods of Supervisor and
	// Supvisors do. ListUnsavedReplicas then reports it.
	AcceptsUnsaved bool
	// OutlastsRun is true if such a stop does not end with the daemon, as with restore_state.
	OutlastsRun bool
	// Wait delays the reply until the replicas are RUNNING or have stopped.
	Wait bool
	// InTurn makes a restart go replica by replica, within the budget of each program. The name of a whole
	// application then selects none of its jobs, manual tasks and stopped replicas.
	InTurn bool
	// ChecksPages makes a restart fail if a page that was good turns bad.
	ChecksPages bool
	// IsForced lets a restart continue if its spare fails, and admits the new replicas whatever their pages are.
	// It also skips the soak of changed secrets.
	IsForced bool
	// Soak is how long each new child of a restart in turn must run before the restart goes on. It may be 0.
	Soak time.Duration
	// respectsLocks makes a restart of all replicas at once wait for update locks.
	respectsLocks bool
	// skipsStopped leaves out the replicas that wait for a user's start.
	skipsStopped bool
	// skipsTasks makes the name of a whole application select no manual task.
	skipsTasks bool
}

func (ControlReplicas) request() {}

// ReplicaVerb is the action of a ControlReplicas request.
type ReplicaVerb int

// The values of ReplicaVerb.
const (
	VerbStart ReplicaVerb = iota
	VerbStop
	VerbRestart
)

// selection is the part of one program that a request concerns.
type selection struct {
	program process.Namespec
	// names holds the process names of the selected replicas. It is nil if the whole program is selected.
	names map[string]bool
	// node is the nick of the only selected node of a program with replicas=all, or "".
	node string
	// lingering holds the selected copies of ProgramView.Lingering when the request arrived.
	lingering []ReplicaView
	// skipsStopped excludes the replicas that wait for a user's start.
	skipsStopped bool
}

func (sel selection) has(r ReplicaView) bool {
	if sel.skipsStopped && r.IsStopped {
		return false
	}
	return (sel.names == nil || sel.names[r.Name.Process]) && (sel.node == "" || r.IsMeantFor(sel.node))
}

// selectReplicas resolves the names of a request. The result has at most one selection for each program.
func (s *replicaScheduler) selectReplicas(r ControlReplicas) ([]selection, error) {
	var programs []*program
	isWhole := map[*program]bool{}
	isNamed := map[process.Namespec]bool{}
	for _, name := range r.Names {
		found := s.programsNamed(name)
		if len(found) == 0 {
			return nil, fault(BadName, "%s is neither a replica nor a program with replicas", name)
		}
		if spare := found[0].view.Spare(); spare != nil && spare.Name == name && len(r.Names) == 1 && !r.IsLocal {
			return nil, fault(NotApplicable,
				"%s is a spare, which runs only during the deploy, restart or drain that needs it", name)
		}
		p := found[0].view
		isTaskWithoutReplica := p.IsManualTask && len(p.Replicas)+len(p.Lingering) == 0
		if r.Verb != VerbStop && p.Name == name && isTaskWithoutReplica {
			return nil, fault(NotApplicable,
				"the manual task %s has no replica to run: scale it up, or undrain a node", name)
		}
		isNamed[name] = true
		for _, p := range found {
			if (r.skipsTasks || r.InTurn) && name.WholeGroup() && p.view.IsSkippedTask() {
				continue
			}
			programs = append(programs, p)
			isWhole[p] = isWhole[p] || name.WholeGroup() || name == p.name
		}
	}
	return mapSlice(distinct(programs), func(p *program) selection {
		sel := selection{program: p.name, skipsStopped: r.skipsStopped}
		switch {
		case p.view.Options.IsOnAllNodes && p.view.Data.IsSticky() && p.view.Data.Node == s.self.id.Nick:
			// The request is stored for the whole program, so that it still applies after a move.
		case p.view.Options.IsOnAllNodes && r.IsLocal:
			sel.node = s.self.id.Nick
		case p.layout.isOnEachNode() || p.view.Definition.IsRetired || (isWhole[p] && !r.IsLocal):
		default:
			sel.names = map[string]bool{}
			for _, v := range p.view.Replicas {
				isHere := v.Identifier == s.cfg.Self || v.IsStoppedHere || v.IsStoppedByAll
				sel.names[v.Name.Process] = (isWhole[p] || isNamed[v.Name]) && (!r.IsLocal || isHere)
			}
		}
		sel.lingering = matching(p.view.Lingering, sel.has)
		return sel
	}), nil
}

// programsNamed returns the programs of an application, the program of that name, or the program of a replica.
func (s *replicaScheduler) programsNamed(name process.Namespec) []*program {
	isNamed := func(r ReplicaView) bool { return r.Name == name }
	return matching(s.ofApplication(name.Group), func(p *program) bool {
		return p.view != nil && (name.WholeGroup() || p.name == name ||
			slices.ContainsFunc(p.view.Replicas, isNamed) || slices.ContainsFunc(p.view.Lingering, isNamed))
	})
}

func (s *replicaScheduler) hasProgramsNamed(name process.Namespec) bool {
	return len(s.programsNamed(name)) > 0
}

// control is a ControlReplicas request in progress.
type control struct {
	ControlReplicas
	by         caller.Caller
	selections []selection
	// before holds the selected replicas as they were when the request arrived, or when a restart found their old child.
	before map[controlledID]ReplicaView
	// restart is nil for the other verbs.
	restart *replicaRestart
	// hasSucceeded is true while a restart has replaced at least one replica, and has skipped only unreachable replicas.
	hasSucceeded bool
}

// controlledID identifies a replica in a request. It includes the node if the program has a process on each node.
type controlledID struct {
	name process.Namespec
	node string
}

func (l *layout) controlledID(r ReplicaView) controlledID {
	if l.isOnEachNode() {
		return controlledID{name: r.Name, node: r.Identifier}
	}
	return controlledID{name: r.Name}
}

func (s *replicaScheduler) requestControl(r ControlReplicas, by caller.Caller) (*replicaRequest, error) {
	selections, err := s.selectReplicas(r)
	if err != nil {
		return nil, err
	}
	if r.Verb == VerbRestart && r.InTurn {
		selections = s.selectServices(r.Names, selections)
	}
	ctl := &control{ControlReplicas: r, by: by, selections: selections, before: map[controlledID]ReplicaView{}}
	value := settings.Started
	if r.Verb == VerbStop {
		value = settings.Stopped
	}
	request := &replicaRequest{acceptsUnsaved: r.AcceptsUnsaved}
	newStops := map[settings.Key]*program{}
	stopsOfAll := map[settings.Key]stopHolders{}
	for _, sel := range selections {
		l := s.layoutOf(sel.program)
		l.lastStop = localStop{}
		var keys []settings.Key
		if sel.names == nil {
			keys = append(keys, s.selectionKey(sel, 0))
		}
		for _, v := range matching(l.view.RegularReplicas(), sel.has) {
			ctl.before[l.controlledID(v)] = v
			keys = append(keys, s.selectionKey(sel, v.Index))
			if r.IsLocal && r.Verb == VerbStop && !v.IsStopped && !l.isManualTask {
				newStops[s.selectionKey(sel, v.Index)] = l.program
			}
			if r.IsStopOfAll {
				stopsOfAll[s.selectionKey(sel, v.Index)] = s.addStopOfAll(v, r.OutlastsRun)
			}
		}
		for _, v := range sel.lingering { // Such a copy becomes a replica again if its node is undrained meanwhile.
			v.Progress = ReplicaReady
			ctl.before[l.controlledID(v)] = v
		}
		if sel.skipsStopped {
			keys = s.replicaKeys(l, sel)
		}
		if r.Verb != VerbStop {
			request.records = append(request.records, s.pendingRunRecords(l, sel)...)
		}
		for _, key := range distinct(keys) {
			request.records = append(request.records, settings.Record{Key: key, Value: value})
		}
	}
	if r.IsLocal && r.Verb == VerbStop {
		stops := request.records
		request.records = slices.Concat(stops, s.hostStopRecords(stops), stopOfAllRecords(stops, stopsOfAll))
	}
	if r.Verb == VerbRestart {
		ctl.restart = newReplicaRestart(s, ctl, &request.claimant)
		ctl.restart.noteEarlierCopies()
		first := len(request.records)
		request.records = append(request.records, s.beginRestartRecords(ctl)...)
		ctl.restart.records = request.records[first:]
		request.restart = ctl.restart
		request.end = func() {
			s.endRestarts(ctl.restart.records, ctl.hasSucceeded)
			ctl.restart.storeHalts()
		}
		request.outlivesClient = true
		request.repliesEarly = !r.Wait
	}
	request.advance = func() requestState {
		s.rememberLocalStops(request.records, newStops)
		return s.advanceControl(ctl)
	}
	return request, nil
}

// selectionKey returns the key under which a request for a selected replica is stored.
func (s *replicaScheduler) selectionKey(sel selection, index int) settings.Key {
	switch {
	case sel.names != nil:
		return runKey(sel.program, indexSuffix(index))
	case sel.node != "":
		return runKey(sel.program, nodeSuffix(s.self))
	}
	return runKey(sel.program, "")
}

// rememberLocalStops keeps the records of a local stop for undoStopBeforeRemoval, for RemovalTimeout after the
// end of its request.
func (s *replicaScheduler) rememberLocalStops(records []settings.Record, programs map[settings.Key]*program) {
	for _, p := range programs {
		p.lastStop = localStop{until: s.core.currentTime().Add(RemovalTimeout)}
	}
	for _, r := range records {
		if p := programs[r.Key]; p != nil {
			p.lastStop.records = append(p.lastStop.records, r)
		}
	}
}

func (s *replicaScheduler) advanceControl(ctl *control) requestState {
	var state requestState
	if ctl.restart != nil {
		ctl.restart.advance(&state)
	}
	outcomes := make([]ReplicaOutcome, 0, len(ctl.before))
	for _, sel := range ctl.selections {
		l := s.layoutOf(sel.program)
		if l == nil {
			if ctl.Verb != VerbStop {
				state.err = fault(AbnormalTermination, "%s was removed", sel.program)
			}
			for _, v := range sel.lingering { // The program of a removed job disappears when its last run stops.
				outcomes = append(outcomes, ReplicaOutcome{ReplicaView: v, Program: sel.program})
			}
			continue
		}
		for _, v := range l.view.RegularReplicas() {
			if !sel.has(v) || !v.Info.IsRunOfApp() && l.isJobLeftToOthers(s.byID[v.Identifier]) {
				continue
			}
			before, wasKnown := ctl.before[l.controlledID(v)]
			if !wasKnown {
				before.Progress = ReplicaChanging
			}
			if ctl.restart != nil {
				v = ctl.restart.assess(l.controlledID(v), v)
			}
			if (ctl.Wait || ctl.restart != nil) && (s.mayStillChange(v) || v.awaitsRunReport) {
				state.await(v)
			} else {
				state.steps += len(s.nodes)
			}
			outcomes = append(outcomes, ReplicaOutcome{ReplicaView: v, Program: sel.program, Err: ctl.judge(before, v)})
		}
		for _, v := range sel.lingering {
			if !slices.ContainsFunc(l.view.Replicas, func(r ReplicaView) bool { return r.Identifier == v.Identifier }) {
				outcomes = append(outcomes,
					ReplicaOutcome{ReplicaView: v, Program: sel.program, Err: ctl.judgeLingering(v)})
			}
		}
		for _, v := range matching(l.view.Surplus, sel.has) {
			if ctl.Verb == VerbStop && ctl.Wait && !v.Info.isDown() {
				state.await(v)
				state.err = fault(StillRunning, "%s: %s", v.Name, v.Reason)
			}
		}
	}
	state.result = outcomes
	ctl.hasSucceeded = state.err == nil && ctl.restart != nil && ctl.restart.hasSucceededWithinReach(outcomes)
	return state
}

// mayStillChange reports whether a request should wait for a replica. A replica may report that a dependency blocks
// it although that dependency has just been started, because its node has not checked again yet.
func (s *replicaScheduler) mayStillChange(r ReplicaView) bool {
	if r.Progress != ReplicaStuck || r.Info == nil || r.Info.BlockedBy == "" {
		return r.Progress == ReplicaChanging || r.Info.isRetrying()
	}
	blocker := process.ParseNamespec(r.Info.BlockedBy)
	isStarted := func(n *node) bool {
		info := s.core.reportedInfo(n, blocker)
		return info != nil && !info.IsReplica && info.State.IsRunning() && info.BlockedBy == ""
	}
	if holder := s.byID[r.Identifier]; holder != nil && s.core.reportedInfo(holder, blocker) == nil &&
		slices.ContainsFunc(s.nodes, isStarted) {
		return true
	}
	return slices.ContainsFunc(s.programsNamed(blocker), func(p *program) bool {
		return slices.ContainsFunc(p.view.replicasServing(r.Nick), func(v ReplicaView) bool {
			return (blocker == p.name || blocker == v.Name) && !v.IsStopped && v.Progress != ReplicaStuck
		})
	})
}

// judge returns the error of the request for one replica, or nil.
func (ctl *control) judge(before, now ReplicaView) error {
	isUnderWay := now.Progress == ReplicaChanging || now.awaitsRunReport
	isAccepted := !ctl.Wait && isUnderWay
	if ctl.Verb == VerbStop {
		switch {
		case now.Progress != ReplicaStopped && !isAccepted:
			return fault(StillRunning, "%s: %s", now.Name, cmp.Or(now.Reason, "it was started again"))
		case before.Progress == ReplicaStopped:
			return fault(NotRunning, "%s", now.Name)
		}
		return nil
	}
	hasMissedRestart := ctl.Verb == VerbRestart && isSameRun(before, now) && !isAccepted
	isStuck := now.Progress == ReplicaStuck
	switch {
	case hasMissedRestart && (ctl.InTurn || isStuck),
		isStuck && now.Gate().HasFailed && !isAccepted,
		isStuck && ctl.restart != nil && ctl.restart.hasFailedSoak(now):
		return fault(StillRunning, "%s: %s", now.Name, now.Reason)
	case now.Progress != ReplicaReady && !now.HasSucceeded && !isAccepted:
		return fault(AbnormalTermination, "%s: %s", now.Name, now.Reason)
	case ctl.Verb == VerbStart && before.Progress == ReplicaReady:
		return fault(AlreadyStarted, "%s", now.Name)
	}
	return nil
}

// judgeLingering is like judge for a lingering copy. Its stop is awaited like that of any surplus copy. A restart
// leaves it running, because the Master would not start it again.
func (ctl *control) judgeLingering(r ReplicaView) error {
	switch ctl.Verb {
	case VerbStart:
		return fault(AlreadyStarted, "%s", r.Name)
	case VerbRestart:
		if r.Info.Job || r.IsRunningTask {
			return fault(StillRunning, "%s: it was not restarted, because %s", r.Name, r.Reason)
		}
		return fault(StillRunning, "%s: it was not restarted, because %s is drained; undrain it first", r.Name, r.Nick)
	}
	return nil
}

// CombineOutcomes returns one error for several replicas: the first failure, else nil if the request has changed any
// replica, else the error that says that there was nothing to do.
func CombineOutcomes(outcomes []ReplicaOutcome) error {
	return combineErrors(mapSlice(outcomes, func(o ReplicaOutcome) error { return o.Err }))
}

func combineErrors(list []error) error {
	for _, err := range list {
		if err != nil && !hasReason(err, AlreadyStarted, NotRunning) {
			return err
		}
	}
	if len(list) == 0 || slices.Contains(list, nil) {
		return nil
	}
	return list[0]
}

func hasReason(err error, reasons ...Reason) bool {
	failure, ok := errors.AsType[*RequestError](err)
	return ok && slices.Contains(reasons, failure.Reason)
}
