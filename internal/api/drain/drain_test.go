package drain

import (
	"context"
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

// placingWorld is a worldWithApplication that predicts a start on the given node, or on no node if that is "".
type placingWorld struct {
	worldWithApplication
	node string
}

func (w placingWorld) Ask(_ context.Context, r cluster.Request) (any, error) {
	name := process.ParseNamespec(r.(cluster.WhatIf).Processes[0])
	return []cluster.PredictedStart{{Namespec: name, Node: w.node}}, nil
}

func TestDrainWithoutWaitingPredictsBegunMove(t *testing.T) {
	for _, test := range []struct {
		name      string
		state     process.State
		predicted string
		want      ops.ProcessChange
	}{
		{"between the stop and the start", process.Stopped, "h1:1", ops.ProcessChange{Name: "shop:web", Node: "n1"}},
		{"without another node", process.Stopped, "", ops.ProcessChange{Name: "shop:web", Reason: "it is STOPPED"}},
		{"after a failed start", process.Fatal, "h1:1", ops.ProcessChange{Name: "shop:web", Reason: "it is FATAL"}},
	} {
		t.Run(test.name, func(t *testing.T) {
			web := &cluster.ProcessView{Namespec: process.ParseNamespec("shop:web"), State: test.state, Shown: test.state}
			app := &cluster.ApplicationView{Name: "shop", Processes: []*cluster.ProcessView{web}}
			world := worldWithApplication{scriptedCluster: &scriptedCluster{}, application: app}
			d := &drainer{deps: Deps{Cluster: placingWorld{worldWithApplication: world, node: test.predicted}}}
			target := topology.Target{Identifier: "h2:1", Name: "n2"}
			got := d.predictDrain(t.Context(), target, begunDrain{names: []string{"shop:web"}}).Processes
			if !slices.Equal(got, []ops.ProcessChange{test.want}) {
				t.Errorf("predictDrain reports %+v, want %+v", got, test.want)
			}
		})
	}
}
