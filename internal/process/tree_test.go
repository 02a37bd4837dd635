package process

import (
	"strings"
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

func TestStopsTree(t *testing.T) {
	check := Check{Kind: CheckCommand, Target: "true"}
	replica := func(restart Autorestart) func(*Spec) {
		return func(s *Spec) { s.Replica, s.Autorestart = &Replica{}, restart }
	}
	// want names the ends of a run that stop the tree.
	for name, tt := range map[string]struct {
		configure func(*Spec)
		want      string
	}{
		"Supervisor's options": {func(*Spec) {}, ""},
		"alive_check":          {func(s *Spec) { s.Alive = check }, "check"},
		"watchdog_secs":        {func(s *Spec) { s.Watchdog = time.Hour }, "check"},
		"shell":                {func(s *Spec) { s.Shell = true }, "check stop"},
		"time_limit":           {func(s *Spec) { s.TimeLimit = time.Hour }, "check stop"},
		"memory_restart":       {func(s *Spec) { s.MemoryRestart = 1 }, "check stop"},
		"overlap=replace":      {func(s *Spec) { s.Overlap = OverlapReplace }, "check stop"},
		"replicated job":       {func(s *Spec) { s.Replica, s.Schedule = &Replica{}, "@yearly" }, "check stop"},
		"manual task":          {func(s *Spec) { s.Replica, s.IsTask = &Replica{}, true }, "check stop"},
		"one-shot replica":     {replica(RestartUnexpected), "check stop failure"},
		"replica":              {replica(RestartAlways), "check stop failure success"},
		"kill_tree=false":      {func(s *Spec) { s.Replica, s.OptOuts.KeepsTree = &Replica{}, true }, ""},
	} {
		var got []string
		for _, end := range []struct {
			name   string
			events []any
			status syscall.WaitStatus
		}{
			{name: "check", events: []any{NotAlive{}}},
			{name: "stop", events: []any{DoStop{}}},
			{name: "failure", status: 1 << 8},
			{name: "success"},
		} {
			s := newStage(t, tt.configure)
			s.play(DoStart{}, ChildSpawned{PID: 12}, time.Second, TimerFired{})
			s.play(end.events...)
			if s.m.StopsTreeAfter(end.status) {
				got = append(got, end.name)
			}
		}
		if strings.Join(got, " ") != tt.want {
			t.Errorf("%s: the tree is stopped after %q, want %q", name, got, tt.want)
		}
	}
}

func TestReadyTimeoutStopsTree(t *testing.T) {
	s := newStage(t, func(spec *Spec) {
		spec.Ready = Check{Kind: CheckCommand, Target: "true"}
		spec.ReadyTimeout = time.Minute
	})
	s.play(DoStart{}, ChildSpawned{PID: 12}, time.Minute, TimerFired{})
	if !s.m.StopsTree(12) {
		t.Error("the stop after ready_timeout spares the tree")
	}
	s.play(exit(1), time.Minute, TimerFired{}, ChildSpawned{PID: 13}, DoStop{})
	if s.m.StopsTree(13) {
		t.Error("a user's stop of the next attempt stops the tree")
	}
}
