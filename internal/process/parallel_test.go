package process

import (
	"slices"
	"testing"
	"time"
)

func hasEffect[E Effect](effects []Effect) bool {
	return slices.ContainsFunc(effects, func(e Effect) bool { _, ok := e.(E); return ok })
}

// A lease covers only one run, so the QUORUM partition policy forbids parallel runs and stops any that already
// exist.
func TestNoParallelRunsUnderQuorum(t *testing.T) {
	spec := &Spec{Name: "p", Job: Job{Schedule: "@every 1m", Overlap: OverlapAllow}}
	running := Snapshot{State: Running, PID: 1, Start: epoch}

	m := Restore(spec, running, epoch)
	m.SetOwnership(Ownership{Leased: true})
	effects, _ := m.Step(epoch, DoRun{})
	if hasEffect[SpawnParallel](effects) || !hasEffect[RunChanged](effects) {
		t.Errorf("a run that is due: %v", effects)
	}

	running.Parallel = []ParallelRun{{PID: 2, Start: epoch}}
	m = Restore(spec, running, epoch)
	m.SetOwnership(Ownership{Leased: true})
	effects, _ = m.Step(epoch.Add(time.Second), TimerFired{})
	if m.State() != Stopping || !hasEffect[Kill](effects) || !hasEffect[KillParallel](effects) {
		t.Errorf("runs from before the rule: %s, %v", m.State(), effects)
	}
}
