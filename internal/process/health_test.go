package process

import (
	"encoding/json"
	"syscall"
	"testing"
	"time"
)

// TestUnhealthy checks a process that fails its health checks but keeps running (alive_action=none).
func TestUnhealthy(t *testing.T) {
	s := newStage(t, func(s *Spec) { s.StartSecs, s.AliveAction = 0, AliveNone })
	s.play(DoStart{}, ChildSpawned{12}, time.Minute)
	begin := s.now
	since := func(reason string, after time.Duration) Unhealthy {
		return Unhealthy{Reason: reason, Since: begin.Add(after)}
	}
	for _, step := range []struct {
		ev   Event
		last string
		is   Unhealthy
	}{
		{
			NotAlive{AliveCheck, "refused"},
			`WARN "p is not alive: refused (alive_action=none)", unhealthy "refused"`,
			since("refused", time.Second),
		},
		{NotAlive{AliveCheck, "no answer"}, `-`, since("no answer", time.Second)},
		{
			NotAlive{Watchdog, "silent"},
			`WARN "p is not alive: silent (alive_action=none)", unhealthy "no answer"`,
			since("no answer", time.Second),
		},
		{Alive{AliveCheck}, `unhealthy "silent"`, since("silent", 3*time.Second)},
		{Alive{AliveCheck}, `-`, since("silent", 3*time.Second)},
		{Alive{Watchdog}, `INFO "p is alive again", unhealthy ""`, Unhealthy{}},
		{
			NotAlive{Watchdog, "silent"},
			`WARN "p is not alive: silent (alive_action=none)", unhealthy "silent"`,
			since("silent", 7*time.Second),
		},
	} {
		s.now = s.now.Add(time.Second)
		if last := s.step(step.ev, true); last != step.last || s.m.Info().Unhealthy != step.is {
			t.Errorf("%+v:\n got %s, %+v\nwant %s, %+v", step.ev, last, s.m.Info().Unhealthy, step.last, step.is)
		}
	}

	text, err := json.Marshal(s.m.Save(s.now))
	var saved Snapshot
	if err == nil {
		err = json.Unmarshal(text, &saved)
	}
	if err != nil {
		t.Fatal(err)
	}
	if next := Restore(s.m.Spec(), saved, s.now).Info().Unhealthy; next.Reason != "silent" ||
		!next.Since.Equal(s.m.Info().Unhealthy.Since) {
		t.Errorf("after an upgrade: %+v", next)
	}
	for _, end := range []Event{DoStop{}, death(syscall.SIGKILL)} {
		if s.play(end); s.m.Info().Unhealthy != (Unhealthy{}) {
			t.Errorf("%s and unhealthy", s.m.State())
		}
	}
}

// TestExtendTime extends the start, run and stop timeouts. An extension never shortens the remaining time.
func TestExtendTime(t *testing.T) {
	s := newStage(t, func(s *Spec) {
		s.Ready, s.ReadyTimeout, s.TimeLimit, s.StopWaitSecs = Check{Kind: CheckNotify}, time.Minute, time.Hour, 10
	})
	left := func(what string, want time.Duration) {
		t.Helper()
		end := s.m.m.KillAt
		if s.m.State() != Stopping {
			end = s.m.deadline()
		}
		if got := end.Sub(s.now); got != want {
			t.Errorf("%s: %v left, want %v", what, got, want)
		}
	}
	s.play(DoStart{}, ChildSpawned{12}, ExtendTime{time.Second})
	left("a short wish", time.Minute)
	s.play(50*time.Second, ExtendTime{30 * time.Second})
	left("a start", 30*time.Second)
	s.play(20*time.Second, TimerFired{}, ReadyChecked{})
	left("a run", time.Hour-70*time.Second)
	s.play(ExtendTime{2 * time.Hour})
	left("a longer run", 2*time.Hour)
	s.play(DoStop{}, ExtendTime{time.Minute})
	left("a stop", time.Minute)
	s.play(time.Minute, TimerFired{}, ExtendTime{time.Hour})
	left("after SIGKILL", 10*time.Second)
}
