package plan

import (
	"slices"

	"github.com/supvisors/supvisors/rules"
)

// A step that is tied to a host, such as a mount, counts only on that host, and only until its node restarts. It then
// lapses. Before a later program starts there, an application with a start_sequence runs the step again. An application
// without one may have a step that is not safe to repeat, such as the restore of a backup, so its programs stay off
// that host. The step_scope HOST declares a step safe to repeat; hoststeps.go has the simpler rule for such steps.

func (a *Application) isTied(step *Process) bool {
	followsApplication := step.Scope == rules.AutoScope && a.staysTogether()
	return step.preparesHosts() || followsApplication
}

// isAvailable reports whether the node accepts new processes. The receiver is nil for a node that is not a member.
func (n *Node) isAvailable() bool { return n != nil && n.IsAvailable }

// sharesHostWith reports whether two nodes are on one machine. The receiver is nil for a node that is not a member.
func (n *Node) sharesHostWith(other *Node) bool { return n != nil && n.Host == other.Host }

// isUpOnHostOf is like sharesHostWith, but the receiver must also be connected.
func (n *Node) isUpOnHostOf(other *Node) bool { return n.sharesHostWith(other) && n.IsUp }

// lacksTiedStep reports whether a tied step has not yet succeeded on some node that findRunner could return. If it
// returns false, findRunner would find no node, so no step can be an obstacle.
func (c *Cluster) lacksTiedStep() bool {
	for i := range c.Applications {
		app := &c.Applications[i]
		for _, p := range app.Processes {
			if !app.isTiedStep(p) {
				continue
			}
			if slices.ContainsFunc(c.Nodes, func(n Node) bool { return n.lacksStep(p) }) {
				return true
			}
		}
	}
	return false
}

func (a *Application) isTiedStep(p *Process) bool { return p.IsStep && a.isTied(p) }

// lacksStep reports whether the node could have to run a tied step, and has not succeeded with it.
func (n *Node) lacksStep(step *Process) bool {
	countsIfDrained := n.IsUp && step.isHostStep()
	mayBeRunner := n.IsAvailable || countsIfDrained
	return mayBeRunner && slices.Contains(step.Nodes, n.ID) && !hasSucceededOn(step, n)
}

// hasNode reports whether any node may take the process now.
func (s *appDecision) hasNode(p *Process) bool {
	if s.app.staysTogether() {
		return len(s.listNodes(p)) > 0
	}
	return slices.ContainsFunc(p.Nodes, func(id string) bool { return s.nodes[id].isAvailable() })
}

// listNodes returns the nodes that may take the process now. If the application stays together and is up, those are on
// its host.
func (s *appDecision) listNodes(p *Process) (nodes []*Node) {
	for _, id := range p.Nodes {
		if n := s.nodes[id]; n.isAvailable() && s.keepsTogether(n) {
			nodes = append(nodes, n)
		}
	}
	return nodes
}

// keepsTogether reports whether a start on n obeys the distribution of the application.
func (s *appDecision) keepsTogether(n *Node) bool { return s.home == nil || n.sharesHostWith(s.home) }

// findHome returns an available node on which an application that stays together is up, or nil.
func (s *appDecision) findHome() *Node {
	if !s.app.staysTogether() {
		return nil
	}
	for _, p := range s.app.Processes {
		if p.isHostStep() {
			continue // The step may be preparing another host for a later application.
		}
		for _, id := range p.UpOn {
			if n := s.nodes[id]; n.isAvailable() && slices.Contains(p.Nodes, id) {
				return n
			}
		}
	}
	return nil
}

// checkHosts returns the final verdict for a ticket whose turn has come. The owner chooses the node, so a start on a
// host that lacks a step takes several rounds:
//
//  1. The ticket has no node. The verdict is Start, and its Obstacles name the nodes that lack a step.
//  2. If the owner chooses such a node, it records the node in Ticket.Node, and sends no order.
//  3. The verdict is now NeedsStep, and the owner issues a ticket of the kind Step for each element of its Steps.
//  4. While a step has its ticket, the verdict is AwaitsHost, unless an earlier check such as checkOrder objects.
//  5. When the steps have succeeded, the verdict is Start, and the node has no obstacle.
func (s *appDecision) checkHosts(e *entry) Verdict {
	obstacles := s.listSkippedNodes(e)
	steps := s.listTiedSteps(e)
	if len(steps) == 0 {
		return Verdict{Act: Start, Obstacles: obstacles}
	}
	nodes := s.listNodes(e.Process)
	if i := slices.IndexFunc(s.Nodes, func(n Node) bool { return n.Nick == e.ticket.OnlyOn }); i >= 0 {
		nodes = []*Node{&s.Nodes[i]}
	}
	var awaited, barred []Obstacle
	for _, n := range nodes {
		if slices.ContainsFunc(obstacles, func(o Obstacle) bool { return o.Node == n }) {
			continue
		}
		obstacle, runs := s.checkHost(e, n, steps)
		isChosen := n.ID == e.ticket.Node
		switch {
		case obstacle.Reason == None:
			continue
		case obstacle.IsBarred():
			barred = append(barred, obstacle)
		case obstacle.Reason == AwaitsHost:
			if isChosen {
				return obstacle.verdict(Wait)
			}
			awaited = append(awaited, obstacle)
		case isChosen:
			return s.demandSteps(e, obstacle, runs)
		}
		obstacles = append(obstacles, obstacle)
	}
	switch hasFreeNode := len(awaited)+len(barred) < len(nodes); {
	case hasFreeNode: // The owner may choose a node that neither waits for a step nor is barred.
	case len(awaited) > 0:
		return awaited[0].verdict(Wait)
	case len(barred) > 0:
		return barred[0].verdict(Withdraw)
	}
	return Verdict{Act: Start, Obstacles: obstacles}
}

func (o Obstacle) verdict(act Act) Verdict {
	return Verdict{
		Act:         act,
		Reason:      o.Reason,
		Blocker:     o.Step,
		Node:        o.Node,
		StepNode:    o.stepNode,
		IsUnwatched: o.isUnwatched,
	}
}

// demandSteps returns the verdict for a ticket whose chosen host lacks steps that may run.
func (s *appDecision) demandSteps(e *entry, obstacle Obstacle, runs []StepRun) Verdict {
	if e.NeedsLease && !s.IsSettled {
		return waitFor(AwaitsAgreement, nil)
	}
	if s.lacksMajority(e) {
		return withdraw(NoMajority)
	}
	v := obstacle.verdict(Wait)
	v.Steps = runs
	return v
}

// listSkippedNodes returns the nodes on which a repeated step need not run, because it has succeeded there since the
// node started.
func (s *appDecision) listSkippedNodes(e *entry) (skipped []Obstacle) {
	if !e.ticket.IsRepeat {
		return nil
	}
	for _, n := range s.listNodes(e.Process) {
		if hasSucceededOn(e.Process, n) {
			skipped = append(skipped, Obstacle{Node: n, Reason: Finished})
		}
	}
	return skipped
}

func hasSucceededOn(step *Process, n *Node) bool {
	return slices.Contains(step.SucceededOn, n.ID) || slices.Contains(n.ReplacedSteps, step.Name)
}

// listTiedSteps returns the tied steps that concern a ticket: those of the earlier applications, and the earlier ones
// of its own. If a whole application moves, the steps after the ticket's process concern it too.
func (s *appDecision) listTiedSteps(e *entry) []*entry {
	if !s.app.IsManaged {
		return nil
	}
	steps := slices.Clip(s.earlier.steps)
	movesWhole := e.traits.restores && s.app.staysTogether() && !s.isUp
	for _, step := range s.steps {
		switch {
		case step.Process == e.Process, !s.app.isTied(step.Process):
		case step.comesBefore(e), step.IsDone && movesWhole:
			steps = append(steps, step)
		}
	}
	return steps
}

// comesBefore reports whether a step is earlier in the start sequence than another entry of its application.
func (e *entry) comesBefore(other *entry) bool { return e.Sequence < other.position }

// listStepsForLaterApplications returns the host steps of the application. It also returns the pinned steps, unless a
// user has stopped the application.
func (s *appDecision) listStepsForLaterApplications() (steps []*entry) {
	entries := s.entries
	if len(entries) == 0 {
		entries = listEntries(s.app)
		groupByPosition(entries, func(e entry) int { return e.position })
	}
	isWanted := slices.ContainsFunc(s.app.Processes, (*Process).isDesired)
	for i := range entries {
		e := &entries[i]
		isStoppedWithApplication := !isWanted && e.isStoppedByUser()
		isWantedPinnedStep := e.IsPinnedStep() && !isStoppedWithApplication
		if e.isHostStep() || isWantedPinnedStep {
			steps = append(steps, e)
		}
	}
	return steps
}

// checkHost returns what keeps a ticket from a node, and the steps that have to run there. A reason that bars the node
// takes precedence over NeedsStep, and NeedsStep over AwaitsHost.
func (s *appDecision) checkHost(e *entry, n *Node, steps []*entry) (obstacle Obstacle, runs []StepRun) {
	for _, step := range steps {
		runner := s.findRunner(step.Process, n)
		if runner == nil {
			continue
		}
		found := Obstacle{Node: n, Step: step.Process, stepNode: runner}
		isOwn := step.Name.Group == s.app.Name
		isEarlier := !isOwn || step.comesBefore(e)
		switch {
		case step.isHostStep() && isEarlier:
			found.Reason = s.judgeHostStep(e, step, runner)
		case isOwn:
			found.Reason = s.judgeOwnStep(e, step, runner)
		default:
			found.Reason = s.judgeEarlierStep(e, step)
		}
		switch {
		case found.IsBarred():
			return found, nil
		case found.Reason == NeedsStep:
			runs = append(runs, StepRun{Step: step.Process, Node: runner})
			if len(runs) == 1 {
				obstacle = found
			}
		case found.Reason == AwaitsHost && obstacle.Reason == None:
			obstacle = found
			obstacle.isUnwatched = !step.isLive()
		}
	}
	return obstacle, runs
}

// findRunner returns the node on which a step must run to prepare the host of n. It returns nil if the step is not tied
// to that host, or has already prepared it.
func (s *appDecision) findRunner(step *Process, n *Node) (runner *Node) {
	if step.isHostStep() {
		return s.findHostStepRunner(step, n)
	}
	isTiedToNode := !step.IsPinnedStep() && s.app.staysOnOneNode()
	for _, id := range step.Nodes {
		m := s.nodes[id]
		if !m.isUpOnHostOf(n) {
			continue
		}
		if isTiedToNode && m != n {
			continue
		}
		if hasSucceededOn(step, m) {
			return nil
		}
		isPreferred := runner == nil || m == n
		if m.IsAvailable && isPreferred {
			runner = m
		}
	}
	return runner
}

// judgeOwnStep returns what a tied step of the ticket's application means for a host on which it has not succeeded. The
// result is None if the step does not matter.
func (s *appDecision) judgeOwnStep(e, step *entry, runner *Node) Reason {
	wasTried := s.app.hasTried(step.Process)
	hasFailed := wasTried || slices.Contains(step.FailedOn, runner.ID)
	wasInterrupted := step.isStoppedByUser() && !step.IsDone
	mayRun := !hasFailed && !wasInterrupted && s.mayRepeatSteps(e, runner)
	runsWithoutTicket := !wasTried && slices.Contains(step.UpOn, runner.ID)
	switch {
	case !step.comesBefore(e): // The whole application moves, so its later steps run on the new host too.
		if mayRun && !step.isLive() {
			return NeedsStep
		}
		return None
	case step.isLive():
		return awaitOrPromote(step, wasTried)
	case runsWithoutTicket:
		return AwaitsHost
	case e.skipsFirstRun(step, wasTried):
		return None
	case mayRun:
		return NeedsStep
	case !step.HoldsUp:
		return None
	case hasFailed, !step.IsDone:
		return StepFailed
	case s.hasRunOnHost(e.Process, runner):
		return None // A user has forced the first start of the program on this host.
	}
	return StepLapsed
}

// skipsFirstRun reports whether a ticket may go ahead of a step of its application that has never succeeded.
func (e *entry) skipsFirstRun(step *entry, wasTried bool) bool {
	switch {
	case step.IsDone:
		return false
	case step.Want == WantNothing:
		return true
	case wasTried:
		return false
	case !e.isInSequence(): // A program outside the sequence follows no step.
		return true
	}
	// A user may start single programs out of order, unless the step has failed.
	isUsersStart := e.ticket.Kind.IsRequest() && e.ticket.Kind != Rollout
	return isUsersStart && len(step.FailedOn) == 0
}

// judgeEarlierStep is like judgeOwnStep for a pinned step of an earlier application. Its failure bars no host, because
// a failure halts only its own application.
func (s *appDecision) judgeEarlierStep(e, step *entry) Reason {
	wasTried := s.app.hasTried(step.Process)
	if !step.isLive() {
		if step.IsDone && !wasTried {
			return NeedsStep
		}
		return None
	}
	// The ticket waits for a repeated step. It also waits for the first run of the step in a cold start, unless the
	// ticket is a request. It does not wait for a step that a user has started.
	awaitsColdStart := step.ticket.IsCold() && !e.ticket.Kind.IsRequest()
	if step.ticket.IsRepeat || awaitsColdStart {
		return awaitOrPromote(step, wasTried)
	}
	return None
}

// awaitOrPromote returns the reason for a step that has a ticket already. If that ticket waits for another application,
// it is replaced by one of the kind Step, which does not.
func awaitOrPromote(step *entry, wasTried bool) Reason {
	isDelayedRepeat := step.ticket.IsRepeat && step.verdict.Reason == AwaitsApplication
	if isDelayedRepeat && !wasTried {
		return NeedsStep
	}
	return AwaitsHost
}

// mayRepeatSteps reports whether a ticket may cause the steps of its own application to run on a node.
func (s *appDecision) mayRepeatSteps(e *entry, n *Node) bool {
	if s.app.hasStartSequence() || e.traits.runsSteps {
		return true
	}
	movesAsWhole := s.app.staysTogether() && e.traits.moves
	changesHost := !s.nodes[e.LastNode].sharesHostWith(n)
	return movesAsWhole && changesHost
}

// hasRunOnHost reports whether p has run on any node of the host of n since that node started.
func (s *appDecision) hasRunOnHost(p *Process, n *Node) bool {
	return slices.ContainsFunc(p.RanOn, func(id string) bool { return s.nodes[id].sharesHostWith(n) })
}

// preparesAtOnce reports whether a tied step with a single node runs as soon as that node has returned. That is the
// case unless the step serves only the later programs of its own application, which run it when they need it.
func (s *appDecision) preparesAtOnce(e *entry) bool {
	preparesOneNode := e.preparesHosts() && len(e.Nodes) == 1
	if !s.app.hasStartSequence() || !preparesOneNode {
		return false
	}
	n := s.nodes[e.Nodes[0]]
	if !n.isAvailable() || hasSucceededOn(e.Process, n) {
		return false
	}
	isLaterService := func(p *Process) bool { return p.Sequence > e.Sequence && !p.IsStep }
	return !slices.ContainsFunc(s.app.Processes, isLaterService) || s.hasLaterApplicationOn(n)
}

// hasLaterApplicationOn reports whether an application that starts after the present one may run on the host of n.
func (s *appDecision) hasLaterApplicationOn(n *Node) bool {
	isOnHost := func(id string) bool { return s.nodes[id].sharesHostWith(n) }
	mayRunThere := func(p *Process) bool { return slices.ContainsFunc(p.Nodes, isOnHost) }
	return slices.ContainsFunc(s.Applications, func(other Application) bool {
		isLater := Position(other.Sequence) > s.app.Sequence
		return isLater && other.IsManaged && slices.ContainsFunc(other.Processes, mayRunThere)
	})
}
