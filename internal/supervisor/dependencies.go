package supervisor

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/dependency"
)

// depGraph is the dependency graph of the processes in one groupSet. Its nodes are indexes into procs.
type depGraph struct {
	*dependency.Graph
	procs []*proc
	index map[*proc]int
}

func newDepGraph(procs []*proc) *depGraph {
	specs := make([]*process.Spec, len(procs))
	index := make(map[*proc]int, len(procs))
	for i, m := range procs {
		specs[i], index[m] = m.spec, i
	}
	return &depGraph{Graph: dependency.New(specs), procs: procs, index: index}
}

// status returns the state of process i on this node, in the form that dependency checks use.
func (p *depGraph) status(i int) dependency.Status {
	m := p.procs[i]
	info := m.Info()
	return dependency.Status{
		State:       info.State,
		Expected:    info.Expected,
		WillRestart: info.WillRestart(m.spec),
		BlockedBy:   info.Culprit,
	}
}

// RemoteStates provides the cluster's view of processes, for dependencies that run on other nodes.
type RemoteStates interface {
	// Status returns the cluster-wide state of a process, or false if no other node has the process.
	Status(process.Namespec) (dependency.Status, bool)
	// Add records which of the remote processes that match a dependency are not ready. It returns false if no
	// remote process matches. It must ignore replicas.
	Add(*dependency.Missing, process.Dependency) bool
	// Managed reports whether only the cluster's Master may start the processes of a group.
	Managed(group string) bool
	// MayRetryHere reports whether this node is the one that may start a managed process again that is FATAL here.
	MayRetryHere(process.Namespec) bool
	// IsLeftToPeers reports whether the other nodes manage a group whose rules this node has lost to an error.
	IsLeftToPeers(group string) bool
	// Autostarts returns the effective value of the option autostart for a process of a configuration.
	Autostarts(*config.Config, *process.Spec) bool
	// DesiredState reports whether the cluster keeps the desired state of a process that is neither a job nor a replica,
	// and whether a user has stopped that process.
	DesiredState(process.Namespec) (isKept, isStopped bool)
	// Book returns what the cluster knows of the starts and stops of a process.
	Book(process.Namespec) intent.Book
	// AwaitDesiredState waits until the cluster's desired state on disk reflects the earlier changes of processes.
	AwaitDesiredState(context.Context)
	// Sequence returns the position of a process in the start sequence of its group, or 0 if it has none.
	Sequence(process.Namespec) int
	// StoppingGroup announces that a client is about to stop a whole group, which may be the beginning of an update.
	StoppingGroup(group string)
	// StoppingSpreadGroup is like StoppingGroup for a stop that also reaches the members on other nodes.
	StoppingSpreadGroup(group string)
	// Stopping announces that a user's command is about to stop processes, whether or not they run.
	Stopping(intent.Command, []process.Namespec)
	// UpdatingGroup announces that processes of a group are about to be added or replaced. The cluster starts none of
	// them before end is called.
	UpdatingGroup(group string) (end func())
}

// statuses returns a function that looks up the state of a process. For a process that is stopped on this node,
// the function prefers the cluster-wide state, unless this node runs the process for itself.
func (s *Supervisor) statuses(p *depGraph) dependency.StatusFunc {
	if s.deps.Remote == nil {
		return p.status
	}
	return func(i int) dependency.Status {
		own := p.status(i)
		if own.State.IsStopped() && !s.runsForItself(p.procs[i]) {
			if remote, known := s.deps.Remote.Status(p.procs[i].namespec()); known {
				return remote
			}
		}
		return own
	}
}

// runsForItself reports whether this node starts its own copy of a process, whatever other nodes do. Their copies then
// satisfy no dependency here.
func (s *Supervisor) runsForItself(m *proc) bool {
	return m.spec.Autostart && !m.isReplica() && !s.isManagedByMaster(m.spec.Group) && !m.Info().Disabled
}

// DependenciesSeen returns a channel that is closed when the first process with a dependency becomes active.
func (s *Supervisor) DependenciesSeen() <-chan struct{} { return s.dependenciesSeen }

// CheckNeeds makes all processes with dependencies check them again, for example after the cluster has changed.
// Waiting processes may then start. A running process is restarted if a restart_with dependency on another node
// is down, has no RUNNING replica, or has restarted since the last call.
func (s *Supervisor) CheckNeeds() {
	for _, g := range s.current.Load().added() {
		for _, m := range g.procs {
			if len(m.spec.Dependencies) == 0 {
				continue
			}
			m.CheckDependencies()
			s.followDependencies(m)
		}
	}
}

// lostDependencies returns the restart_with dependencies of m that are down according to the cluster.
func (s *Supervisor) lostDependencies(m *proc) (missing dependency.Missing) {
	if s.deps.Remote != nil {
		return s.missingDependencies(m, true)
	}
	for _, need := range m.spec.Dependencies {
		if need.RestartWith && s.deps.Replicas != nil {
			s.deps.Replicas.AddMissing(&missing, need)
		}
	}
	return missing
}

// currentGraph returns the dependency graph of the active groups, or nil if no process has ever had a
// dependency.
func (s *Supervisor) currentGraph() *depGraph {
	if !s.hasDependencies() {
		return nil
	}
	return s.current.Load().graph()
}

func (s *Supervisor) hasDependencies() bool {
	select {
	case <-s.dependenciesSeen:
		return true
	default:
		return false
	}
}

// findInGraph returns the dependency graph and the index of m in it. active is false if there is no graph or m
// is not in it.
func (s *Supervisor) findInGraph(m *proc) (p *depGraph, i int, active bool) {
	p = s.currentGraph()
	if p != nil {
		i, active = p.index[m]
	}
	return p, i, active
}

// checkNeeds returns the dependencies that m is waiting for. The actor of m calls it, so it reads only the
// published state of other processes and never blocks.
func (s *Supervisor) checkNeeds(m *proc) process.NeedsChecked {
	m.dependencyRuns.mu.Lock()
	defer m.dependencyRuns.mu.Unlock()
	missing := s.missingDependencies(m, false)
	m.dependencyRuns.seen = missing.Runs
	return process.NeedsChecked{Missing: missing.String(), Culprit: missing.BlockedBy, Names: missing.Names()}
}

// missingDependencies returns the unmet dependencies of m. If restartWith is true, it considers only the
// restart_with dependencies that are not running on this node.
func (s *Supervisor) missingDependencies(m *proc, restartWith bool) (missing dependency.Missing) {
	p, i, active := s.findInGraph(m)
	if !active {
		return missing
	}
	statusOf := s.statuses(p)
	for _, e := range p.Dependencies(i) {
		if p.procs[e.To].isReplica() && s.deps.Replicas != nil {
			continue
		}
		if !restartWith || e.RestartWith && p.status(e.To).State.IsStopped() {
			missing.Add(p.Name(e.To), e.Exited, statusOf(e.To))
		}
	}
	for _, need := range m.spec.Dependencies {
		if restartWith && !need.RestartWith {
			continue
		}
		isReplicated := s.deps.Replicas != nil && s.deps.Replicas.AddMissing(&missing, need)
		if !isReplicated && s.deps.Replicas != nil && s.offers.hasMatch(need) {
			// The scheduler has yet to learn of the program. A start waits for that, and a running process goes on.
			isReplicated = true
			if !restartWith {
				missing.AddPending(need)
			}
		}
		if isReplicated && !strings.HasSuffix(need.Name, ":*") {
			continue
		}
		// The program or group that a dependency names may also have processes on other nodes.
		known := s.deps.Remote != nil && s.deps.Remote.Add(&missing, need)
		if !known && !isReplicated && slices.Contains(p.Unknown[i], need) {
			missing.AddUnknown(need)
		}
	}
	return missing
}

// findFlappingDependency returns the name of a direct or indirect dependency of m that keeps restarting, or ""
// if there is none. That includes a job that each next run replaces before it is up. To notice such a job, the
// function stores the pids that it sees in pids, which the caller passes again after a while.
func (s *Supervisor) findFlappingDependency(m *proc, pids map[*proc]int) string {
	p, i, active := s.findInGraph(m)
	if !active {
		return ""
	}
	seen := map[int]bool{i: true}
	for open := []int{i}; len(open) > 0; open = open[1:] {
		for _, e := range p.Dependencies(open[0]) {
			needed := p.procs[e.To]
			info := needed.Info()
			if info.Flapping(time.Now()) {
				return p.Name(e.To)
			}
			if needed.spec.Overlap == process.OverlapReplace && info.PID != 0 && info.State != process.Running {
				if earlier, wasSeen := pids[needed]; wasSeen && earlier != info.PID {
					return p.Name(e.To)
				}
				pids[needed] = info.PID
			}
			if info.WaitKind == process.WaitForDependencies && !seen[e.To] {
				seen[e.To] = true
				open = append(open, e.To)
			}
		}
	}
	return ""
}

// handleInfoChange is called after an actor has published a new Info. It makes dependents check their
// dependencies again, applies restart_with, and continues stops that were waiting for this process.
func (s *Supervisor) handleInfoChange(m *proc, before, now process.Info) {
	s.recordForcedStop(m, before, now)
	m.noteFailure(before, now)
	hasNewOutcome := before.Outcome != now.Outcome
	// If the state has changed too, the state change event already carries the new values.
	replanned := (before.NextRun != now.NextRun || before.Again != now.Again || before.Leased != now.Leased ||
		before.StaysDown != now.StaysDown || hasNewOutcome) && before.State == now.State
	waitChanged := before.Waiting != now.Waiting || before.Needy != now.Needy || before.Culprit != now.Culprit
	// STARTING is announced before the spawn. A restart has to know which replicas have a child already.
	hasSpawned := now.State == process.Starting && before.PID == 0 && now.PID != 0 && m.isReplica()
	isNews := waitChanged || replanned || hasSpawned || before.Version != now.Version ||
		before.IsRejoining != now.IsRejoining || before.DelayedRun != now.DelayedRun ||
		!before.IsStoppedAfterFailure && now.IsStoppedAfterFailure
	// An outdated state would overwrite the newer state that the cluster has already received, such as FATAL
	// after BACKOFF.
	if s.deps.WaitChanged != nil && isNews && !m.IsOutdated(now) {
		s.deps.WaitChanged(now, m.startedSpec())
	}
	if (hasNewOutcome || before.FirstOpenRun() != now.FirstOpenRun()) && !m.isRemoved.Load() {
		s.jobs.recordRuns(s.work, m.spec, now)
	}
	hasStopped := isStopping(before) && !isStopping(now)
	if hasStopped {
		m.cancelClusterWait()
	}
	p, i, active := s.findInGraph(m)
	if !active {
		return
	}
	for _, e := range p.Dependents(i) {
		if e.RestartWith && isServing(before) && !isServing(now) {
			p.procs[e.To].restartWithDependency(restartWithKind(isDownWithoutRequest(now)),
				p.Name(i)+" is "+now.State.String())
		}
		p.procs[e.To].CheckDependencies()
	}
	if hasStopped {
		for _, e := range p.Dependencies(i) {
			s.releaseStop(p.procs[e.To])
		}
	}
}

// restartWithDependency restarts m because a restart_with dependency went down. For a job, it only stops the
// current run; the next run follows the schedule.
func (m *proc) restartWithDependency(kind caller.ReasonKind, reason string) {
	if m.spec.RunsOnSchedule() {
		m.StopRunSoon(reason)
	} else {
		m.RestartSoon(kind, reason)
	}
}

// restartWithKind returns the reason kind for a restart_with restart. It counts as an automatic restart unless
// a request stopped the dependency.
func restartWithKind(isAutomatic bool) caller.ReasonKind {
	if isAutomatic {
		return caller.ReasonRestart
	}
	return caller.ReasonOther
}

// isDownWithoutRequest reports whether a process left RUNNING because it exited or because the daemon decided
// to stop it.
func isDownWithoutRequest(info process.Info) bool {
	kind := info.Cause.Kind
	return info.State == process.Exited || kind == caller.ReasonNotAlive || kind.IsAutomaticRestart()
}

// isServing reports whether dependents can rely on a process: it is RUNNING, or its stop is delayed until they
// have stopped.
func isServing(info process.Info) bool {
	return info.State == process.Running || info.State == process.Stopping && info.Needy
}

// isStopping reports whether a process is STOPPING and its child is still alive.
func isStopping(info process.Info) bool { return info.State == process.Stopping && info.PID != 0 }

// hasStoppingDependent reports whether any process that depends on process i is still stopping.
func (p *depGraph) hasStoppingDependent(i int) bool {
	return slices.ContainsFunc(p.Dependents(i), func(e dependency.Edge) bool {
		return isStopping(p.procs[e.To].Info())
	})
}

// storeGroups publishes a new set of groups that meets the same dependencies as the current set.
func (s *Supervisor) storeGroups(set *groupSet) { close(s.current.Swap(set).outdated) }

// replaceGroups publishes a new set of groups. Because dependencies may have been added or removed, it makes
// waiting processes check them again.
func (s *Supervisor) replaceGroups(set *groupSet) {
	s.storeGroups(set)
	if p := s.currentGraph(); p != nil {
		for _, m := range p.procs {
			s.releaseStop(m)
		}
		s.CheckNeeds()
	}
}

// startDependencies starts the dependencies of m that are not running, except those that the Master manages.
func (s *Supervisor) startDependencies(ctx context.Context, m *proc) {
	s.startDependenciesExcept(ctx, m, func(ns process.Namespec) bool { return s.isManagedByMaster(ns.Group) })
}

func (s *Supervisor) isManagedByMaster(group string) bool {
	return s.deps.Remote != nil && s.deps.Remote.Managed(group)
}

// startDependenciesExcept starts the dependencies of m that are not running. It skips those that an update is
// replacing, and those for which skip returns true. A stop request that arrives in the meantime cancels the start of
// its process.
func (s *Supervisor) startDependenciesExcept(ctx context.Context, m *proc, skip func(process.Namespec) bool) {
	p, i, active := s.findInGraph(m)
	if !active {
		return
	}
	toStart := p.ToStart(i, s.statuses(p))
	earlierStops := map[*proc]*stopRequest{}
	for _, needed := range toStart {
		n := p.procs[needed]
		earlierStops[n] = n.lastStop.Load()
		n.dependencyStarts.Add(1)
		defer n.dependencyStarts.Add(-1)
	}
	for _, needed := range toStart {
		n := p.procs[needed]
		if n.retiring.Load() > 0 || n.lastStop.Load() != earlierStops[n] {
			continue
		}
		if !skip(n.namespec()) {
			_ = n.StartAsDependency(ctx) // An error means that the dependency is disabled or on hold.
		}
	}
}

// stopOne stops a process. Its stop signal is delayed until three kinds of dependents have stopped: those with
// restart_with, which stopOne restarts, those that are already stopping on any node, and those that ctx lists in
// carrier.Stopping. Each stop in the chain waits for its own dependents, so that no process restarts too early.
func (s *Supervisor) stopOne(ctx context.Context, cmd intent.Command, m *proc) error {
	return s.stopWithDependents(ctx, m, func(hold bool) error { return m.Stop(ctx, cmd, hold) })
}

// stopWithDependents is like stopOne, but calls stop to stop the process itself. The argument hold says whether
// the stop has to wait for dependents.
func (s *Supervisor) stopWithDependents(ctx context.Context, m *proc, stop func(hold bool) error) error {
	p, i, active := s.findInGraph(m)
	if !active {
		return s.stopAfterCluster(ctx, m, false, stop)
	}
	restartWith := p.restartWithClosure(i)
	if err := s.stopAfterCluster(ctx, m, p.mustWaitForDependents(i), stop); err != nil {
		return err
	}
	for _, user := range slices.Backward(restartWith) {
		if u := p.procs[user]; u.spec.RunsOnSchedule() {
			// An error means that the run has just ended.
			_ = u.StopRun(ctx, p.Name(i)+" is being stopped", p.mustWaitForDependents(user))
		} else if u.Info().PID != 0 {
			// An error means that the process has just exited.
			_ = u.Restart(ctx, p.Name(i)+" is being stopped", p.mustWaitForDependents(user))
		}
	}
	// The dependents may have exited before the stops that wait for them were registered.
	for _, held := range append(restartWith, i) {
		s.releaseStop(p.procs[held])
	}
	return nil
}

// mustWaitForDependents reports whether the stop of process i has to wait, because a dependent is stopping or
// will be stopped by restart_with.
func (p *depGraph) mustWaitForDependents(i int) bool {
	return p.hasStoppingDependent(i) || slices.ContainsFunc(p.Dependents(i), func(e dependency.Edge) bool {
		return e.RestartWith && p.procs[e.To].Info().PID != 0
	})
}

// restartWithClosure returns the processes that restart_with restarts, directly or indirectly, when process i
// stops. Each process comes after its own dependents.
func (p *depGraph) restartWithClosure(i int) (list []int) {
	seen := map[int]bool{i: true}
	var visit func(int)
	visit = func(i int) {
		for _, e := range p.Dependents(i) {
			if e.RestartWith && !seen[e.To] {
				seen[e.To] = true
				visit(e.To)
				list = append(list, e.To)
			}
		}
	}
	visit(i)
	return list
}

// dependentsFirst sorts list so that each process comes before its dependencies. It otherwise keeps the order.
func (s *Supervisor) dependentsFirst(list []*proc) []*proc {
	return s.sortByEdges(list, (*dependency.Graph).Dependents)
}

// dependenciesFirst sorts list so that each process comes after its dependencies. It otherwise keeps the order.
func (s *Supervisor) dependenciesFirst(list []*proc) []*proc {
	return s.sortByEdges(list, (*dependency.Graph).Dependencies)
}

// sortByEdges sorts list topologically, so that each process comes after the processes that its edges lead to.
func (s *Supervisor) sortByEdges(list []*proc, edges func(*dependency.Graph, int) []dependency.Edge) []*proc {
	p := s.currentGraph()
	if p == nil {
		return list
	}
	wanted := make(map[*proc]bool, len(list))
	for _, m := range list {
		wanted[m] = true
	}
	sorted := make([]*proc, 0, len(list))
	var visit func(*proc)
	visit = func(m *proc) {
		if !wanted[m] {
			return
		}
		wanted[m] = false
		if i, active := p.index[m]; active {
			for _, e := range edges(p.Graph, i) {
				visit(p.procs[e.To])
			}
		}
		sorted = append(sorted, m)
	}
	for _, m := range list {
		visit(m)
	}
	return sorted
}

// withDependents returns the processes in list together with all processes that depend on them.
func (s *Supervisor) withDependents(list []*proc) []*proc {
	p := s.currentGraph()
	if p == nil {
		return list
	}
	var known []int
	var all []*proc
	for _, m := range list {
		if i, active := p.index[m]; active {
			known = append(known, i)
		} else {
			all = append(all, m)
		}
	}
	for _, i := range p.WithDependents(known) {
		all = append(all, p.procs[i])
	}
	return all
}
