package process

import (
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/lib/caller"
)

// crash makes the child exit after the given time, so that autorestart restarts it.
func (s *stage) crash(after time.Duration) {
	s.play(after, exit(1), ChildSpawned{12}, time.Second, TimerFired{})
}

func (s *stage) expect(what string, restarts int, flapping bool) {
	s.t.Helper()
	if i := s.m.Info(); i.Restarts != restarts || i.Flapping(s.now) != flapping {
		s.t.Errorf("%s: %s, %d restarts, flapping %v; want %d, %v", what, i.State, i.Restarts, i.Flapping(s.now),
			restarts, flapping)
	}
}

func TestFlapping(t *testing.T) {
	s := newStage(t, nil)
	s.play(DoStart{}, ChildSpawned{12}, time.Second, TimerFired{})
	s.expect("after its start", 0, false)
	s.crash(time.Minute)
	s.crash(time.Minute)
	s.expect("two restarts", 2, false)
	s.crash(4 * time.Minute)
	s.expect("three within ten minutes", 3, true)
	s.play(4 * time.Minute)
	s.expect("nine minutes after the first restart", 3, true)
	s.play(2 * time.Minute)
	s.expect("eleven minutes after it", 3, false)
	s.crash(0)
	s.expect("one more: the last three took too long", 4, false)
	s.crash(time.Minute)
	s.crash(time.Minute)
	s.expect("it begins again", 6, true)

	s.play(DoStop{})
	s.expect("somebody stops it", 6, false)
	s.play(exit(0))
	s.expect("it is stopped", 6, false)
	s.play(DoStart{}, ChildSpawned{12}, time.Second, TimerFired{})
	s.expect("somebody starts it", 0, false)
}

// TestCalm checks that a flapping program is announced as healthy ten minutes after its last restart.
func TestCalm(t *testing.T) {
	s := newStage(t, nil)
	s.play(DoStart{}, ChildSpawned{12}, time.Second, TimerFired{})
	for range 4 {
		s.crash(4 * time.Minute)
	}
	s.now = s.now.Add(9 * time.Minute)
	if got := s.step(TimerFired{}, true); got != "timer 59s" { // One second has already passed for startsecs.
		t.Errorf("nine minutes after it came up: %s", got)
	}
	s.now = s.now.Add(59 * time.Second)
	if got := s.step(TimerFired{}, true); got != `unhealthy ""` {
		t.Errorf("ten minutes after its last restart: %s", got)
	}
}

// A program that exits immediately counts as flapping even while it waits in EXITED for its restart.
func TestFlappingBetweenRuns(t *testing.T) {
	s := newStage(t, func(s *Spec) { s.StartSecs = 0 })
	s.play(DoStart{}, ChildSpawned{12}, exit(1))
	for range 3 {
		s.play(time.Second, TimerFired{}, ChildSpawned{12}, exit(1))
	}
	s.expect("between two runs", 3, true)
	s.play(DoStop{})
	s.expect("told to stay down", 3, false)
}

// Retries after a failed start count towards flapping, until the process becomes FATAL.
func TestFlappingStarts(t *testing.T) {
	s := newStage(t, func(s *Spec) { s.StartRetries = 3 })
	s.play(DoStart{}, ChildSpawned{12}, exit(1))
	for range 2 {
		s.play(10*time.Second, TimerFired{}, ChildSpawned{12}, exit(1))
	}
	s.expect("two retries", 2, false)
	s.play(10*time.Second, TimerFired{}, ChildSpawned{12})
	s.expect("the third", 3, true)
	s.play(exit(1))
	s.expect("given up", 3, false)
	if s.m.State() != Fatal {
		t.Errorf("it is %s", s.m.State())
	}
}

// The flapping status survives an in-place upgrade.
func TestFlappingIsRemembered(t *testing.T) {
	s := newStage(t, nil)
	s.play(DoStart{}, ChildSpawned{12}, time.Second, TimerFired{})
	for range 3 {
		s.crash(time.Minute)
	}
	moved := &stage{t, Restore(s.m.Spec(), s.m.Save(s.now), s.now), s.now}
	moved.expect("restored", 3, true)
	moved.play(10 * time.Minute)
	moved.expect("ten minutes later", 3, false)
}

// Restarts by the cluster after a failure count towards flapping, like local automatic restarts.
func TestFlappingRepairs(t *testing.T) {
	s := newStage(t, func(s *Spec) { s.Autorestart = RestartNever })
	s.play(DoStart{For: Cause{By: caller.Caller{API: caller.Repair}}}, ChildSpawned{12}, time.Second, TimerFired{})
	s.expect("a first start on another node", 0, false)
	for range 3 {
		s.play(time.Minute, exit(1), DoStart{For: Cause{By: caller.Caller{API: caller.Repair}}}, ChildSpawned{12},
			time.Second, TimerFired{})
	}
	s.expect("three repairs", 3, true)
	s.play(DoStop{}, exit(0), DoStart{}, ChildSpawned{12}, time.Second, TimerFired{})
	s.expect("somebody starts it", 0, false)
}

func TestRestartsWithApplicationDoNotFlap(t *testing.T) {
	repair := caller.Caller{API: caller.Repair}
	for name, end := range map[string][]any{
		"the strategy stops it": {DoStop{For: Cause{By: repair, Kind: caller.ReasonCluster}}, exit(0)},
		"a user stops it":       {DoStop{For: Cause{By: caller.Caller{User: "ann"}}}, exit(0)},
		"it finishes":           {exit(0)},
	} {
		s := newStage(t, func(s *Spec) { s.Autorestart = RestartNever })
		s.play(DoStart{}, ChildSpawned{12}, time.Second, TimerFired{})
		for range flappingRestarts {
			s.play(end...)
			s.play(DoStart{For: Cause{By: repair}}, ChildSpawned{12}, time.Second, TimerFired{})
		}
		s.expect(name, flappingRestarts, false)
	}
}

func TestStopAfterFailure(t *testing.T) {
	user := Cause{By: caller.Caller{User: "ann"}}
	for name, test := range map[string]struct {
		events []any
		want   bool
	}{
		"a user stops it":        {events: []any{DoStop{For: user}}, want: true},
		"the daemon stops it":    {events: []any{DoStop{For: Cause{Kind: caller.ReasonDaemonEnds}}}},
		"its restart is refused": {events: []any{DoStop{For: user, PrecedesStart: true}}},
		"it fails again":         {events: []any{DoStop{For: user}, DoStart{}, ChildSpawned{12}, exit(1)}},
	} {
		s := newStage(t, func(s *Spec) { s.Autorestart = RestartNever })
		s.play(DoStart{}, ChildSpawned{12}, time.Second, TimerFired{}, exit(1))
		s.play(test.events...)
		if got := s.m.Info().IsStoppedAfterFailure; got != test.want {
			t.Errorf("if %s, IsStoppedAfterFailure = %v, want %v", name, got, test.want)
		}
	}
}

// TestAutomaticRestartsFlap checks that restarts initiated by the daemon count towards flapping, but not
// towards restart_limit.
func TestAutomaticRestartsFlap(t *testing.T) {
	for _, kind := range []caller.ReasonKind{caller.ReasonMemory, caller.ReasonRestart} {
		s := newStage(t, func(s *Spec) { s.RestartLimit = RestartLimit{Count: 1, Within: time.Hour} })
		comeUp := []any{ChildSpawned{PID: 12}, time.Second, TimerFired{}}
		s.play(DoStart{})
		for range 3 {
			s.play(comeUp...)
			s.play(DoRestart{Why: "a reason", Kind: kind}, exit(0))
		}
		s.play(comeUp...)
		s.expect(string(kind), 3, true)
		s.play(DoRestart{Why: "a reason", Kind: kind})
		s.expect("during the next stop", 3, true)
		s.play(DoStart{}, exit(0))
		s.expect("after a user's start", 0, false)
	}
}

func TestAppRecoversInProportion(t *testing.T) {
	for _, tt := range []struct {
		app            string
		interval, want time.Duration
	}{
		{"shop", time.Second, time.Minute},
		{"shop", time.Minute, 3 * time.Minute},
		{"shop", 4 * time.Minute, 2 * time.Minute},
		{"", time.Minute, 8 * time.Minute},
	} {
		s := newStage(t, func(spec *Spec) { spec.App.Name = tt.app })
		s.play(DoStart{}, ChildSpawned{12}, time.Second, TimerFired{})
		for range flappingRestarts {
			s.crash(tt.interval - time.Second)
		}
		if got := s.m.Info().FlappingUntil.Sub(s.m.Info().Start); got != tt.want {
			t.Errorf("app %q, restarts every %v: recovers after %v, want %v", tt.app, tt.interval, got, tt.want)
		}
	}
}

// A replica that could not start during one outage has recovered as soon as it runs. Repeated outages are a crash loop.
func TestFailedStartsOfAppAreOneOutage(t *testing.T) {
	for _, app := range []string{"shop", ""} {
		s := newStage(t, func(spec *Spec) { spec.App.Name = app })
		s.play(DoStart{}, ChildSpawned{12}, time.Second, TimerFired{})
		for outage := 1; outage <= flappingRestarts; outage++ {
			s.play(time.Minute, exit(1))
			for range 2 {
				s.play(ChildSpawned{12}, exit(1), 5*time.Second, TimerFired{})
			}
			s.play(ChildSpawned{12}, time.Second, TimerFired{})
			s.expect("after an outage in app "+app, 3*outage, app == "" || outage == flappingRestarts)
		}
	}
}
