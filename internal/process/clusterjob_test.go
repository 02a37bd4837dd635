package process

import (
	"slices"
	"testing"
	"time"
)

func TestClusterJob(t *testing.T) {
	noon := time.Date(2027, 3, 1, 12, 0, 0, 0, time.UTC)
	hour := func(n int) time.Time { return noon.Add(time.Duration(n) * time.Hour) }
	for _, c := range []struct {
		name        string
		ownership   Ownership
		now         time.Time
		wantState   State
		wantPending int64
		wantNext    time.Time
	}{
		{name: "the chosen node runs", now: noon, wantState: Starting, wantPending: noon.Unix(), wantNext: hour(1)},
		{name: "another node remembers the time", ownership: Ownership{RunsOn: "n2"}, now: noon,
			wantPending: noon.Unix(), wantNext: hour(1)},
		{name: "no node is chosen yet", ownership: Ownership{Unplaced: true}, now: noon, wantNext: noon},
		{name: "no node is chosen", ownership: Ownership{Unplaced: true}, now: noon.Add(placementWait),
			wantPending: noon.Unix(), wantNext: hour(1)},
		{name: "a finished run is not repeated", ownership: Ownership{Job: ClusterJob{LastDue: noon.Unix()}}, now: noon,
			wantNext: hour(1)},
		{name: "the latest of many missed times counts", now: hour(5000).Add(time.Minute),
			wantPending: hour(5000).Unix(), wantNext: hour(5001)},
		{name: "a stop on another node", ownership: Ownership{Job: ClusterJob{Stopped: true, Request: 1}}, now: noon},
	} {
		t.Run(c.name, func(t *testing.T) {
			m := NewMachine(&Spec{Name: "job", Job: Job{Schedule: "0 * * * *", Timezone: "UTC", CatchUp: true}})
			_, _ = m.Step(noon.Add(-time.Minute), DoSchedule{}) // Settings and timers are never refused.
			c.ownership.Leased = true
			m.SetOwnership(c.ownership)
			_, _ = m.Step(c.now, TimerFired{})
			got := m.Info()
			if got.State != c.wantState || got.PendingRun != c.wantPending || !got.NextRun.Equal(c.wantNext) {
				t.Errorf("got %s, pending %d, next %v; want %s, pending %d, next %v",
					got.State, got.PendingRun, got.NextRun, c.wantState, c.wantPending, c.wantNext)
			}
		})
	}
}

func TestUnplacedJobSetsTimerAfterWait(t *testing.T) {
	noon := time.Date(2027, 3, 1, 12, 0, 0, 0, time.UTC)
	m := NewMachine(&Spec{Name: "job", Job: Job{Schedule: "0 * * * *", Timezone: "UTC"}})
	m.SetOwnership(Ownership{Leased: true, Unplaced: true})
	effects, _ := m.Step(noon.Add(-time.Minute), DoSchedule{}) // Settings are never refused.
	want := noon.Add(placementWait)
	if !slices.ContainsFunc(effects, func(e Effect) bool { timer, ok := e.(SetTimer); return ok && timer.At.Equal(want) }) {
		t.Errorf("got %v, want a timer at %v", effects, want)
	}
}
