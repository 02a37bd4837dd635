package deploy

import (
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

func TestKnowsProcesses(t *testing.T) {
	view := shopView(process.Running, process.Stopped)
	tests := []struct {
		name  string
		scope string
		isUp  map[string]bool
		want  bool
	}{
		{"the same processes", "shop:*", map[string]bool{"shop:web": true, "shop:worker": false}, true},
		{"a process has stopped", "shop:*", map[string]bool{"shop:web": false, "shop:worker": false}, false},
		{"a process was removed", "shop:*", map[string]bool{"shop:web": true}, false},
		{"a process was added", "shop:*", map[string]bool{
			"shop:web":    true,
			"shop:worker": false,
			"shop:new":    false,
		}, false},
		{"other processes do not count", "shop:web", map[string]bool{"shop:web": true}, true},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			if got := knowsProcesses(view, "n1", newNameSet([]string{tt.scope}), tt.isUp); got != tt.want {
				t.Errorf("got %t, want %t", got, tt.want)
			}
		})
	}
}

func TestRollbackSkipsProcessesOfLostNodes(t *testing.T) {
	view := shopView(process.Stopped, process.Stopped)
	view.Instances = []*cluster.InstanceView{
		{Identity: cluster.Identity{Identifier: "n1"}, State: cluster.InstanceStopped},
		{Identity: cluster.Identity{Identifier: "n2"}, State: cluster.InstanceRunning},
	}
	web := view.Applications[0].Processes[0]
	web.Infos = append(web.Infos, cluster.ProcessAt{Identifier: "n2", Info: &cluster.ProcessInfo{}})
	got, want := namesToRestore(view, nameSet{"shop:*": true}, nil), []string{"shop:web"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestDescribeUntested(t *testing.T) {
	view := shopView(process.Running, process.Stopped)
	view.Instances = []*cluster.InstanceView{{Identity: cluster.Identity{Identifier: "10.0.0.1:9001", Nick: "n1"}}}
	view.Applications[0].Processes[0].Running = []string{"10.0.0.1:9001"}
	tests := []struct {
		name           string
		nodes, leftOut []string
		wantWarning    bool
	}{
		{"the node takes part", []string{"n1", "n2"}, nil, false},
		{"the node was left out from the start", []string{"n2"}, nil, true},
		{"the node was left out during the roll-out", []string{"n1", "n2"}, []string{"n1"}, true},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			r := &rollout.Rollout{Request: rollout.Request{Nodes: tt.nodes, Scope: []string{"shop:*"}}, LeftOut: tt.leftOut}
			got := strings.Join(describeUntested(view, r), "\n")
			if strings.Contains(got, "shop:web runs on n1") != tt.wantWarning {
				t.Errorf("got %q; want a warning about shop:web: %t", got, tt.wantWarning)
			}
		})
	}
}
