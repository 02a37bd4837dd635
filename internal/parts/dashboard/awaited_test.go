package dashboard

import (
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/rules"
)

func TestAwaitedNodes(t *testing.T) {
	v := &cluster.View{}
	var all []cluster.Identity
	for _, name := range []string{"self", "core", "listed", "left", "discovered"} {
		id := cluster.Identity{Identifier: name, Nick: name}
		all = append(all, id)
		v.Instances = append(v.Instances, &cluster.InstanceView{Identity: id})
	}
	v.Self = v.Instances[0]
	for _, tt := range []struct {
		state  cluster.State
		option rules.SyncOption
		want   string
	}{
		{state: cluster.Synchronization, option: rules.SyncCore, want: "core"},
		{state: cluster.Synchronization, option: rules.SyncStrict, want: "core listed"},
		{state: cluster.Synchronization, option: rules.SyncList, want: "core listed discovered"},
		{state: cluster.Operation, option: rules.SyncList, want: ""},
	} {
		v.Self.Modes = cluster.Modes{State: tt.state, Left: []string{"left"}}
		cfg := cluster.Config{Instances: all[:4], Core: []string{"core"}}
		cfg.Sync[tt.option] = true
		if got := strings.Join(awaitedNodes(v, &cfg), " "); got != tt.want {
			t.Errorf("%v with %v: got %q, want %q", tt.state, tt.option, got, tt.want)
		}
	}
}
