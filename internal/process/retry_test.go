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

func TestRetriesFatalOutsideApps(t *testing.T) {
	for name, tt := range map[string]struct {
		change func(*Spec)
		want   bool
	}{
		"replica":                {func(*Spec) {}, true},
		"plain program":          {func(s *Spec) { s.Replica = nil }, false},
		"autorestart=unexpected": {func(s *Spec) { s.Autorestart = RestartUnexpected }, false},
		"startretries=0":         {func(s *Spec) { s.StartRetries = 0 }, false},
		"restart_limit":          {func(s *Spec) { s.RestartLimit.Count = 3 }, false},
		"retry_fatal=0":          {func(s *Spec) { s.OptOuts.StaysFatal = true }, false},
		"job":                    {func(s *Spec) { s.Schedule = "@daily" }, false},
	} {
		spec := &Spec{Replica: &Replica{}, Autorestart: RestartAlways, StartRetries: 3}
		tt.change(spec)
		if got := spec.RetriesFatal(); got != tt.want {
			t.Errorf("%s: RetriesFatal is %v, want %v", name, got, tt.want)
		}
	}
}

func TestOptOutCancelsRetry(t *testing.T) {
	s := newStage(t, func(spec *Spec) { spec.Replica, spec.Autorestart = &Replica{}, RestartAlways })
	s.play(DoStart{}, ChildNotSpawned{Reason: "no database"}, DoGiveUp{})
	if info := s.m.Info(); !info.WillRetry(s.m.Spec()) {
		t.Fatal("the FATAL replica will not be retried")
	}
	s.play(SetOptOuts{OptOuts{StaysFatal: true}}, time.Hour, TimerFired{})
	if s.m.State() != Fatal {
		t.Errorf("after retry_fatal=0, the replica is %s", s.m.State())
	}
}
