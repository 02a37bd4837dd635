package doctor

import (
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/process"
)

func TestMixedSecrets(t *testing.T) {
	const olderRelease = -1
	program := func(name string, clocks ...int64) *cluster.ProgramView {
		p := &cluster.ProgramView{Name: process.ParseNamespec(name), Running: len(clocks)}
		for _, clock := range clocks {
			status := cluster.ReplicaStatus{TracksRestarts: clock != olderRelease, SecretsClock: max(clock, 0)}
			p.Replicas = append(p.Replicas, cluster.ReplicaView{Info: &cluster.ProcessInfo{Replica: status}})
		}
		return p
	}
	for _, tt := range []struct {
		name       string
		web        []int64
		restart    int64
		isUnderWay bool
		want       int
	}{
		{name: "same secrets", web: []int64{20, 20}, restart: 30},
		{name: "one replica restarted", web: []int64{20, 10}, want: 1},
		{name: "first secret", web: []int64{20, 0}, want: 1},
		{name: "older release", web: []int64{20, olderRelease}},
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
		if got := mixedSecrets(v); len(got) != tt.want {
			t.Errorf("%s: got %+v, want %d problems", tt.name, got, tt.want)
		}
	}
}
