package process

import (
	"testing"
	"time"
)

func TestFailedReadyCheckRestartsNothing(t *testing.T) {
	ready := Check{Kind: CheckTCP, Target: "tcp://127.0.0.1:80"}
	s := newStage(t, func(s *Spec) {
		s.App.Name = "shop"
		s.Ready = ready
		s.ReadyTimeout = time.Minute
	})
	s.play(DoStart{}, ChildSpawned{PID: 12}, ReadyChecked{}, NotAlive{Sign: AliveCheck, Why: "refused"})
	if check, _ := s.m.CurrentCheck(); check != ready {
		t.Errorf("the current check is %q, want %q", check, ready)
	}
	if info := s.m.Info(); info.State != Running || !info.IsUnready || info.Unhealthy.Reason != "refused" {
		t.Errorf("after a failure: got %+v, want an unready RUNNING process", info)
	}
	s.play(Alive{Sign: AliveCheck})
	if info := s.m.Info(); info.IsUnready || info.Unhealthy.Reason != "" {
		t.Errorf("after a success: got %+v, want a healthy process", info)
	}
	s.play(NotAlive{Sign: Watchdog, Why: "silent"})
	if s.m.State() != Stopping {
		t.Errorf("after a missed watchdog message: got %s, want STOPPING", s.m.State())
	}
}
