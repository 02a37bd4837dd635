package process

import (
	"testing"
	"time"
)

func TestReadyDelay(t *testing.T) {
	spec := Spec{StartSecs: 5, FastCGI: "tcp://localhost:9000"}
	spec.Sockets = []Socket{{URL: "tcp://[::]:8080"}, {URL: "unix:///run/a.sock"}}
	for text, want := range map[string]time.Duration{
		"tcp://127.0.0.1:8080":   5 * time.Second,
		"tcp://127.0.0.1:9000":   5 * time.Second,
		"unix:///run//a.sock":    5 * time.Second,
		"tcp://127.0.0.1:808":    0,
		"unix:///run/b.sock":     0,
		"http://127.0.0.1:8080/": 0,
		"":                       0,
	} {
		var err error
		spec.Ready, err = ParseCheck(text)
		if got := spec.ReadyDelay(); err != nil || got != want {
			t.Errorf("%q: got the delay %v (%v), want %v", text, got, err, want)
		}
	}
}

func TestReadyTimeoutFollowsStartSecs(t *testing.T) {
	s := newStage(t, func(spec *Spec) {
		spec.Sockets = []Socket{{URL: "unix:///a"}}
		spec.Ready = Check{Kind: CheckUnix, Target: "unix:///a"}
		spec.StartSecs, spec.ReadyTimeout = 120, time.Minute
	})
	s.play(DoStart{}, ChildSpawned{PID: 12}, 179*time.Second, TimerFired{})
	if s.m.IsStopping() {
		t.Error("ready_timeout has included startsecs")
	}
	s.play(time.Second, TimerFired{})
	if !s.m.IsStopping() {
		t.Error("the start has no timeout")
	}
}

func TestSkippedReadyCheckPostponesTimeout(t *testing.T) {
	for isSkipped, want := range map[bool]int{false: 60, true: 660} {
		s := newStage(t, func(spec *Spec) {
			spec.Ready = Check{Kind: CheckCommand, Target: "true"}
			spec.ReadyTimeout = time.Minute
		})
		s.play(DoStart{}, ChildSpawned{PID: 12})
		seconds := 0
		for ; !s.m.IsStopping() && seconds < 1000; seconds++ {
			s.play(ReadyChecked{Err: "no", IsSkipped: isSkipped}, time.Second, TimerFired{})
		}
		if seconds != want {
			t.Errorf("skipped %t: the start has failed after %d s, want %d s", isSkipped, seconds, want)
		}
	}
}
