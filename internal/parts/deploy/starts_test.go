package deploy

import (
	"slices"
	"testing"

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
