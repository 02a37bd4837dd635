package cluster

import (
	"time"

	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/process"
)

// Secrets are never rolled back, because that could revive a revoked key. After a restart halts, the old replicas keep
// serving, but any replica that starts gets the failed secrets. A settings.Halt records this risk until the program
// proves to work.

// secretsProofTime is how long a program must run well outside a soak to show that its secrets work.
const secretsProofTime = 60 * time.Second

// storeHalts stores a halt for each program that has failed with changed secrets. It runs when the restart ends.
func (r *replicaRestart) storeHalts() {
	if r.control.hasSucceeded {
		return
	}
	var records []settings.Record
	for _, t := range r.trials {
		if r.scheduler.layoutOf(t.program) == nil || t.hasPassed {
			continue
		}
		if t.failure != "" || r.hasBadChild(t.program) {
			records = append(records, t.Record(t.program.Group, t.program.Process))
		}
	}
	r.scheduler.settings.write(r.control.by, records)
}

// hasBadChild reports whether the spare or a replaced replica of a program has failed.
func (r *replicaRestart) hasBadChild(program process.Namespec) bool {
	for _, t := range r.targets {
		if t.layout == nil || t.layout.name != program || t.isOld {
			continue
		}
		isSick := t.view.IsUnhealthy() || t.view.CheckFailure != "" || t.hasFailedGate()
		stillFailsToStart := t.hasFailedStart && !t.view.runsWell()
		if isSick || t.hasCrashed || stillFailsToStart {
			return true
		}
	}
	return r.spares.stages[program] == spareFailed
}

func (s *replicaScheduler) removeHalt(program process.Namespec) {
	if stored, exists := s.settings.current.Get(settings.HaltKey(program.Group, program.Process)); exists {
		s.settings.amend(removalOf(stored))
	}
}

// reviewHalt lets the Master remove the halt of a program that has since passed a deploy, or has run well for
// secretsProofTime. The program's view must be current.
func (s *replicaScheduler) reviewHalt(l *layout) {
	current := s.settings.current
	halt, exists := current.Halt(l.name.Group, l.name.Process)
	if !exists || s.master != s.self || l.plan != nil {
		l.worksSince = noDeadline
		return
	}
	stored, _ := current.Get(settings.HaltKey(l.name.Group, l.name.Process))
	works, isReplaced := l.view.assessAfterHalt(halt, stored.Clock)
	mayStillFailVisitors := halt.FailsVisitors && !isReplaced // A process with bad responses still looks healthy.
	if !works || mayStillFailVisitors {
		l.worksSince = noDeadline
		return
	}
	now := s.core.currentTime()
	l.worksSince = earliest(l.worksSince, now)
	deployed, _ := current.Get(settings.Key{Application: l.name.Group, Kind: settings.Deployed})
	hasPassedDeploy := isReplaced && deployed.Clock > stored.Clock
	if end := l.worksSince.Add(secretsProofTime); end.After(now) && !hasPassedDeploy {
		s.wake(l.program, end)
		return
	}
	s.removeHalt(l.name)
}

// assessAfterHalt inspects the placed replicas. works is true if all run well, and at least one has the secrets of the
// halt. isReplaced is true if all have started since haltedAt, which is in Unix microseconds.
func (p *ProgramView) assessAfterHalt(halt settings.Halt, haltedAt int64) (works, isReplaced bool) {
	isReplaced = true
	for _, r := range p.RegularReplicas() {
		if r.IsStopped || r.Info == nil {
			continue
		}
		if !r.runsWell() {
			return false, false
		}
		works = works || r.hasSecretsOf(halt.To)
		isReplaced = isReplaced && int64(r.Info.Start*1e6) > haltedAt
	}
	return works, isReplaced
}
