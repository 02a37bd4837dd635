package cluster

import (
	"testing"

	"github.com/supvisors/supvisors/internal/process"
)

func TestInfoOfEarlierReleaseGetsKinds(t *testing.T) {
	for _, tt := range []struct {
		name       string
		sent, want ProcessInfo
	}{
		{"lost node", ProcessInfo{SpawnErr: "Supervisor n3 lost"}, ProcessInfo{SpawnErrKind: process.SpawnErrNodeLost}},
		{"dependencies", ProcessInfo{WaitsForOthers: true, Waiting: "shop:db (STARTING), other (unknown)"},
			ProcessInfo{WaitKind: process.WaitForDependencies, Awaited: "shop:db other"}},
		{"ready check", ProcessInfo{Waiting: "notify (loading)"}, ProcessInfo{}},
		{"user", ProcessInfo{By: "alice from 10.0.0.7"}, ProcessInfo{ByLogin: "alice"}},
		{"no user", ProcessInfo{By: "10.0.0.7"}, ProcessInfo{}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			info := tt.sent
			info.fillLegacyKinds()
			got := ProcessInfo{
				SpawnErrKind: info.SpawnErrKind, WaitKind: info.WaitKind, Awaited: info.Awaited, ByLogin: info.ByLogin,
			}
			if got != tt.want {
				t.Errorf("got %+v, want %+v", got, tt.want)
			}
		})
	}
}

func TestDrainOfEarlierReleaseGetsLogin(t *testing.T) {
	drain := Drain{By: "alice from unix"}
	if got := drain.Login(); got != "alice" {
		t.Errorf("got %q, want alice", got)
	}
}

// TestCycleIsFoundInAnyWording checks that a dependency cycle is found regardless of the status texts.
// TestCircle covers the texts of an earlier release.
func TestCycleIsFoundInAnyWording(t *testing.T) {
	l := operation(t, needyRules, nil, "shop:api", "shop:db", "shop:web")
	l.ask(StartApplication{Name: "shop", Wait: true})
	for _, edge := range [][2]string{{"shop:api", "shop:db"}, {"shop:db", "shop:web"}, {"shop:web", "shop:api"}} {
		l.tell(edge[0], func(p *ProcessInfo) {
			p.State, p.WaitsForOthers, p.Waiting = process.Starting, true, "another process"
			p.WaitKind, p.Awaited = process.WaitForDependencies, process.NewNameList(edge[1])
		})
	}
	if got := l.c.starter.size(); got != 0 {
		t.Errorf("got %d pending starts, want 0", got)
	}
}
