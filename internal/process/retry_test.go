package process

import (
	"testing"
	"time"
)

func TestFatalReplicaIsRetried(t *testing.T) {
	s := newStage(t, func(spec *Spec) { spec.AppDefaults.RetriesFatal = true })
	failure := ChildNotSpawned{Reason: "no database"}
	wantDelay := func(want time.Duration) {
		t.Helper()
		if got := s.m.timer.Sub(s.now); s.m.State() != Fatal || got != want {
			t.Fatalf("the process is %s with a delay of %v, want FATAL and %v", s.m.State(), got, want)
		}
		if info := s.m.Info(); !info.WillRetry(s.m.Spec()) || info.WillRetry(&Spec{}) {
			t.Fatal("WillRetry does not follow the options of the process")
		}
	}
	s.play(DoStart{}, failure, DoGiveUp{})
	for _, seconds := range []int{5, 10, 20, 40, 60, 60} {
		wantDelay(Seconds(seconds))
		s.play(Seconds(seconds), TimerFired{}, failure)
	}
	s.play(time.Minute, TimerFired{}, ChildSpawned{PID: 12}, time.Second, TimerFired{}, exit(1), failure, DoGiveUp{})
	wantDelay(5 * time.Second)
	s.play(DoStop{}, DoFail{Reason: "no such file"}, time.Hour, TimerFired{})
	if s.m.State() != Fatal {
		t.Errorf("the stopped process is %s", s.m.State())
	}
}
