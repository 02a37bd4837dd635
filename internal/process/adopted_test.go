package process

import (
	"encoding/json"
	"strings"
	"syscall"
	"testing"
	"time"
)

// TestLeft checks the handling of a child adopted from a killed daemon, after a further in-place upgrade.
func TestLeft(t *testing.T) {
	rules := StopRules{Signal: syscall.SIGINT, WaitSecs: 2, KillAsGroup: true}
	left := ChildExited{Status: Unwatched}
	cases := []struct {
		name   string
		keep   bool
		again  bool
		events []any
		want   string
	}{
		{"it is stopped by its own rules", false, true, []any{UsersStopped{}}, "kill SIGINT"},
		{"also when the configuration has changed", false, true, []any{SetSpec{testSpec()}, UsersStopped{}},
			"kill SIGINT"},
		{"it is killed", false, true, []any{UsersStopped{}, 2 * time.Second, TimerFired{}},
			"kill group SIGKILL, timer 2s"},
		{"the next one follows it", false, true, []any{UsersStopped{}, left}, "→STOPPED, →STARTING, spawn, timer off"},
		{"no next one is wanted", false, false, []any{UsersStopped{}, left}, "→STOPPED, timer off"},
		{"it was stopped by hand meanwhile", false, true, []any{UsersStopped{}, DoStop{}, left}, "→STOPPED, timer off"},
		{"the next one has the rules of the configuration", false, true, []any{
			UsersStopped{},
			left,
			ChildSpawned{8},
			time.Second,
			TimerFired{},
			DoStop{},
		},
			"→STOPPING, kill SIGTERM, timer 2s"},
		{"it is kept and stopped", true, false, []any{DoStop{}}, "→STOPPING, kill SIGINT, timer 2s"},
		{"it is kept and ends", true, false, []any{left}, "→EXITED, crash, →STARTING, spawn"},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			text, err := json.Marshal(AdoptedSnapshot(7, epoch.Add(-time.Hour), rules, c.keep, c.again))
			if err != nil {
				t.Fatal(err)
			}
			var saved Snapshot
			if err := json.Unmarshal(text, &saved); err != nil {
				t.Fatal(err)
			}
			s := &stage{t, Restore(testSpec(), saved, epoch), epoch}
			s.m.Resume()
			if info := s.m.Info(); !info.Left || info.PID != 7 || !info.Start.Equal(epoch.Add(-time.Hour)) {
				t.Fatalf("%+v", info)
			}
			s.play(c.events[:len(c.events)-1]...)
			if got := s.step(c.events[len(c.events)-1].(Event), false); got != c.want {
				t.Errorf("got %s\nwant %s", got, c.want)
			}
			if info := s.m.Info(); info.PID != 7 && (info.Left || info.Restarts > 0 && !c.keep || info.ExitStatus > 0) {
				t.Errorf("%+v", info)
			}
			if text := (&Info{State: Stopping, Left: true}).Description(epoch, time.UTC); !strings.Contains(text,
				"killed") {
				t.Errorf("it is described as %q", text)
			}
		})
	}
}

func TestLeftoverIsDiscardedUntilNextStart(t *testing.T) {
	spec := testSpec()
	s := &stage{t, Restore(spec, AdoptedSnapshot(7, epoch.Add(-time.Hour), spec.StopRules(), false, false), epoch), epoch}
	for _, step := range []struct {
		events []any
		want   bool
	}{
		{events: []any{UsersStopped{}}, want: true},
		{events: []any{ChildExited{Status: Unwatched}}, want: true},
		{events: []any{DoStart{}, ChildSpawned{PID: 8}, DoStop{}}, want: false},
	} {
		s.play(step.events...)
		if info := s.m.Info(); info.IsDiscarded != step.want {
			t.Errorf("in %s, IsDiscarded is %t, want %t", info.State, info.IsDiscarded, step.want)
		}
	}
}

// TestLeftJobStarted checks that a start request activates the schedule while an adopted job is being stopped.
func TestLeftJobStarted(t *testing.T) {
	spec := testSpec()
	job(nil)(spec)
	s := &stage{t, Restore(spec, AdoptedSnapshot(7, epoch.Add(-time.Hour), spec.StopRules(), false, true), epoch), epoch}
	s.play(UsersStopped{}, DoStart{}, ChildExited{Status: Unwatched})
	if s.m.Info().NextRun.IsZero() {
		t.Error("the job has no next run")
	}
}
