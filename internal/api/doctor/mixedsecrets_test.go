package doctor

import (
	"cmp"
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/process"
)

func TestMixedSecrets(t *testing.T) {
	const untracked = -1
	program := func(name string, clocks ...int64) *cluster.ProgramView {
		p := &cluster.ProgramView{Name: process.ParseNamespec(name), Running: len(clocks)}
		for _, clock := range clocks {
			status := cluster.ReplicaStatus{TracksRestarts: clock != untracked, SecretsClock: max(clock, 0)}
			p.Replicas = append(p.Replicas, cluster.ReplicaView{Info: &cluster.ProcessInfo{Replica: status}})
		}
		return p
	}
	for _, tt := range []struct {
		name       string
		web        []int64
		restart    int64
		isUnderWay bool
		definition *process.ReplicatedProgram // nil stands for an app
		want       int
	}{
		{name: "same secrets", web: []int64{20, 20}, restart: 30},
		{name: "one replica restarted", web: []int64{20, 10}, want: 1},
		{name: "first secret", web: []int64{20, 0}, want: 1},
		{name: "set", web: []int64{20, 10}, definition: &process.ReplicatedProgram{IsInSet: true}, want: 1},
		{name: "own files", web: []int64{20, 10}, definition: &process.ReplicatedProgram{}},
		{name: "unknown secrets", web: []int64{20, untracked}},
		{name: "restart under way", web: []int64{20, 10}, restart: 30, isUnderWay: true},
		{name: "only the worker restarted", web: []int64{10, 10}, restart: 15},
		{name: "restart halted after the worker", web: []int64{10, 10}, restart: 30, want: 1},
	} {
		restart := settings.BeginRestart("shop", "web", "n1")
		restart.Clock, restart.IsRemoved = tt.restart, !tt.isUnderWay
		v := &cluster.View{
			Programs: []*cluster.ProgramView{program("shop:web", tt.web...), program("shop:worker", 20)},
			Settings: settings.NewSet([]settings.Record{restart}),
		}
		for _, p := range v.Programs {
			p.Definition.ReplicatedProgram = cmp.Or(tt.definition, &process.ReplicatedProgram{Version: 1})
		}
		if got := mixedSecrets(v); len(got) != tt.want {
			t.Errorf("%s: got %+v, want %d problems", tt.name, got, tt.want)
		}
	}
}
