package cluster

import (
	"fmt"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/process"
)

// viewWithScaledWeb returns three nodes on which web has replicas=2 and was scaled to 4, with web_3 pending.
func viewWithScaledWeb() *View {
	web := &ProgramView{Name: process.ParseNamespec("shop:web"), Options: process.ReplicaOptions{Count: 4, Port: 8000}}
	v := &View{
		Programs: []*ProgramView{web},
		Settings: settings.NewSet([]settings.Record{
			{Key: programKey(web.Name, settings.Count), Value: "4", Configured: 2, Clock: 1},
		}),
	}
	for index, nick := range []string{"n1", "n2", "n3"} {
		v.Instances = append(v.Instances, &InstanceView{Identity: Identity{Identifier: nick, Nick: nick}})
		web.Offers = append(web.Offers, Offer{Identifier: nick, ReplicatedProgram: &process.ReplicatedProgram{}})
		web.Replicas = append(web.Replicas, ReplicaView{Index: index, Nick: nick})
	}
	web.Replicas = append(web.Replicas, ReplicaView{Index: 3, Progress: ReplicaStuck})
	return v
}

func TestPlanReplicas(t *testing.T) {
	type options = process.ReplicaOptions
	tests := []struct {
		name       string
		web, work  options
		isRollback bool
		needs      string
		want       string
	}{
		{name: "a scale holds", web: options{Count: 2}, want: "web=4 map[3:n1]"},
		{name: "a new count replaces a scale", web: options{Count: 3}, want: "web=3 map[]"},
		{name: "a rollback lowers no scale", web: options{Count: 3}, isRollback: true, want: "web=4 "},
		{name: "a rollback may raise the count", web: options{Count: 5}, isRollback: true, want: "web=5 map[3:n1 4:n2]"},
		{name: "a pending replica is named", web: options{Count: 2, MaxPerNode: 1}, want: "pending: shop:web_3"},
		{
			name: "a new replica needs a node", web: options{Count: 5, MaxPerNode: 1},
			want: "no node can take shop:web_4; n1: it has reached max_per_node=1",
		},
		{
			name: "stopped replicas need no node", work: options{Count: 4, MaxPerNode: 1, BeginsStopped: true},
			want: "work=4 map[]",
		},
		{name: "fewer processes win", web: options{Count: 2}, work: options{Count: 2}, want: "work=2 map[0:n2 1:n3]"},
		{
			name: "a dependency comes first", web: options{Count: 2}, work: options{Count: 2}, needs: "work",
			want: "work=2 map[0:n1 1:n2]",
		},
		{
			name: "scaled ports overlap", web: options{Count: 2, Port: 8000}, work: options{Count: 1, Port: 8003},
			want: "shop:web would need the ports 8000 to 8003, but shop:work has the port 8003",
		},
		{
			name: "surplus replicas free their ports", web: options{Count: 3, Port: 8000},
			work: options{Count: 1, Port: 8003}, want: "web=3 map[] frees=true",
		},
		{name: "the ports run out", web: options{Count: 2, Port: 65534}, want: "ports 65534 to 65537"},
	}
	for _, test := range tests {
		v := viewWithScaledWeb()
		proposal := ReplicaProposal{IsRollback: test.isRollback}
		for _, i := range v.Instances {
			proposal.Nodes = append(proposal.Nodes, NodeProposal{
				Nick:         i.Nick,
				Dependencies: []process.Dependency{{Name: test.needs}},
				Programs: []process.ReplicatedProgram{
					{Group: "shop", Program: "web", ReplicaOptions: test.web},
					{Group: "shop", Program: "work", ReplicaOptions: test.work},
				},
			})
		}
		changes, err := v.PlanReplicas(proposal)
		got := ""
		for _, c := range changes {
			got += fmt.Sprintf("%s=%d %v frees=%t pending: %s\n", c.Program, c.After.Count, c.Added, c.FreesPorts,
				c.ListPending())
		}
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, test.want) {
			t.Errorf("%s: got %q, want %q", test.name, got, test.want)
		}
	}
}
