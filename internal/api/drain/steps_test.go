package drain

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"

	"github.com/supvisors/supvisors/internal/api/topology"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// repeatingWorld is a removalWorld in which every drain repeats the step shop:migrate.
type repeatingWorld struct {
	*removalWorld
	state cluster.InstanceState // state is that of n2.
}

var migrate = process.Namespec{Group: "shop", Process: "migrate"}

func (w repeatingWorld) View() *cluster.View {
	v := w.scriptedCluster.View()
	v.Instances[1].State = w.state
	step := &cluster.ProcessView{
		Namespec: migrate,
		Rules:    rules.Program{WaitExit: true},
		State:    process.Exited,
		Shown:    process.Exited,
		Expected: true,
	}
	v.Applications = []*cluster.ApplicationView{{Name: "shop", Processes: []*cluster.ProcessView{step}}}
	return v
}

func (repeatingWorld) Ask(context.Context, cluster.Request) (any, error) {
	return []cluster.Move{{Namespec: migrate, To: "h1:1"}}, nil
}

func TestRemovalOfLostNodeIsNotRefused(t *testing.T) {
	silence := errors.New("it does not respond")
	for name, c := range map[string]struct {
		state       cluster.InstanceState
		response    error
		down        cluster.DownKind
		wantRefusal bool
	}{
		"running":   {state: cluster.InstanceRunning, wantRefusal: true},
		"slow":      {state: cluster.InstanceRunning, response: silence, wantRefusal: true},
		"just died": {state: cluster.InstanceRunning, response: silence, down: cluster.WasLost},
		"lost":      {state: cluster.InstanceStopped},
	} {
		world := &scriptedCluster{respond: func() (any, error) { return nil, c.response }}
		w := repeatingWorld{removalWorld: &removalWorld{scriptedCluster: world, down: c.down}, state: c.state}
		d := &drainer{deps: Deps{Cluster: w, Membership: w}}
		synctest.Test(t, func(t *testing.T) {
			err := d.checkRemovals(t.Context(), []topology.Target{{Identifier: "h2:1", Name: "n2"}})
			if (err != nil) != c.wantRefusal {
				t.Errorf("%s: got %v, want a refusal: %v", name, err, c.wantRefusal)
			}
		})
	}
}
