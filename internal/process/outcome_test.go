package process

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestOutcomes(t *testing.T) {
	noon := time.Date(2027, 3, 1, 12, 0, 0, 0, time.UTC)
	leased := func(runsOn string, job ClusterJob) Ownership {
		job.IsCurrent = !job.LacksMajority
		return Ownership{Leased: true, RunsOn: runsOn, Job: job}
	}
	unplaced := Ownership{Leased: true, Unplaced: true}
	run := []any{DoSchedule{}, time.Minute, TimerFired{}, ChildSpawned{PID: 12}}
	for _, c := range []struct {
		name string
		// events begin a minute before an hourly run. A duration advances the clock.
		events      []any
		wantReports string
		wantResult  Result
	}{
		{"failure", append(run, exit(3), time.Hour, TimerFired{}), "", RunFailed},
		{"stop", append(run, DoStop{}, exit(1), 5*time.Hour, DoSchedule{}), "", ""},
		{"overlap", append(run, time.Hour, TimerFired{}), "1 skipped: the previous run has not ended", ""},
		{"daemon down", []any{DoSchedule{Due: noon.Add(-3 * time.Hour)}}, "3 missed: " + reasonDown, RunMissed},
		{"daemon down for years", []any{DoSchedule{Due: noon.AddDate(-50, 0, 0)}}, "10000 missed: " + reasonDown, RunMissed},
		{"clock jumps ahead", []any{DoSchedule{}, 3 * time.Hour, ClockSet{By: 3 * time.Hour}},
			"2 missed: the clock jumped ahead by 3h0m0s", RunMissed},
		{"clock corrected", []any{DoSchedule{}, -time.Hour, ClockSet{By: -time.Hour}}, "clock 1h0m0s", ""},
		{"clock of another node", []any{leased("", ClusterJob{LastBegun: noon.Unix() + 4*3600}), DoSchedule{}, time.Minute,
			TimerFired{}, LeaseChecked{}, ChildSpawned{PID: 12}, exit(0)}, "clock 4h0m0s", RunSucceeded},
		{"no majority", []any{leased("", ClusterJob{LacksMajority: true}), DoSchedule{}, time.Minute, TimerFired{},
			missDelay, TimerFired{}}, "1 delayed: " + reasonNoMajority, RunMissed},
		{"no majority until the next run", []any{leased("", ClusterJob{LacksMajority: true}), DoSchedule{}, time.Minute,
			TimerFired{}, missDelay, TimerFired{}, missDelay, TimerFired{}, time.Hour, TimerFired{}, missDelay, TimerFired{}},
			"1 delayed: " + reasonNoMajority + "; 1 missed: " + reasonNoMajority, RunMissed},
		{"node lost", []any{leased("n2", ClusterJob{}), DoSchedule{}, time.Minute, TimerFired{},
			leased("", ClusterJob{LostNodes: "n2"}), missDelay, TimerFired{}}, "1 missed: its node n2 was lost", RunMissed},
		{"node drained", []any{leased("n2", ClusterJob{}), DoSchedule{}, time.Minute, TimerFired{},
			leased("", ClusterJob{}), missDelay, TimerFired{}}, "1 missed: " + reasonNotTaken, RunMissed},
		{"node drained after an overlap", []any{leased("n2", ClusterJob{RunningOn: "n2"}), DoSchedule{}, time.Minute,
			TimerFired{}, leased("", ClusterJob{}), missDelay, TimerFired{}},
			"1 skipped: the previous run had not ended on n2", ""},
		{"node chosen a moment late", []any{unplaced, DoSchedule{}, time.Minute, TimerFired{}, time.Second,
			leased("", ClusterJob{}), LeaseChecked{}, LeaseChecked{}, ChildSpawned{PID: 12}, exit(0), missDelay, TimerFired{}},
			"", RunSucceeded},
		{"node chosen too late", []any{unplaced, DoSchedule{}, time.Minute + placementWait, TimerFired{},
			leased("", ClusterJob{}), missDelay, TimerFired{}}, "1 missed: " + reasonNotTaken, RunMissed},
		{"others ran it meanwhile", []any{leased("", ClusterJob{LastBegun: noon.Unix() - 3600}),
			DoSchedule{Due: noon.Add(-3 * time.Hour)}, missDelay, TimerFired{}}, "", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			m, now := newStage(t, job(nil)).m, noon.Add(-time.Minute)
			var effects []Effect
			for _, ev := range c.events {
				switch ev := ev.(type) {
				case time.Duration:
					now = now.Add(ev)
				case Ownership:
					m.SetOwnership(ev)
				case Event:
					more, _ := m.Step(now, ev)
					effects = append(effects, more...)
				}
			}
			var reports []string
			for _, e := range effects {
				if e, ok := e.(RunChanged); ok && e.ClockError != 0 {
					reports = append(reports, fmt.Sprint("clock ", e.ClockError))
				} else if ok {
					reports = append(reports, fmt.Sprintf("%d %s: %s", e.Omitted.Count, e.Omitted.Result, e.Omitted.Reason))
				}
			}
			if got := strings.Join(reports, "; "); got != c.wantReports || m.Info().Outcome.Result != c.wantResult {
				t.Errorf("got %q and %+v, want %q and %q", got, m.Info().Outcome, c.wantReports, c.wantResult)
			}
		})
	}
}

func TestSmallClockStepRepeatsNoRun(t *testing.T) {
	s := newStage(t, job(func(s *Spec) { s.Schedule = "*/3 * * * * *" }))
	s.play(DoSchedule{})
	want := s.m.Info().NextRun
	s.play(-10*time.Second, ClockSet{By: -10 * time.Second})
	if got := s.m.Info().NextRun; !got.Equal(want) {
		t.Errorf("the next run is at %v, want %v", got, want)
	}
}

func TestLongOutageHasFewReports(t *testing.T) {
	s := newStage(t, job(func(s *Spec) { s.Schedule = "@every 1s" }))
	s.m.SetOwnership(Ownership{Leased: true, Job: ClusterJob{LacksMajority: true}})
	s.play(DoSchedule{})
	reports := 0
	for range 3600 {
		if effects, _ := s.m.Step(s.m.timer, TimerFired{}); hasEffect[RunChanged](effects) {
			reports++
		}
	}
	if reports < 2 || reports > 12 {
		t.Errorf("got %d reports in an hour, want 2 to 12", reports)
	}
}

func TestDelayedRunLastsWhileTheRunMayStart(t *testing.T) {
	for name, tt := range map[string]struct {
		events    []any
		isDelayed bool
	}{
		"waits":   {[]any{time.Minute}, true},
		"runs":    {[]any{LeaseChecked{}, ChildSpawned{PID: 12}}, true},
		"ends":    {[]any{LeaseChecked{}, ChildSpawned{PID: 12}, exit(0)}, false},
		"stopped": {[]any{DoStop{}, DoSchedule{}}, false},
		"refused": {[]any{LeaseChecked{Refusal: "the node is drained"}}, false},
	} {
		s := newStage(t, job(nil))
		s.m.SetOwnership(Ownership{Leased: true, Job: ClusterJob{LacksMajority: true}})
		s.play(DoSchedule{})
		due := s.m.Info().NextRun
		s.play(due.Sub(s.now), TimerFired{}, missDelay, TimerFired{})
		s.play(tt.events...)
		if got := s.m.Info().DelayedRun; (got == due.Unix()) != tt.isDelayed {
			t.Errorf("%s: DelayedRun is %d for the run at %d", name, got, due.Unix())
		}
	}
}
