package clustertest

import (
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/process"
)

// appRound holds what the checks know about the current roll-out and its faults.
type appRound struct {
	// rollout is the state in which the roll-out began. It is zero before that.
	rollout rollout.Rollout
	// isCalm is true if no node or link fails or returns.
	isCalm   bool
	hasSplit bool
	// mayLackSettings is true if a node that has missed requests may return while it reaches no other node.
	mayLackSettings bool
	// noticedBy is the time by which the Master must have noticed the latest fault.
	noticedBy time.Duration
	// drained is the node that a user has drained during the roll-out, or nil.
	drained *Node
	// ran lists the replicas that were RUNNING before the roll-out.
	ran []*child
	// isDone is true once a Master has ended the roll-out with the new version.
	isDone bool
	// beforeRequest is the model without the request that a user is waiting for, or nil.
	beforeRequest *appModel
}

func (s *appStory) noteFault() { s.round.noticedBy = s.now + maxLoss + time.Second }

func (s *appStory) noteRunning() {
	for _, n := range s.liveNodes() {
		for _, ch := range n.procs {
			if ch.isServing() {
				s.round.ran = append(s.round.ran, ch)
			}
		}
	}
}

// checkSpawn checks that no stopped replica starts, and that no replica runs twice unless the network has split.
func (s *appStory) checkSpawn(n *Node, ch *child) {
	isStopped := s.model.isStopped(ch.info.Program, ch.info.Name)
	if before := s.round.beforeRequest; before != nil && ch.info.FatalRetries > 0 {
		// The timer of a retry may fire while the stop is on its way, but not after the reply.
		isStopped = isStopped && before.isStopped(ch.info.Program, ch.info.Name)
	}
	if isStopped && !s.round.mayLackSettings {
		s.violate("%s starts the stopped %s", n.label, ch.name())
	}
	if ch.info.Name == ch.info.Program || s.round.hasSplit {
		return
	}
	for _, m := range s.liveNodes() {
		if other := m.findConfigured(ch.info.Namespec()); m != n && other != nil && other.info.PID != 0 {
			s.violate("%s runs twice, on %s and %s", ch.name(), m.label, n.label)
		}
	}
}

// checkAvailability checks that a roll-out without faults moves none of the replicas that both versions have, and
// that it stays within the budget, even together with a drain. It exempts programs that fail by themselves.
func (s *appStory) checkAvailability() {
	r := &s.round.rollout
	if !s.round.isCalm || r.Phase == 0 {
		return
	}
	next := s.model.after(r)
	v := next.content()
	for _, p := range v.programs {
		if p.Program == s.model.content().flawed || p.Program == v.flawed && (r.IsFinal || v.crashesAfter > 0) {
			continue
		}
		names := next.desired(p)
		down := 0
		for _, ch := range s.round.ran {
			switch {
			case !slices.Contains(names, ch.info.Name):
			case ch.isLeaving && s.round.drained == nil:
				s.violate("%s should not have moved", ch.name())
			case ch.isLeaving && (p.IsOnAllNodes || s.servesAnywhere(ch.info.Namespec())):
			case !ch.isServing():
				down++
			}
		}
		serving := 0
		for _, n := range s.liveNodes() {
			serving += n.countServing(p.Name())
		}
		s.checkBudget(p.Name(), serving+down, down, max(r.Parallel, 1))
	}
}

func (s *appStory) servesAnywhere(name process.Namespec) bool {
	return slices.ContainsFunc(s.liveNodes(), func(n *Node) bool {
		ch := n.findConfigured(name)
		return ch != nil && ch.isServing()
	})
}

// observeRollout checks a state of the roll-out that a node has saved.
func (s *appStory) observeRollout(d *appDriver) {
	r := &d.latest
	if r.IsFinal && r.Phase == rollout.RollingBack {
		s.violate("a rollback or an undeploy is undone: %s", r.Reason)
	}
	if r.ID != s.round.rollout.ID || r.Phase != rollout.Done || s.round.isDone {
		return
	}
	s.round.isDone = true
	s.logf(d.Node, "ENDS the roll-out as %s without %v: %q", r.State(), r.LeftOut, r.Failing)
	if r.State() != rollout.Degraded && s.now > s.round.noticedBy {
		s.checkSuccess(d)
	}
}

// checkSuccess checks that each replica that counts runs the new version when the Master reports success.
func (s *appStory) checkSuccess(master *appDriver) {
	r := &master.latest
	next := s.model.after(r)
	for _, p := range next.content().programs {
		for _, name := range next.desired(p) {
			runsOn := func(n *Node) bool {
				ch := n.findConfigured(process.Namespec{Group: s.subject.Name(), Process: name})
				return ch != nil && ch.isServing() && ch.info.Replica.Version == r.To.Number
			}
			if !slices.ContainsFunc(s.liveNodes(), runsOn) {
				s.violate("the roll-out is done, but %s does not run version %d", name, r.To.Number)
			}
		}
	}
}

// checkRest applies the result of the roll-out to the model, and compares the cluster at rest with the model.
func (s *appStory) checkRest() {
	if s.Violation != "" {
		return
	}
	live := s.liveDrivers()
	r := &live[0].latest
	if !s.isAtRest() {
		s.violate("the cluster does not come to rest in phase %d, stage %d:\n%s",
			r.Phase, r.Stage, describePrograms(live[0].core.View()))
	}
	if s.round.rollout.Phase != 0 {
		s.checkResult(r)
	}
	if s.round.isDone {
		s.model = s.model.after(r)
	}
	for _, d := range live {
		s.checkVersion(d)
	}
	for _, p := range s.model.content().programs {
		s.checkReplicas(p)
	}
	if err := s.CheckSettled(); err != nil {
		s.violate("%v", err)
	}
}

// checkResult checks that a roll-out without faults fails exactly if a replica that counts has a flaw.
func (s *appStory) checkResult(r *rollout.Rollout) {
	next := s.model.after(r)
	flawed := next.content().find(next.content().flawed)
	isGood := flawed == nil || len(next.desired(*flawed)) == 0 || r.IsFinal && s.predatesFlaw(*flawed, next)
	if s.round.isCalm && isGood != (r.State() == rollout.Done.State()) {
		s.violate("the roll-out ends as %s (good version: %t): %s %q", r.State(), isGood, r.Reason, r.Failing)
	}
}

// predatesFlaw reports whether all desired replicas of a program have served with the version in use since before it
// got its flaw. A rollback to that version starts none of them, so the flaw cannot show.
func (s *appStory) predatesFlaw(p process.ReplicatedProgram, m appModel) bool {
	for _, n := range s.liveNodes() {
		for _, ch := range n.copiesOf(p.Name()) {
			isIntact := ch.isServing() && ch.info.Replica.Version == m.inUse.Number && ch.prog.ExitsAfter == 0
			if !isIntact && slices.Contains(m.desired(p), ch.info.Name) {
				return false
			}
		}
	}
	return true
}

// checkVersion checks that a node has the version in use, and nothing of another version. Only the serving replicas
// of a program that fails in that version stay as they are, including surplus ones.
func (s *appStory) checkVersion(d *appDriver) {
	want := s.model.inUse
	if !d.inUse.Is(want) || len(d.outdated) > 0 {
		s.violate("%s uses version %d, want %d; outdated: %v", d.label, d.inUse.Number, want.Number, d.outdated)
	}
	for _, ch := range d.procs {
		isSpared := slices.Contains(d.spared, ch) && ch.info.Program == s.model.content().flawed
		if ch.info.Replica.Version != want.Number && !isSpared && !s.isStandIn(ch) {
			s.violate("%s keeps %s of version %d, want %d", d.label, ch.name(), ch.info.Replica.Version, want.Number)
		}
	}
	for _, p := range d.core.View().Programs {
		if s.model.content().find(p.Name.Process) == nil {
			s.violate("%s still lists %s", d.label, p.Name)
		}
	}
}

// isStandIn reports whether a child is surplus and serves, while replicas are desired and none of them serves.
func (s *appStory) isStandIn(ch *child) bool {
	p := s.model.content().find(ch.info.Program)
	if p == nil || !ch.isServing() {
		return false
	}
	desired := s.model.desired(*p)
	servesAsDesired := func(other *child) bool { return other.isServing() && slices.Contains(desired, other.info.Name) }
	return len(desired) > 0 && !slices.ContainsFunc(s.liveNodes(), func(n *Node) bool {
		return slices.ContainsFunc(n.copiesOf(p.Name()), servesAsDesired)
	})
}

// checkReplicas checks that exactly the desired replicas of a program run, or have failed because of a flaw.
func (s *appStory) checkReplicas(p process.ReplicatedProgram) {
	want := s.model.desired(p)
	if p.IsOnAllNodes {
		want = slices.Repeat(want, len(s.liveNodes()))
	}
	var got []string
	for _, n := range s.liveNodes() {
		for _, ch := range n.copiesOf(p.Name()) {
			isFlawed := p.Program == s.model.content().flawed && slices.Contains(want, ch.info.Name)
			if ch.isServing() && !s.isStandIn(ch) || isFlawed && ch.hasFailed() {
				got = append(got, ch.info.Name)
			}
		}
	}
	slices.Sort(got)
	if !slices.Equal(got, want) {
		s.violate("the replicas at rest are %v, want %v", got, want)
	}
}
