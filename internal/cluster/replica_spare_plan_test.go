package cluster

import (
	"fmt"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/process"
)

func TestPlanSpare(t *testing.T) {
	type options = process.ReplicaOptions
	for _, c := range []struct {
		name      string
		web, work options
		down      int
		want      string
	}{
		{name: "same count", web: options{Count: 4, Port: 8000}, want: "shop:web_4 on n1"},
		{name: "lower count", web: options{Count: 1, Port: 8000}, want: "shop:web_4 on n1"},
		{name: "higher count", web: options{Count: 6, Port: 8000}, want: "shop:web_6 on n1"},
		{name: "first replica down", web: options{Count: 4, Port: 8000}, down: 1, want: "shop:web_4 on n2"},
		{name: "all replicas down", web: options{Count: 4, Port: 8000}, down: 3},
		{name: "full node", web: options{Count: 3, MaxPerNode: 1}, want: "n1 has reached max_per_node=1"},
		{name: "full node of two", web: options{Count: 6, MaxPerNode: 2}, want: "n1 has reached max_per_node=2"},
		{name: "exclusive", web: options{Count: 3, IsExclusive: true}, want: "exclusive=true"},
		{name: "all nodes", web: options{IsOnAllNodes: true}, want: "replicas=all"},
		{name: "port of an old replica", web: options{Count: 4, Port: 7996}, want: "uses the spare's port 8000"},
		{
			name: "port beyond a shrunken range", web: options{Count: 1, Port: 8000}, work: options{Count: 1, Port: 8004},
			want: "shop:work will use the spare's port 8004",
		},
		{
			name: "one more port", web: options{Count: 4, Port: 8000}, work: options{Count: 1, Port: 8004},
			want: "shop:web would need the ports 8000 to 8004",
		},
	} {
		v := viewWithScaledWeb()
		v.Settings = settings.NewSet(nil)
		c.web.HasDomain = true
		var proposal ReplicaProposal
		for i, n := range v.Instances {
			r := &v.Programs[0].Replicas[i]
			r.Info = &ProcessInfo{}
			r.Info.Replica.Port = 8000 + i
			if i < c.down {
				r.Progress = ReplicaStuck
			}
			proposal.Nodes = append(proposal.Nodes, NodeProposal{Nick: n.Nick, Programs: []process.ReplicatedProgram{
				{Group: "shop", Program: "web", ReplicaOptions: c.web},
				{Group: "shop", Program: "work", ReplicaOptions: c.work},
			}})
		}
		changes, err := v.PlanReplicas(proposal)
		got := changes[0].NoSpare
		wantsWarning := got != "" && c.web.MaxPerNode != 1
		line := changes[0].DescribeNoSpare()
		if (line != "") != wantsWarning || (wantsWarning && !strings.Contains(line, got)) {
			t.Errorf("%s: got the warning %q for the reason %q", c.name, line, got)
		}
		if err != nil {
			got = err.Error()
		} else if spare := changes[0].Spare; spare != nil {
			got = fmt.Sprintf("%s on %s", changes[0].SpareName(), spare.Node)
		}
		if !strings.Contains(got, c.want) || (c.want == "" && got != "") {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestSurplusReplicasOutlastSpare(t *testing.T) {
	type options = process.ReplicaOptions
	for _, c := range []struct {
		name                    string
		workPort                int
		isRollback, isFirstDown bool
		isRefused, stopsEarly   bool
	}{
		{name: "port of a surplus replica", workPort: 8002, isRefused: true, stopsEarly: true},
		{name: "only the surplus serves", workPort: 8002, isFirstDown: true, isRefused: true, stopsEarly: true},
		{name: "rollback", workPort: 8002, isRollback: true, stopsEarly: true},
		{name: "port of the old spare", workPort: 8004},
	} {
		v := viewWithScaledWeb()
		v.Settings = settings.NewSet(nil)
		v.Programs[0].Options = options{Count: 4, Port: 8000, HasDomain: true}
		if c.isFirstDown {
			v.Programs[0].Replicas[0].Progress = ReplicaStuck
		}
		proposal := ReplicaProposal{IsRollback: c.isRollback}
		for _, n := range v.Instances {
			proposal.Nodes = append(proposal.Nodes, NodeProposal{Nick: n.Nick, Programs: []process.ReplicatedProgram{
				{Group: "shop", Program: "web", ReplicaOptions: options{Count: 1, Port: 8000, HasDomain: true}},
				{Group: "shop", Program: "work", ReplicaOptions: options{Count: 1, Port: c.workPort}},
			}})
		}
		changes, err := v.PlanReplicas(proposal)
		count, warning := changes[0].PlanTurns(nil).Options.Count, changes[0].DescribeEarlyStops()
		if (err != nil) != c.isRefused || (count < 4) != c.stopsEarly || (warning != "") != c.stopsEarly {
			t.Errorf("%s: got %d replicas, the warning %q and the error %v", c.name, count, warning, err)
		}
	}
}
