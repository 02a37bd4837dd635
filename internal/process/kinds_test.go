package process

import (
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/lib/caller"
)

// infoKinds holds the fields of Info that classify its human-readable messages.
type infoKinds struct {
	SpawnErr    SpawnErrKind
	ShellStatus int
	Wait        WaitKind
	Awaited     NameList
	Reason      caller.ReasonKind
}

func kindsOf(i Info) infoKinds {
	return infoKinds{
		SpawnErr:    i.SpawnErrKind,
		ShellStatus: i.ShellStatus,
		Wait:        i.WaitKind,
		Awaited:     i.Awaited,
		Reason:      i.Cause.Kind,
	}
}

func TestMachineSetsKinds(t *testing.T) {
	waits := NeedsChecked{Missing: "any wording", Names: NewNameList("db", "cache")}
	for _, tt := range []struct {
		name   string
		spec   func(*Spec)
		events []any
		want   infoKinds
	}{
		{"bad exit", func(s *Spec) { s.Autorestart = RestartNever },
			[]any{DoStart{}, ChildSpawned{PID: 12}, time.Minute, TimerFired{}, exit(3)},
			infoKinds{SpawnErr: SpawnErrBadExit, ShellStatus: 3}},
		{"failed spawn", nil, []any{DoStart{}, ChildNotSpawned{Reason: "Bad exit code 3"}},
			infoKinds{SpawnErr: SpawnErrOther}},
		{"next attempt", nil, []any{DoStart{}, ChildSpawned{PID: 12}, exit(3), time.Minute, TimerFired{}}, infoKinds{}},
		{"waiting", careful, []any{DoStart{}, waits}, infoKinds{Wait: WaitForDependencies, Awaited: "db cache"}},
		{"end of waiting", careful, []any{DoStart{}, waits, NeedsChecked{}}, infoKinds{}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := newStage(t, tt.spec)
			s.play(tt.events...)
			if got := kindsOf(s.m.Info()); got != tt.want {
				t.Errorf("got %+v, want %+v", got, tt.want)
			}
		})
	}
}
