package process

import (
	"encoding/json"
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

func TestRestoreDerivesKindsOfEarlierReleases(t *testing.T) {
	waiting := func(phase Phase, text string) Snapshot { return Snapshot{State: Starting, Phase: phase, Missing: text} }
	for _, tt := range []struct {
		name  string
		saved Snapshot
		want  infoKinds
	}{
		{"nothing", Snapshot{}, infoKinds{}},
		{"bad exit", Snapshot{SpawnErr: "Bad exit code 3", ExitText: "exit status 3"},
			infoKinds{SpawnErr: SpawnErrBadExit, ShellStatus: 3}},
		{"time limit", Snapshot{SpawnErr: "time_limit: stopped after 60 seconds"},
			infoKinds{SpawnErr: SpawnErrTimeLimit}},
		{"restart limit", Snapshot{SpawnErr: "restart_limit: restarted 2 times within 60 seconds"},
			infoKinds{SpawnErr: SpawnErrRestartLimit}},
		{"other error", Snapshot{SpawnErr: "can't find command 'x'"}, infoKinds{SpawnErr: SpawnErrOther}},
		{"kind wins", Snapshot{
			SpawnErr:     "Bad exit code 3",
			SpawnErrKind: SpawnErrOther,
		}, infoKinds{SpawnErr: SpawnErrOther}},
		{"killed", Snapshot{ExitText: "terminated by SIGKILL, as it did not end within 1 s (stopwaitsecs)"},
			infoKinds{ShellStatus: 137}},
		{"core dump", Snapshot{ExitText: "terminated by SIGSEGV (core dumped)"}, infoKinds{ShellStatus: 139}},
		{"unnamed signal", Snapshot{ExitText: "terminated by signal 40"}, infoKinds{ShellStatus: 168}},
		{"dependencies", waiting(AwaitDependencies, "shop:db (BACKOFF), gone(exited) (unknown)"),
			infoKinds{Wait: WaitForDependencies, Awaited: "shop:db gone"}},
		{"lease", waiting(AwaitLease, "the lease of n1, 3 s"), infoKinds{Wait: WaitForLease}},
		{"majority", waiting(AwaitLease, "a majority of the voters"), infoKinds{Wait: WaitForMajority}},
		{"earlier leases", waiting(AwaitLease, "the end of earlier leases, 3 s"),
			infoKinds{Wait: WaitForEarlierLeases}},
		{"address", waiting(AwaitAddresses, "10.0.0.50, in use by 52:54:00:12:34:56"), infoKinds{Wait: WaitForAddress}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if got := kindsOf(Restore(testSpec(), tt.saved, epoch).Info()); got != tt.want {
				t.Errorf("got %+v, want %+v", got, tt.want)
			}
		})
	}
}

func TestCauseOfEarlierReleaseGetsKind(t *testing.T) {
	for saved, want := range map[string]caller.ReasonKind{
		`{}`:                                             "",
		`{"why":"autostart"}`:                            caller.ReasonOther,
		`{"why":"supervisord ends"}`:                     caller.ReasonDaemonEnds,
		`{"why":"started by its schedule"}`:              caller.ReasonSchedule,
		`{"why":"it was not alive: timeout"}`:            caller.ReasonNotAlive,
		`{"why":"the cluster's sequence"}`:               caller.ReasonCluster,
		`{"why":"the cluster has back what has failed"}`: caller.ReasonCluster,
		`{"why":"the cluster ends a conflict"}`:          caller.ReasonCluster,
		`{"why":"its node is being drained"}`:            caller.ReasonCluster,
		`{"why":"new wording","kind":"cluster"}`:         caller.ReasonCluster,
	} {
		t.Run(saved, func(t *testing.T) {
			var cause Cause
			if err := json.Unmarshal([]byte(saved), &cause); err != nil || cause.Kind != want {
				t.Errorf("got %q and error %v, want %q", cause.Kind, err, want)
			}
		})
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
