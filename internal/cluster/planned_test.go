package cluster

import (
	"testing"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// These are the conditions in which a test can put a node.
var (
	nodeUp               = InstanceView{State: InstanceRunning}
	nodeDrained          = InstanceView{State: InstanceRunning, KeepUnmovable: true}
	nodeStopping         = InstanceView{State: InstanceRunning, Shutdown: &NodeShutdown{}}
	nodeShutDown         = InstanceView{Shutdown: &NodeShutdown{}, DownReason: DownReason{Kind: WasShutDown}}
	nodeOverdue          = InstanceView{Shutdown: &NodeShutdown{Restart: true}, DownReason: DownReason{Kind: WasLost}}
	nodeDrainedAndKilled = InstanceView{KeepUnmovable: true, DownReason: DownReason{Kind: WasLost}}
	nodeKilled           = InstanceView{DownReason: DownReason{Kind: WasLost}}
	nodeRemoved          = InstanceView{DownReason: DownReason{Kind: HasLeft}}
)

// viewOfNodes returns a view of the nodes n1, n2 and n3.
func viewOfNodes(nodes [3]InstanceView) *View {
	v := &View{}
	for i, nick := range []string{"n1", "n2", "n3"} {
		nodes[i].Identity = Identity{Identifier: nick, Nick: nick}
		v.Instances = append(v.Instances, &nodes[i])
	}
	v.Self = v.Instances[2]
	return v
}

func TestProcessAwaitsPlannedReturn(t *testing.T) {
	for name, test := range map[string]struct {
		nodes   [3]InstanceView
		allowed []string
		want    bool
	}{
		"its node is drained":         {nodes: [3]InstanceView{nodeDrained, nodeUp, nodeUp}, allowed: []string{"n1"}, want: true},
		"its node is shutting down":   {nodes: [3]InstanceView{nodeStopping, nodeUp, nodeUp}, allowed: []string{"n1"}, want: true},
		"its node is shut down":       {nodes: [3]InstanceView{nodeShutDown, nodeUp, nodeUp}, allowed: []string{"n1"}, want: true},
		"its node fails to restart":   {nodes: [3]InstanceView{nodeOverdue, nodeUp, nodeUp}, allowed: []string{"n1"}},
		"its drained node has died":   {nodes: [3]InstanceView{nodeDrainedAndKilled, nodeUp, nodeUp}, allowed: []string{"n1"}},
		"its node was removed":        {nodes: [3]InstanceView{nodeRemoved, nodeDrained, nodeUp}, allowed: []string{"n1"}},
		"another node is drained":     {nodes: [3]InstanceView{nodeKilled, nodeDrained, nodeUp}, allowed: []string{"n1"}},
		"its second node was killed":  {nodes: [3]InstanceView{nodeShutDown, nodeKilled, nodeUp}, allowed: []string{"n1", "n2"}},
		"its second node was removed": {nodes: [3]InstanceView{nodeShutDown, nodeRemoved, nodeUp}, allowed: []string{"n1", "n2"}, want: true},
		"any node may run it":         {nodes: [3]InstanceView{nodeShutDown, nodeDrained, nodeUp}, allowed: []string{"*"}},
	} {
		v := viewOfNodes(test.nodes)
		db := &ProcessView{Namespec: process.ParseNamespec("shop:db"), Identifiers: test.allowed}
		for _, n := range v.Instances {
			db.Infos = append(db.Infos, ProcessAt{Identifier: n.Identifier, Info: &ProcessInfo{}})
		}
		proxy := &ProcessView{Namespec: process.ParseNamespec("web:proxy"), Running: []string{"n3"}}
		proxy.Infos = []ProcessAt{{Identifier: "n3", Info: &ProcessInfo{BlockedBy: "shop:db"}}}
		v.Applications = []*ApplicationView{
			{Name: "shop", Rules: rules.Application{Managed: true}, Processes: []*ProcessView{db}},
			{Name: "web", Processes: []*ProcessView{proxy}},
		}
		for _, p := range []*ProcessView{db, proxy} {
			if got := v.AwaitsPlannedReturn(p.Namespec); got != test.want {
				t.Errorf("if %s, AwaitsPlannedReturn(%s) = %v, want %v", name, p.Namespec, got, test.want)
			}
		}
	}
}

func TestReplicasAwaitPlannedReturn(t *testing.T) {
	for name, test := range map[string]struct {
		first, second     InstanceView
		maxPerNode, count int
		want              bool
	}{
		"the other nodes are full":      {first: nodeShutDown, second: nodeUp, maxPerNode: 1, count: 3, want: true},
		"the node was killed":           {first: nodeKilled, second: nodeDrained, maxPerNode: 1, count: 3},
		"the return leaves too little":  {first: nodeShutDown, second: nodeUp, maxPerNode: 1, count: 4},
		"another node could take it":    {first: nodeShutDown, second: nodeUp, count: 3},
		"the program lacks no replicas": {first: nodeShutDown, second: nodeUp, maxPerNode: 1, count: 2},
	} {
		v := viewOfNodes([3]InstanceView{test.first, test.second, nodeUp})
		web := &ProgramView{Name: process.ParseNamespec("shop:web"), eligibleNodes: []string{"n1", "n2", "n3"}}
		web.Options.MaxPerNode = test.maxPerNode
		web.Replicas = []ReplicaView{{Identifier: "n2"}, {Identifier: "n3"}}
		for len(web.Replicas) < test.count {
			web.Replicas = append(web.Replicas, ReplicaView{Progress: ReplicaStuck})
		}
		v.Programs = []*ProgramView{web}
		if got := v.AwaitsPlannedReturn(web.Name); got != test.want {
			t.Errorf("if %s, AwaitsPlannedReturn = %v, want %v", name, got, test.want)
		}
	}
}

func TestDependentsAwaitSlowStart(t *testing.T) {
	for name, test := range map[string]struct {
		db   ProcessInfo
		want bool
	}{
		"is starting":         {db: ProcessInfo{State: process.Starting}, want: true},
		"waits for its lease": {db: ProcessInfo{State: process.Starting, WaitsForOthers: true}},
		"has failed to start": {db: ProcessInfo{State: process.Backoff}},
	} {
		v := viewOfNodes([3]InstanceView{nodeUp, nodeUp, nodeUp})
		awaiting := func(name string) *ProcessInfo {
			return &ProcessInfo{State: process.Starting, WaitsForOthers: true, Awaited: process.NewNameList(name)}
		}
		db := &ProcessView{Namespec: process.ParseNamespec("shop:db"), Infos: []ProcessAt{{Identifier: "n1", Info: &test.db}}}
		pool := &ProcessView{Namespec: process.ParseNamespec("shop:pool")}
		pool.Infos = []ProcessAt{{Identifier: "n2", Info: awaiting("shop:db")}}
		v.Applications = []*ApplicationView{{Name: "shop", Processes: []*ProcessView{db, pool}}}
		web := &ProgramView{Name: process.ParseNamespec("web:web")}
		web.Replicas = []ReplicaView{{Identifier: "n2", Progress: ReplicaStuck, Info: awaiting("shop:pool")}}
		v.Programs = []*ProgramView{web}
		if got := v.AwaitsPlannedReturn(web.Name); got != test.want {
			t.Errorf("if db %s, AwaitsPlannedReturn = %v, want %v", name, got, test.want)
		}
	}
}

// The test does not end if the query follows every path through the reports of the nodes.
func TestPlannedReturnVisitsEachDependencyOnce(t *testing.T) {
	v := viewOfNodes([3]InstanceView{nodeDrained, nodeUp, nodeUp})
	web := &ProcessView{Namespec: process.ParseNamespec("shop:web")}
	for range 100 {
		web.Infos = append(web.Infos, ProcessAt{Identifier: "n2", Info: &ProcessInfo{BlockedBy: "shop:web"}})
	}
	v.Applications = []*ApplicationView{{Name: "shop", Processes: []*ProcessView{web}}}
	if v.AwaitsPlannedReturn(web.Namespec) {
		t.Error("a cycle of dependencies awaits a planned return")
	}
}
