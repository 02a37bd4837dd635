package cluster

import (
	"strings"
	"testing"

	"github.com/supvisors/supvisors/rules"
)

func TestAwaitedNodes(t *testing.T) {
	v := &View{}
	var all []Identity
	for _, name := range []string{"self", "core", "listed", "left", "discovered"} {
		id := Identity{Identifier: name, Nick: name}
		all = append(all, id)
		v.Instances = append(v.Instances, &InstanceView{Identity: id})
	}
	v.Self = v.Instances[0]
	for _, tt := range []struct {
		state  State
		option rules.SyncOption
		want   string
	}{
		{state: Synchronization, option: rules.SyncCore, want: "core"},
		{state: Synchronization, option: rules.SyncStrict, want: "core listed"},
		{state: Synchronization, option: rules.SyncList, want: "core listed discovered"},
		{state: Operation, option: rules.SyncList, want: ""},
	} {
		v.Self.Modes = Modes{State: tt.state, Left: []string{"left"}}
		cfg := Config{Instances: all[:4], Core: []string{"core"}}
		cfg.Sync[tt.option] = true
		if got := strings.Join(v.AwaitedNodes(&cfg), " "); got != tt.want {
			t.Errorf("%v with %v: got %q, want %q", tt.state, tt.option, got, tt.want)
		}
	}
}
