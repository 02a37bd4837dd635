package ingress

import (
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/supervisor/supervisortest"
)

func TestRouterIgnoresViewsOnlyWithoutDomains(t *testing.T) {
	unused, onPeer, withCertificate := threeNodes().View, threeNodes().View, threeNodes().View
	unused.Programs, withCertificate.Programs = nil, nil
	withCertificate.Settings = settings.NewSet([]settings.Record{{Key: slotKey("old"), Secret: "PEM", Clock: 1}})
	scheduler := &fixedScheduler{}
	deps := &Deps{Scheduler: scheduler, Supervisor: supervisortest.New(t, "", nil).Supervisor}
	r := newRouter(deps, &syncCounter{}, false)
	r.rollouts = noRollouts{}
	for _, step := range []struct {
		name      string
		view      *cluster.View
		isIgnored bool
	}{
		{name: "the first view", view: unused},
		{name: "the second view", view: unused, isIgnored: true},
		{name: "the first domain of a peer", view: onPeer},
		{name: "the removal of that domain", view: unused},
		{name: "the view after the removal", view: unused, isIgnored: true},
		{name: "a certificate that must expire", view: withCertificate},
	} {
		scheduler.view = step.view
		if got := r.canIgnore(step.view); got != step.isIgnored {
			t.Errorf("%s is ignored: %v, want %v", step.name, got, step.isIgnored)
		}
		r.update()
	}
}
