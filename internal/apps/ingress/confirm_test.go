package ingress

import (
	"context"
	"testing"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/apps/ingress/route"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/supervisor/supervisortest"
)

func TestMain(m *testing.M) { supervisortest.Main(m, nil) }

// fixedScheduler provides the view that a test has set.
type fixedScheduler struct {
	clusternode.Scheduler
	view *cluster.View
}

func (s *fixedScheduler) View() *cluster.View              { return s.view }
func (s *fixedScheduler) SetIngress(cluster.IngressReport) {}

type noRollouts struct{}

func (noRollouts) LastRollouts() []rollout.Rollout          { return nil }
func (noRollouts) Watch(context.Context, func(ops.Rollout)) {}

// syncCounter is an ingress that counts how often it is awaited.
type syncCounter struct {
	tableReceiver
	syncs int
}

func (*syncCounter) SetTable(*route.Table) {}

func (c *syncCounter) Sync(context.Context) error {
	c.syncs++
	return nil
}

func TestCommandWaitsForStateThatHasReturned(t *testing.T) {
	stopped, running := shopCluster(rollout.Done, 1).View, shopCluster(rollout.Done, 1, 1).View
	stopped.Instances, running.Instances = stopped.Instances[:1], running.Instances[:1] // There is no peer to ask.
	scheduler, ingress := &fixedScheduler{view: stopped}, &syncCounter{}
	deps := &Deps{Scheduler: scheduler, Supervisor: supervisortest.New(t, "", nil).Supervisor}
	c := &confirmer{deps: deps, router: newRouter(deps, ingress, false)}
	c.router.rollouts = noRollouts{}
	expectWaits := func(command string, want int) {
		t.Helper()
		ingress.syncs = 0
		c.awaitAll(t.Context())
		if ingress.syncs != want {
			t.Errorf("%s has waited %d times, want %d", command, ingress.syncs, want)
		}
	}
	expectWaits("the first stop", 1)
	expectWaits("a command that changes nothing", 0)
	scheduler.view = running
	c.router.update()
	scheduler.view = stopped
	expectWaits("a stop after a start on another node", 1)
}
