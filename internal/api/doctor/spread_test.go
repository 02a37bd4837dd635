package doctor

import (
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
)

func TestUnspreadPrograms(t *testing.T) {
	for name, excuse := range map[string]func(*cluster.ProgramView){
		"no other node is eligible": func(p *cluster.ProgramView) { p.IsUneven = false },
		"a roll-out is running":     func(p *cluster.ProgramView) { p.IsRollingOut = true },
		"two nodes have replicas":   func(p *cluster.ProgramView) { p.Replicas[1].Nick = "n2" },
		"a replica will move":       func(p *cluster.ProgramView) { p.Replicas[1].WillMove = true },
	} {
		t.Run(name, func(t *testing.T) {
			v := replicaView()
			p := v.Programs[0]
			p.IsUneven = true
			p.Replicas[0].Nick, p.Replicas[1].Nick = "n1", "n1"
			want(t, ReplicatedPrograms(v, time.Now()),
				"warning replicas shop:api: all 2 replicas run on one host, n1, although another is free")
			excuse(p)
			want(t, ReplicatedPrograms(v, time.Now()))
		})
	}
}
