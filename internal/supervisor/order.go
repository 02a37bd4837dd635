package supervisor

import (
	"context"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/needs"
)

// plan is who needs whom among the processes of a set of groups.
type plan struct {
	*needs.Graph
	procs []*managed
	index map[*managed]int
}

func newPlan(procs []*managed) *plan {
	specs := make([]*process.Spec, len(procs))
	index := make(map[*managed]int, len(procs))
	for i, m := range procs {
		specs[i], index[m] = m.spec, i
	}
	return &plan{Graph: needs.New(specs), procs: procs, index: index}
}

// status returns how a process is on this node.
func (p *plan) status(i int) needs.Status {
	m := p.procs[i]
	info := m.Info()
	return needs.Status{
		State:    info.State,
		Expected: info.Expected,
		Returns:  info.ComesBack(m.spec),
		Culprit:  info.Culprit,
	}
}

// Elsewhere is what the cluster knows of processes.
type Elsewhere interface {
	// Status returns how the cluster sees a process; false when no other node has it.
	Status(process.Namespec) (needs.Status, bool)
	// Add adds what is missing of those processes that a need means and this node has not; false when there are none.
	Add(*needs.Missing, process.Need) bool
	// Managed reports whether the Master alone starts the processes of a group.
	Managed(group string) bool
	// Sequence returns the place of a process in the start of its group, 0 for none.
	Sequence(process.Namespec) int
}

// statuses returns how processes are, wherever they run.
func (s *Supervisor) statuses(p *plan) needs.Look {
	if s.deps.Elsewhere == nil {
		return p.status
	}
	return func(i int) needs.Status {
		own := p.status(i)
		if own.State.IsStopped() {
			if wide, known := s.deps.Elsewhere.Status(p.procs[i].namespec()); known {
				return wide
			}
		}
		return own
	}
}

// HasNeeds returns a channel that is closed when a process needs another one.
func (s *Supervisor) HasNeeds() <-chan struct{} { return s.orders }

// CheckNeeds has all processes look again that need others, since the cluster has changed: those that wait, and those that are not to go on without
// what runs elsewhere.
func (s *Supervisor) CheckNeeds() {
	for _, g := range s.current.Load().added() {
		for _, m := range g.procs {
			if len(m.spec.Needs) == 0 {
				continue
			}
			m.CheckNeeds()
			if s.deps.Elsewhere != nil && m.Info().State == process.Running {
				if missing := s.missing(m, true); missing.String() != "" {
					m.restartWithDependency(restartWithKind(missing.HasEnded), "it needs "+missing.String())
				}
			}
		}
	}
}

// plan returns that of the active groups, nil when no process ever needed another one.
func (s *Supervisor) plan() *plan {
	if !s.ordered() {
		return nil
	}
	return s.current.Load().plan()
}

func (s *Supervisor) ordered() bool {
	select {
	case <-s.orders:
		return true
	default:
		return false
	}
}

// planned returns the plan and the place of a process in it; false when it has none.
func (s *Supervisor) planned(m *managed) (p *plan, i int, active bool) {
	p = s.plan()
	if p != nil {
		i, active = p.index[m]
	}
	return p, i, active
}

// needs tells what a process waits for. It is asked by its actor and looks only at what others show.
func (s *Supervisor) needs(m *managed) process.NeedsChecked {
	missing := s.missing(m, false)
	return process.NeedsChecked{Missing: missing.String(), Culprit: missing.Culprit, Names: missing.Names()}
}

// missing returns what is not as a process needs it; with along, of that without which it is not to go on, and which this node does not run.
func (s *Supervisor) missing(m *managed, along bool) (missing needs.Missing) {
	p, i, active := s.planned(m)
	if !active {
		return missing
	}
	look := s.statuses(p)
	for _, e := range p.Needs(i) {
		if !along || e.Along && p.status(e.To).State.IsStopped() {
			missing.Add(p.Name(e.To), e.Exited, look(e.To))
		}
	}
	for _, need := range m.spec.Needs {
		if along && !need.Along {
			continue
		}
		known := s.deps.Elsewhere != nil && s.deps.Elsewhere.Add(&missing, need) // a program or a group may be on several nodes
		if !known && slices.Contains(p.Unknown[i], need) {
			missing.AddUnknown(need)
		}
	}
	return missing
}

// findFlappingDependency returns the name of a flapping process that m needs, directly or through others, or "".
func (s *Supervisor) findFlappingDependency(m *managed) string {
	p, i, active := s.planned(m)
	if !active {
		return ""
	}
	seen := map[int]bool{i: true}
	for open := []int{i}; len(open) > 0; open = open[1:] {
		for _, e := range p.Needs(open[0]) {
			info := p.procs[e.To].Info()
			if info.Flapping(time.Now()) {
				return p.Name(e.To)
			}
			if info.WaitKind == process.WaitForDependencies && !seen[e.To] {
				seen[e.To] = true
				open = append(open, e.To)
			}
		}
	}
	return ""
}

// shown is called when others can see what has become of a process: those who wait for it look again, and those who need it to run do not go on
// without it.
func (s *Supervisor) shown(m *managed, before, now process.Info) {
	replanned := (before.NextRun != now.NextRun || before.Again != now.Again || before.Leased != now.Leased) &&
		before.State == now.State // else the change of the state tells it
	waitChanged := before.Waiting != now.Waiting || before.Needy != now.Needy || before.Culprit != now.Culprit
	// An outdated state would replace the later one that the cluster has already got, such as FATAL after BACKOFF.
	if s.deps.Waits != nil && (waitChanged || replanned) && !m.IsOutdated(now) {
		s.deps.Waits(now, m.spec)
	}
	if m.spec.CatchUp && firstOpenRun(before) != firstOpenRun(now) {
		s.jobs.planned(s.work, m.spec, firstOpenRun(now))
	}
	p, i, active := s.planned(m)
	if !active {
		return
	}
	for _, e := range p.Users(i) {
		if e.Along && serves(before) && !serves(now) {
			p.procs[e.To].restartWithDependency(restartWithKind(isDownUnasked(now)),
				p.Name(i)+" is "+now.State.String())
		}
		p.procs[e.To].CheckNeeds()
	}
	if stops(before) && !stops(now) {
		for _, e := range p.Needs(i) {
			p.release(e.To)
		}
	}
}

// restartWithDependency applies restart_with. The run of a job is stopped, and the next one comes by its schedule.
func (m *managed) restartWithDependency(kind caller.ReasonKind, why string) {
	if m.spec.RunsOnSchedule() {
		m.StopRunSoon(why)
	} else {
		m.RestartSoon(kind, why)
	}
}

// restartWithKind classifies a restart by restart_with. It counts unless a request has stopped the dependency.
func restartWithKind(isAutomatic bool) caller.ReasonKind {
	if isAutomatic {
		return caller.ReasonRestart
	}
	return caller.ReasonOther
}

// isDownUnasked reports whether a process has left RUNNING by itself, or by a decision of the daemon.
func isDownUnasked(info process.Info) bool {
	kind := info.Cause.Kind
	return info.State == process.Exited || kind == caller.ReasonNotAlive || kind.IsAutomaticRestart()
}

// serves reports whether those who need a process can go on: it is RUNNING, or will be until they have stopped.
func serves(info process.Info) bool {
	return info.State == process.Running || info.State == process.Stopping && info.Needy
}

// stops reports whether a process is on its way down.
func stops(info process.Info) bool { return info.State == process.Stopping && info.PID != 0 }

// usersStop reports whether somebody is on his way down who needs a process.
func (p *plan) usersStop(i int) bool {
	return slices.ContainsFunc(p.Users(i), func(e needs.Edge) bool { return stops(p.procs[e.To].Info()) })
}

// release goes on with the stop of a process that was held for those who need it, when none of them is on his way down any more.
func (p *plan) release(i int) {
	if info := p.procs[i].Info(); info.Needy && info.State == process.Stopping && !p.usersStop(i) {
		p.procs[i].UsersStopped()
	}
}

// regroup replaces the set of groups. Who waits for others looks again: they may have come or gone.
func (s *Supervisor) regroup(set *groups) {
	close(s.current.Swap(set).outdated)
	if p := s.plan(); p != nil {
		for i := range p.procs {
			p.release(i)
		}
		s.CheckNeeds()
	}
}

// prepare starts what a process needs and does not run.
func (s *Supervisor) prepare(ctx context.Context, m *managed) {
	p, i, active := s.planned(m)
	if !active {
		return
	}
	for _, needed := range p.ToStart(i, s.statuses(p)) {
		n := p.procs[needed]
		if n.retiring.Load() > 0 {
			continue
		}
		if s.deps.Elsewhere == nil || !s.deps.Elsewhere.Managed(n.spec.Group) {
			_ = n.StartNeeded(ctx) // a refusal means that somebody has forbidden it
		}
	}
}

// stopOne stops a process. Those who need it are stopped before: to be started again if they have restart_with, and if they are being stopped anyway.
// Each is held until the next ones have stopped, so that nobody is back before his turn.
func (s *Supervisor) stopOne(ctx context.Context, m *managed) error {
	return s.stopWithUsers(ctx, m, func(hold bool) error { return m.Stop(ctx, hold) })
}

// stopWithUsers is stopOne with the function that stops the process itself.
func (s *Supervisor) stopWithUsers(ctx context.Context, m *managed, stop func(hold bool) error) error {
	p, i, active := s.planned(m)
	if !active {
		return stop(false)
	}
	along := p.along(i)
	if err := stop(p.usersGo(i)); err != nil {
		return err
	}
	for _, user := range slices.Backward(along) {
		if u := p.procs[user]; u.spec.RunsOnSchedule() {
			_ = u.StopRun(ctx, p.Name(i)+" is being stopped", p.usersGo(user)) // A refusal means that it has just ended.
		} else if u.Info().PID != 0 {
			_ = u.Restart(ctx, p.Name(i)+" is being stopped", p.usersGo(user)) // a refusal means that it has just ended
		}
	}
	for _, held := range append(along, i) { // those who were waited for may have ended before
		p.release(held)
	}
	return nil
}

// usersGo reports whether the stop of a process has to wait for others: for those on their way down, and those that go with it.
func (p *plan) usersGo(i int) bool {
	return p.usersStop(i) || slices.ContainsFunc(p.Users(i), func(e needs.Edge) bool {
		return e.Along && p.procs[e.To].Info().PID != 0
	})
}

// along returns those who are restarted with a process, here or further up, the last of them first.
func (p *plan) along(i int) (list []int) {
	seen := map[int]bool{i: true}
	var visit func(int)
	visit = func(i int) {
		for _, e := range p.Users(i) {
			if e.Along && !seen[e.To] {
				seen[e.To] = true
				visit(e.To)
				list = append(list, e.To)
			}
		}
	}
	visit(i)
	return list
}

// usersFirst returns the processes with those first who need others of them. Else the order stays.
func (s *Supervisor) usersFirst(list []*managed) []*managed {
	return s.sortByEdges(list, (*needs.Graph).Users)
}

// dependenciesFirst returns the processes with each after those of the list that it needs. Else the order stays.
func (s *Supervisor) dependenciesFirst(list []*managed) []*managed {
	return s.sortByEdges(list, (*needs.Graph).Needs)
}

// sortByEdges moves each process behind those of the list to which its edges lead.
func (s *Supervisor) sortByEdges(list []*managed, edges func(*needs.Graph, int) []needs.Edge) []*managed {
	p := s.plan()
	if p == nil {
		return list
	}
	wanted := make(map[*managed]bool, len(list))
	for _, m := range list {
		wanted[m] = true
	}
	sorted := make([]*managed, 0, len(list))
	var visit func(*managed)
	visit = func(m *managed) {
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

// withUsers returns the processes and all who need them.
func (s *Supervisor) withUsers(list []*managed) []*managed {
	p := s.plan()
	if p == nil {
		return list
	}
	var known []int
	var all []*managed
	for _, m := range list {
		if i, active := p.index[m]; active {
			known = append(known, i)
		} else {
			all = append(all, m)
		}
	}
	for _, i := range p.WithUsers(known) {
		all = append(all, p.procs[i])
	}
	return all
}
