package run

import (
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
)

func TestChooseNodePrefersCurrentVersion(t *testing.T) {
	for _, tt := range []struct {
		outdated []string
		want     string
	}{
		{want: "n1"},
		{outdated: []string{"n1"}, want: "n2"},
		{outdated: []string{"n1", "n2"}, want: "n3"},
		{outdated: []string{"n1", "n2", "n3"}, want: "n1"},
	} {
		web := &cluster.ProgramView{Name: process.ParseNamespec("shop:web")}
		view := &cluster.View{Programs: []*cluster.ProgramView{web}}
		for _, nick := range []string{"n1", "n2", "n3"} {
			view.Instances = append(view.Instances, &cluster.InstanceView{
				Identity: cluster.Identity{Identifier: nick, Nick: nick},
				State:    cluster.InstanceRunning,
			})
			web.Offers = append(web.Offers, cluster.Offer{
				Identifier:        nick,
				ReplicatedProgram: &process.ReplicatedProgram{IsOutdated: slices.Contains(tt.outdated, nick)},
			})
		}
		view.Self = view.Instances[0]
		node, err := chooseNode(view, caller.Caller{}, &stream{app: "shop"})
		if err != nil || node.Nick != tt.want {
			t.Errorf("with %v outdated: got %v, %v; want %s", tt.outdated, node, err, tt.want)
		}
	}
}
