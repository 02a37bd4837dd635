package process

import (
	"syscall"
	"testing"
	"time"
)

func TestPlanTreeStop(t *testing.T) {
	for name, tt := range map[string]struct {
		events []any
		want   TreeStop
	}{
		"crash":             {want: TreeStop{Signal: syscall.SIGTERM, Grace: 2 * time.Second}},
		"before the signal": {events: []any{DoStop{Hold: true}}, want: TreeStop{Signal: syscall.SIGTERM}},
		"after the signal":  {events: []any{DoStop{}}, want: TreeStop{Signal: syscall.SIGTERM, SkipsGroup: true}},
		"after SIGKILL":     {events: []any{DoStop{}, time.Hour, TimerFired{}}, want: TreeStop{Signal: syscall.SIGKILL}},
	} {
		s := newStage(t, func(spec *Spec) { spec.StopAsGroup = true })
		s.play(DoStart{}, ChildSpawned{PID: 12}, time.Second, TimerFired{})
		s.play(tt.events...)
		if got := s.m.PlanTreeStop(12); got != tt.want {
			t.Errorf("%s: got %+v, want %+v", name, got, tt.want)
		}
	}
}

func TestDescendantsDoNotCompleteAStart(t *testing.T) {
	for _, check := range []Check{{}, {Kind: CheckCommand, Target: "true"}} {
		s := newStage(t, func(spec *Spec) {
			spec.Ready = check
			spec.ReadyTimeout = time.Minute
		})
		s.play(DoStart{}, ChildSpawned{PID: 12}, TreeStopping{}, crashGrace, TimerFired{}, ReadyChecked{})
		s.play(ChildExited{Ago: crashGrace})
		if s.m.State() != Backoff {
			t.Errorf("with the check %q, the process is %s, want BACKOFF", check, s.m.State())
		}
	}
}
