package drain

import (
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/topology"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// worldWithApplication is a scriptedCluster that has one application.
type worldWithApplication struct {
	*scriptedCluster
	application *cluster.ApplicationView
}

func (w worldWithApplication) View() *cluster.View {
	v := w.scriptedCluster.View()
	v.Applications = []*cluster.ApplicationView{w.application}
	return v
}

func TestDrainOmitsFinishedStep(t *testing.T) {
	exited := func(name string, isStep, isExpected bool) *cluster.ProcessView {
		return &cluster.ProcessView{
			Namespec: process.Namespec{Group: "shop", Process: name},
			Rules:    rules.Program{WaitExit: isStep},
			State:    process.Exited,
			Shown:    process.Exited,
			Expected: isExpected,
		}
	}
	app := &cluster.ApplicationView{Name: "shop", Processes: []*cluster.ProcessView{
		exited("failed", true, false),
		exited("finished", true, true),
		exited("service", false, true),
	}}
	d := &drainer{deps: Deps{Cluster: worldWithApplication{scriptedCluster: &scriptedCluster{}, application: app}}}
	target := topology.Target{Identifier: "h2:1", Name: "n2"}
	got := d.locateMoved(t.Context(), target, []string{"shop:failed", "shop:finished", "shop:service"})
	want := []ops.ProcessChange{
		{Name: "shop:failed", Reason: "it is EXITED"},
		{Name: "shop:service", Reason: "it is EXITED"},
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
