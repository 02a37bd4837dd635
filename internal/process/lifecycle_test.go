package process

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/lib/caller"
)

// careful configures a process with dependencies, health checks and hooks.
func careful(s *Spec) {
	s.Dependencies = []Dependency{{Name: "db"}}
	s.Ready, s.ReadyTimeout = Check{CheckTCP, "tcp://127.0.0.1:80"}, time.Minute
	s.Hooks = [HookKinds]string{"a", "b", "c", "d", "e"}
}

// phases lists the events that lead a fully configured process into each waiting phase.
var phases = []struct {
	name string
	road []any
}{
	{"STARTING, waits for db", []any{DoStart{}}},
	{"STARTING, waits for pre_start", []any{DoStart{}, NeedsChecked{}}},
	{"STARTING, waits until it is ready", []any{DoStart{}, NeedsChecked{}, HookEnded{PreStart, ""}, ChildSpawned{12}}},
	{"STARTING, was not ready in time", []any{
		DoStart{},
		NeedsChecked{},
		HookEnded{PreStart, ""},
		ChildSpawned{12},
		time.Minute,
		TimerFired{},
	}},
	{"RUNNING", []any{DoStart{}, NeedsChecked{}, HookEnded{PreStart, ""}, ChildSpawned{12}, ReadyChecked{}}},
	{"STOPPING, waits for those who need it", []any{
		DoStart{},
		NeedsChecked{},
		HookEnded{PreStart, ""},
		ChildSpawned{12},
		ReadyChecked{},
		DoStop{Hold: true},
	}},
	{"STOPPING, waits for pre_stop", []any{
		DoStart{},
		NeedsChecked{},
		HookEnded{PreStart, ""},
		ChildSpawned{12},
		ReadyChecked{},
		DoStop{},
	}},
	{"STOPPING, stop_command runs", []any{
		DoStart{},
		NeedsChecked{},
		HookEnded{PreStart, ""},
		ChildSpawned{12},
		ReadyChecked{},
		DoStop{},
		HookEnded{PreStop, ""},
	}},
	{"STOPPED, post_stop runs", []any{
		DoStart{},
		NeedsChecked{},
		HookEnded{PreStart, ""},
		ChildSpawned{12},
		ReadyChecked{},
		DoStop{},
		exit(0),
	}},
	{"STARTING, waits for post_stop", []any{
		DoStart{},
		NeedsChecked{},
		HookEnded{PreStart, ""},
		ChildSpawned{12},
		ReadyChecked{},
		time.Second,
		exit(3),
	}},
}

// TestEveryPhase plays every event in every phase and compares with testdata/phases.txt.
func TestEveryPhase(t *testing.T) {
	var got strings.Builder
	for _, p := range phases {
		fmt.Fprintf(&got, "%s\n", p.name)
		for _, c := range columns {
			s := newStage(t, careful)
			s.play(p.road...)
			if state, _, _ := strings.Cut(p.name, ","); s.m.State().String() != state {
				t.Fatalf("the road to %q leads to %s", p.name, s.m.State())
			}
			fmt.Fprintf(&got, "  %-18s %s\n", c.name, s.play(c.events...))
		}
	}
	golden(t, "testdata/phases.txt", got.String())
}

// TestWaiting checks Info.Waiting at each step of a start.
func TestWaiting(t *testing.T) {
	s := newStage(t, careful)
	for _, step := range []struct {
		ev            Event
		want, culprit string
	}{
		{DoStart{}, "", ""},
		{NeedsChecked{Missing: "db (FATAL)", Culprit: "db"}, "waiting for db (FATAL)", "db"},
		{NeedsChecked{Missing: "db (STARTING)", Culprit: ""}, "waiting for db (STARTING)", ""},
		{NeedsChecked{}, "waiting for pre_start", ""},
		{HookEnded{PreStart, ""}, "", ""},
		{ChildSpawned{12}, "waiting for tcp://127.0.0.1:80", ""},
		{SetStatus{"loading"}, "waiting for tcp://127.0.0.1:80 (loading)", ""},
		{ReadyChecked{Err: "refused"}, "waiting for tcp://127.0.0.1:80 (loading)", ""},
		{ReadyChecked{}, "pid 12, uptime 0:00:00", ""},
	} {
		s.step(step.ev, false)
		info := s.m.Info()
		if got := info.Description(s.now, time.UTC); got != step.want || info.Culprit != step.culprit {
			t.Errorf("after %#v: %q because of %q", step.ev, got, info.Culprit)
		}
	}
	s = newStage(t, careful)
	s.play(DoStart{}, NeedsChecked{Missing: "db (FATAL)", Culprit: "db"}, DoStop{}, DoStart{})
	if info := s.m.Info(); info.Waiting+info.Culprit != "" {
		t.Errorf("another start waits for %s because of %s, before it has looked", info.Waiting, info.Culprit)
	}
}

// TestAgain checks the delays between automatic restarts.
func TestAgain(t *testing.T) {
	second := func(s *stage) time.Duration { return s.m.deadline().Sub(s.now).Round(200 * time.Millisecond) }
	s := newStage(t, func(s *Spec) {
		s.StartSecs, s.RestartDelay, s.RestartDelayMax, s.Autorestart = 0, time.Second, 4*time.Second, RestartAlways
	})
	s.play(DoStart{}, ChildSpawned{12})
	for i, want := range []time.Duration{time.Second, 2 * time.Second, 4 * time.Second, 4 * time.Second} {
		if s.play(exit(0)); second(s) < want*9/10 || second(s) > want*11/10 {
			t.Errorf("restart %d after %v, wanted %v", i, second(s), want)
		}
		s.play(5*time.Second, TimerFired{}, ChildSpawned{12})
	}
	if s.play(4*time.Second, exit(0)); second(s) > time.Second*11/10 {
		t.Errorf("after a long run: %v", second(s))
	}
	if s.play(DoStop{}); !s.m.deadline().IsZero() {
		t.Error("a stop does not call the restart off")
	}
}

func TestRestartLimit(t *testing.T) {
	s := newStage(t, func(s *Spec) {
		s.StartSecs, s.Autorestart, s.RestartLimit, s.RetryFatal = 0, RestartAlways, RestartLimit{2,
			time.Minute}, time.Hour
	})
	lives := func() (n int) {
		for s.m.State() == Starting {
			n++
			s.play(ChildSpawned{12}, time.Second, exit(1))
		}
		return n
	}
	s.play(DoStart{})
	if n := lives(); n != 3 || s.m.State() != Fatal || !strings.Contains(s.m.Info().SpawnErr, "restart_limit") {
		t.Errorf("%d starts, then %s: %s", n, s.m.State(), s.m.Info().SpawnErr)
	}
	s.play(time.Hour, TimerFired{})
	if n := lives(); n != 3 || s.m.State() != Fatal {
		t.Errorf("%d starts after retry_fatal, then %s", n, s.m.State())
	}
	s.play(DoStart{}, ChildSpawned{12}, time.Minute, exit(1), ChildSpawned{12}, time.Minute, exit(1), ChildSpawned{12},
		time.Minute, exit(1))
	if s.m.State() != Starting {
		t.Errorf("restarts that are far apart: %s", s.m.State())
	}
}

// TestRestartForOthers checks that restarts which are not caused by a failure do not count towards
// restart_limit.
func TestRestartForOthers(t *testing.T) {
	change := func(s *Spec) { s.StartSecs, s.RestartLimit = 0, RestartLimit{2, time.Hour} }
	again := func(ev Event) []any { return []any{time.Second, ev, death(syscall.SIGTERM), ChildSpawned{12}} }
	s := newStage(t, change)
	s.play(DoStart{}, ChildSpawned{12})
	for range 5 {
		s.play(again(DoRestart{Why: "db is STOPPED"})...)
	}
	s.expect("restarted for others", 0, false)
	s.play(again(NotAlive{AliveCheck, "x"})...)
	s.play(again(DoRestart{Why: "a file has changed"})...)
	s.play(again(NotAlive{AliveCheck, "x"})...)
	s.expect("twice not alive", 2, false)
	if s.play(again(NotAlive{AliveCheck, "x"})...); s.m.State() != Fatal {
		t.Errorf("three times not alive: %s", s.m.State())
	}
}

// TestExitDuringHooks lets the child exit while a hook runs. After the hook exits, nothing may be pending, and
// a new start must work.
func TestExitDuringHooks(t *testing.T) {
	running := []any{DoStart{}, ChildSpawned{12}, time.Second}
	for _, c := range []struct {
		name  string
		road  []any
		hook  Hook
		state State
	}{
		{"post_start", nil, PostStart, Exited},
		{"pre_stop", []any{DoStop{}}, PreStop, Stopped},
		{"pre_stop of time_limit", []any{time.Hour, TimerFired{}}, PreStop, Exited},
		{"pre_stop, and a signal was refused", []any{
			DoStop{},
			DoSignal{syscall.SIGHUP},
			SignalRefused{"EPERM"},
		}, PreStop, Exited},
		{"stop_command", []any{DoStop{}, HookEnded{PreStop, ""}}, StopCommand, Stopped},
		{"stop_command of time_limit", []any{time.Hour, TimerFired{}, HookEnded{PreStop, ""}}, StopCommand, Exited},
	} {
		for _, err := range []string{"", "exit status 1"} {
			s := newStage(t, func(s *Spec) {
				s.StartSecs, s.Autorestart, s.TimeLimit = 0, RestartNever, time.Hour
				s.Hooks = [HookKinds]string{PostStart: "a", PreStop: "b", StopCommand: "c"}
			})
			s.play(append(running[:len(running):len(running)], c.road...)...)
			s.play(exit(0))
			if last := s.play(HookEnded{c.hook, err}); s.m.State() != c.state || strings.Contains(last, "kill") {
				t.Errorf("%s (%q): %s, %s", c.name, err, s.m.State(), last)
			}
			s.play(HookEnded{PostStart, ""}, DoStart{})
			if s.play(ChildSpawned{13}); s.m.State() != Running {
				t.Errorf("%s (%q): started again, and %s", c.name, err, s.m.State())
			}
		}
	}
}

// TestStartAfterStop asks for a start while the process is stopping.
func TestStartAfterStop(t *testing.T) {
	user := Cause{By: caller.Caller{User: "ann"}}
	for _, c := range []struct {
		name   string
		events []any
		state  State
	}{
		{"it follows", nil, Starting},
		{"another stop calls it off", []any{DoStop{}}, Stopped},
		{"nothing may start any more", []any{SetHeld{true}}, Stopped},
	} {
		s := newStage(t, func(s *Spec) { s.StartSecs, s.Schedule = 0, "@daily" })
		s.play(DoStart{}, ChildSpawned{12}, DoStop{}, DoStart{For: user})
		s.play(c.events...)
		moved := &stage{t, Restore(s.m.Spec(), s.m.Save(s.now), s.now), s.now}
		for _, s := range []*stage{s, moved} {
			s.play(exit(0))
			if i := s.m.Info(); i.State != c.state || i.Again ||
				i.State == Starting && (i.Cause != user || i.NextRun.IsZero()) {
				t.Errorf("%s: %s for %+v, next run %v", c.name, i.State, i.Cause, i.NextRun)
			}
		}
	}
	s := newStage(t, nil)
	s.play(DoStart{}, ChildSpawned{12}, DoStop{}, SetDisabled{true})
	if last := s.play(DoStart{}); last != "refused: disabled" {
		t.Errorf("disabled: %s", last)
	}
}

// TestCallOff checks that cancelling a start in any phase resets the retry count.
func TestCallOff(t *testing.T) {
	for _, p := range phases[:2] {
		s := newStage(t, careful)
		s.play(DoStart{}, NeedsChecked{}, HookEnded{PreStart, "x"}, time.Second, TimerFired{}, NeedsChecked{},
			HookEnded{PreStart, "x"}, 2*time.Second, TimerFired{})
		s.play(p.road[1:]...)
		if s.play(DoStop{}); s.m.State() != Stopped || s.m.Info().Backoff != 0 {
			t.Errorf("%s: %s after %d failures", p.name, s.m.State(), s.m.Info().Backoff)
		}
	}
}

// TestNotAlive checks each alive_action, and a user's stop request during the resulting restart.
func TestNotAlive(t *testing.T) {
	for action, want := range map[AliveAction]State{AliveRestart: Starting, AliveStop: Stopped, AliveNone: Running} {
		s := newStage(t, func(s *Spec) { s.StartSecs, s.AliveAction, s.Autorestart = 0, action, RestartNever })
		s.play(DoStart{}, ChildSpawned{12}, time.Minute, NotAlive{AliveCheck, "no answer"})
		if s.m.State() == Stopping {
			s.play(death(syscall.SIGTERM))
		}
		if s.m.State() != want {
			t.Errorf("%s: %s", action, s.m.State())
		}
	}
	s := newStage(t, func(s *Spec) { s.StartSecs = 0 })
	s.play(DoStart{}, ChildSpawned{12}, time.Minute, DoRestart{Why: "x"}, DoStop{}, death(syscall.SIGTERM))
	if s.m.State() != Stopped {
		t.Errorf("a stop amid a restart: %s", s.m.State())
	}
}

// TestStartForbiddenDuringPreStart checks that a start is canceled if the process is disabled, or the daemon begins
// to shut down, while pre_start runs.
func TestStartForbiddenDuringPreStart(t *testing.T) {
	for _, forbid := range []Event{SetDisabled{On: true}, SetHeld{On: true}} {
		s := newStage(t, careful)
		s.play(DoStart{}, NeedsChecked{}, forbid)
		effects := s.play(HookEnded{Hook: PreStart})
		if s.m.State() != Stopped {
			t.Errorf("after %#v, the process is %s, want STOPPED: %s", forbid, s.m.State(), effects)
		}
	}
}
