package plan

import (
	"cmp"
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// Decide returns the verdicts for all applications that have a ticket or lack a process, in start order. [AtRest] gives
// the verdict for a process of any other application. The verdicts point into c, which Decide does not modify.
func Decide(c *Cluster) []Verdict {
	queues := findQueueHeads(c.Applications)
	verdicts := listVerdicts(c, queues)
	if len(queues) > 0 && hasWaitCycle(verdicts) {
		return listVerdicts(c, nil)
	}
	return verdicts
}

// listVerdicts returns the verdicts that follow from the given queues. With nil, no ticket waits in a queue.
func listVerdicts(c *Cluster, queues map[string]queueHead) (verdicts []Verdict) {
	size := 0
	for i := range c.Applications {
		if app := &c.Applications[i]; app.needsDecision() {
			size += len(app.Processes)
		}
	}
	verdicts = slices.Grow(verdicts, size)
	visitApplications(c, queues, func(s *appDecision) {
		for i := range s.entries {
			s.entries[i].verdict.Process = s.entries[i].Process
			verdicts = append(verdicts, s.entries[i].verdict)
		}
	})
	return verdicts
}

// FindObstacles returns, for each process, the nodes on which a user cannot start that single process at once: a step
// would have to run or finish first, or the start would be refused. It examines the nodes whose IDs nodesOf returns.
// It returns nil at once if all tied steps have succeeded on their nodes.
func FindObstacles(c *Cluster, nodesOf func(*Process) []string) map[process.Namespec][]Obstacle {
	if !c.lacksTiedStep() {
		return nil
	}
	obstacles := map[process.Namespec][]Obstacle{}
	visitApplications(c, findQueueHeads(c.Applications), func(s *appDecision) {
		if len(s.entries) == 0 {
			s.loadEntries()
		}
		for _, p := range s.app.Processes {
			ticket := &Ticket{Kind: Single}
			trial := &entry{Process: p, ticket: ticket, traits: ticket.traits(), position: ticket.Position(p.Sequence)}
			steps := s.listTiedSteps(trial)
			if len(steps) == 0 {
				continue
			}
			for _, id := range nodesOf(p) {
				if obstacle, _ := s.checkHost(trial, s.nodes[id], steps); obstacle.Reason != None {
					obstacles[p.Name] = append(obstacles[p.Name], obstacle)
				}
			}
		}
	})
	return obstacles
}

// visitApplications decides about each application in start order, and passes it to visit.
func visitApplications(c *Cluster, queues map[string]queueHead, visit func(*appDecision)) {
	d := newDecision(c, queues)
	apps := make([]*Application, len(c.Applications))
	for i := range c.Applications {
		apps[i] = &c.Applications[i]
	}
	for _, level := range groupByPosition(apps, func(a *Application) int { return Position(a.Sequence) }) {
		// Applications with the same start_sequence do not wait for each other.
		next := d.earlier
		for _, app := range level {
			s := d.decideApplication(app)
			next.add(s)
			visit(s)
		}
		d.earlier = next
	}
}

// HasDoneItsWork reports whether the process has succeeded as a step, or its desired state says that it has finished.
func (p *Process) HasDoneItsWork() bool { return p.IsDone || p.Want == WantFinished }

// AtRest returns the verdict for a process that has no ticket, as far as it follows from that process alone.
func AtRest(p *Process) Verdict {
	v := Verdict{Process: p, Act: Keep, Reason: Untriggered}
	switch {
	case p.isUp():
		v.Reason = Running
	case p.isStoppedByUser():
		v.Reason = StoppedByUser
	case p.HasDoneItsWork():
		v.Reason = Finished
	case p.IsDisabled:
		v.Reason = Disabled
	case p.Want == WantNothing:
		v.Reason = NotWanted
	}
	return v
}

// decision holds the state of one call of Decide.
type decision struct {
	*Cluster
	// nodes points into Cluster.Nodes, by ID. It is nil for an ID that is not a member.
	nodes map[string]*Node
	// queues holds, for each node, the start of a whole application that is first in that node's queue.
	queues map[string]queueHead
	// earlier summarizes the applications that come before the present one. They have their verdicts, and none of
	// them has the same start_sequence as the present one.
	earlier earlierApplications
}

func newDecision(c *Cluster, queues map[string]queueHead) *decision {
	d := &decision{Cluster: c, nodes: make(map[string]*Node, len(c.Nodes)), queues: queues}
	for i := range c.Nodes {
		d.nodes[c.Nodes[i].ID] = &c.Nodes[i]
	}
	return d
}

// appDecision is the part of a decision that concerns one application.
type appDecision struct {
	*decision
	app *Application
	// entries is sorted by position. It is empty if the application needs no decision.
	entries []entry
	// steps points to the entries of the steps, in the same order. Hence entries is not sorted again.
	steps []*entry
	// isUp is true if any process is starting or running.
	isUp bool
	// home is an available node on which an application that stays together is up. It is nil for other applications.
	home *Node
	// isKeptDown is true if a failure strategy keeps the application down.
	isKeptDown bool
	// repeats lists the steps that must run again before the application starts from nothing. It is empty if isUp
	// is true.
	repeats []StepRun
}

// entry is a process with its ticket and its verdict.
type entry struct {
	*Process
	// ticket is nil if no node holds a ticket for the process. Then traits is zero.
	ticket *Ticket
	traits traits
	// position is the place in the start order. It differs from Sequence only if the process has no start_sequence.
	position int
	// verdict is final for the entries before the one that is being judged. The others have only the result of admit.
	verdict Verdict
}

// isLive reports whether the entry has a ticket that is neither withdrawn nor dormant. Other tickets wait only for live
// ones.
func (e *entry) isLive() bool {
	return e.ticket != nil && e.verdict.Act != Withdraw && !e.verdict.IsDormant
}

// isUndecided reports whether the entry has a ticket to which no check has objected so far.
func (e *entry) isUndecided() bool { return e.ticket != nil && !e.verdict.objects() }

// needsDecision reports whether the application has a ticket or lacks a process.
func (a *Application) needsDecision() bool {
	return len(a.Tickets) > 0 || slices.ContainsFunc(a.Processes, (*Process).isMissing)
}

func (d *decision) decideApplication(app *Application) *appDecision {
	s := &appDecision{decision: d, app: app}
	if !app.needsDecision() {
		return s
	}
	groups := s.loadEntries()
	s.isKeptDown = s.isKeptDownByStrategy()
	for i := range s.entries {
		if e := &s.entries[i]; e.ticket != nil {
			e.verdict = s.admit(e)
		}
	}
	s.repeats = s.findRepeats()
	var before predecessors
	for _, group := range groups {
		for i := range group {
			if e := &group[i]; e.ticket == nil {
				e.verdict = s.judgeWithoutTicket(e, &before)
			} else if e.isUndecided() {
				e.verdict = s.judgeTicket(e, &before)
			}
		}
		for i := range group {
			before.add(s, &group[i])
		}
	}
	return s
}

// loadEntries sets the fields entries, steps, isUp and home. It returns the entries, grouped by position.
func (s *appDecision) loadEntries() [][]entry {
	s.entries = listEntries(s.app)
	groups := groupByPosition(s.entries, func(e entry) int { return e.position })
	for i := range s.entries {
		if e := &s.entries[i]; e.IsStep {
			s.steps = append(s.steps, e)
		}
	}
	s.isUp = slices.ContainsFunc(s.app.Processes, (*Process).isUp)
	s.home = s.findHome()
	return groups
}

// judgeTicket returns the verdict for a ticket that has passed admit.
func (s *appDecision) judgeTicket(e *entry, before *predecessors) Verdict {
	if v := before.checkHalts(e); v.objects() {
		return v
	}
	if v := s.checkOtherApplications(e); v.objects() {
		return v
	}
	if v := s.checkRepeats(e); v.objects() {
		return v
	}
	if v := before.checkOrder(e); v.objects() {
		return v
	}
	// An automatic start waits for the end of a stop, because no user would repeat it.
	awaitsEndOfStop := e.Phase == PhaseStopping && e.ticket.Kind.IsAutomatic()
	// A node that restarts a process reports it as STOPPED for a moment, in which the cluster must not start another copy.
	isInRestart := e.Phase == PhaseRestarting && e.Shown == process.Stopped && e.ticket.Kind.IsAutomatic()
	switch {
	case e.isUp():
		return Verdict{Act: Follow, Reason: Running}
	case e.HasLeftover, awaitsEndOfStop, isInRestart:
		return waitFor(StillStopping, nil)
	case e.Phase == PhaseStopping:
		return withdraw(StillStopping)
	case e.isBlockedByFreeze():
		return withdraw(Frozen)
	}
	return s.checkHosts(e)
}

// judgeWithoutTicket returns the verdict for a process without a ticket. If the process is missing, the reason is the
// one that a ticket of the kind Returned would get.
func (s *appDecision) judgeWithoutTicket(e *entry, before *predecessors) Verdict {
	v := AtRest(e.Process)
	switch {
	case !e.isMissing():
		return v
	case e.IsFrozen:
		v.Reason = Frozen
		return v
	case e.Want != WantDeferred:
		return s.explainMissing(e, before)
	case before.unready != nil:
		return Verdict{Act: Wait, Reason: Halted, Blocker: before.unready}
	case s.lacksMajority(e):
		return waitFor(NoMajority, nil)
	}
	return Verdict{Act: Start}
}

// lacksMajority reports whether the process needs a lease, which this side of a network partition cannot grant.
func (d *decision) lacksMajority(e *entry) bool { return e.NeedsLease && !d.HasMajority }

func (s *appDecision) explainMissing(e *entry, before *predecessors) Verdict {
	trial := entry{Process: e.Process, ticket: &Ticket{Kind: Returned}, traits: kinds[Returned], position: e.position}
	reason := s.findObjection(&trial)
	if reason == None {
		if v := s.checkHosts(&trial); v.Act == Withdraw {
			v.Act = Keep
			return v
		}
	}
	if before.unready != nil && reason != Failed {
		return Verdict{Act: Keep, Reason: Halted, Blocker: before.unready}
	}
	return Verdict{Act: Keep, Reason: cmp.Or(reason, Untriggered)}
}

func (e *entry) isBlockedByFreeze() bool { return e.IsFrozen && !e.ticket.OverridesFreeze }

// listEntries pairs the processes of an application with their tickets.
func listEntries(app *Application) []entry {
	entries := make([]entry, len(app.Processes))
	for i, p := range app.Processes {
		entries[i] = entry{Process: p, position: Position(p.Sequence)}
	}
	for i := range app.Tickets {
		t := &app.Tickets[i]
		if index, isKnown := app.indexOf(t.Process.Process); isKnown {
			e := &entries[index]
			e.ticket = t
			e.traits = t.traits()
			e.position = t.Position(e.Sequence)
		}
	}
	return entries
}

func (a *Application) indexOf(name string) (int, bool) {
	return slices.BinarySearchFunc(a.Processes, name, func(p *Process, name string) int {
		return cmp.Compare(p.Name.Process, name)
	})
}

// groupByPosition sorts list in place, and returns its runs of equal positions.
func groupByPosition[T any](list []T, position func(T) int) (groups [][]T) {
	slices.SortStableFunc(list, func(a, b T) int { return cmp.Compare(position(a), position(b)) })
	for len(list) > 0 {
		size := 1
		for size < len(list) && position(list[size]) == position(list[0]) {
			size++
		}
		groups = append(groups, list[:size])
		list = list[size:]
	}
	return groups
}
