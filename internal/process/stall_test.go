package process

import (
	"slices"
	"testing"
	"time"
)

// runJob plays an hour and a half of a job that is due each minute. Its runs take the given times, and all later runs
// hang. It returns the minute, counted from the first run, in which the job stalls, or 0.
func runJob(t *testing.T, overlap Overlap, runs ...time.Duration) int {
	m := newStage(t, job(func(s *Spec) { s.Schedule, s.Overlap = "@every 1m", overlap })).m
	now, pid := epoch, 100
	ends := map[int]time.Time{}
	var step func(Event)
	step = func(ev Event) {
		effects, _ := m.Step(now, ev)
		if !hasEffect[Spawn](effects) && !hasEffect[SpawnParallel](effects) {
			return
		}
		pid++
		if len(runs) > 0 {
			ends[pid], runs = now.Add(runs[0]), runs[1:]
		}
		if hasEffect[Spawn](effects) {
			step(ChildSpawned{PID: pid})
		} else {
			step(ParallelSpawned{PID: pid})
		}
	}
	step(DoSchedule{})
	for second := 1; second <= 90*60; second++ {
		now = now.Add(time.Second)
		if m.IsStopping() || ends[m.PID()].Equal(now) {
			step(exit(0))
		}
		step(TimerFired{})
		if m.Info().Outcome.IsStalled {
			return second/60 - 1
		}
	}
	return 0
}

func TestStalledJob(t *testing.T) {
	const quick, slow = time.Second, 270 * time.Second
	for name, tt := range map[string]struct {
		overlap Overlap
		runs    []time.Duration
		want    int
	}{
		"skip":                  {OverlapSkip, []time.Duration{quick}, 1 + 3},
		"wait":                  {OverlapWait, []time.Duration{quick}, 1 + 3},
		"replace":               {OverlapReplace, []time.Duration{quick}, 1 + 3},
		"allow":                 {OverlapAllow, []time.Duration{quick}, 1 + 3},
		"no success":            {OverlapSkip, nil, 60},
		"the longest counts":    {OverlapSkip, []time.Duration{slow, quick}, 6 + 14},
		"always slow":           {OverlapSkip, slices.Repeat([]time.Duration{slow}, 90), 0},
		"always slow, waiting":  {OverlapWait, slices.Repeat([]time.Duration{slow}, 90), 0},
		"always slow, parallel": {OverlapAllow, slices.Repeat([]time.Duration{slow}, 90), 0},
	} {
		if got := runJob(t, tt.overlap, tt.runs...); got != tt.want {
			t.Errorf("%s: the job stalls in minute %d, want %d", name, got, tt.want)
		}
	}
}

func TestJobStallsOnAnotherNode(t *testing.T) {
	s := newStage(t, job(nil))
	s.m.SetOwnership(Ownership{Leased: true, Job: ClusterJob{IsCurrent: true, RunningOn: "n2", Token: 7}})
	s.play(DoSchedule{})
	for _, want := range []bool{false, false, true} {
		due := s.m.Info().NextRun
		s.m.Step(due, TimerFired{})
		s.m.Step(due, LeaseChecked{Refusal: "another node has the run"})
		if got := s.m.Info().Outcome; got.IsStalled != want {
			t.Fatalf("at %v, the outcome is %+v", due, got)
		}
	}
}

func TestLongSuccessIsForgotten(t *testing.T) {
	var times RunTimes
	times.add(time.Hour, epoch)
	for day, want := range []time.Duration{time.Hour, time.Hour, time.Second} {
		times.add(time.Second, epoch.AddDate(0, 0, day))
		if got := times.Longest(); got != want {
			t.Errorf("on day %d: got %v, want %v", day, got, want)
		}
	}
}
