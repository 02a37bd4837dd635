package ingress

import (
	"context"
	"sync"

	"github.com/supvisors/supvisors/internal/apps/ingress/launch"
	"github.com/supvisors/supvisors/internal/apps/ingress/traffic"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/base"
)

// Part runs the ingress of this node. It only connects its components, each of which has a file of its own.
type Part struct {
	deps     *Deps
	router   *router
	process  *launch.Manager
	recorder traffic.Recorder
	alarm    *failureAlarm

	certificates *certificates
}

// NewPart returns a part that is ready to be opened.
func NewPart(deps Deps) *Part { return &Part{deps: &deps} }

// Open implements base.Part.
func (p *Part) Open() error {
	p.alarm = p.newFailureAlarm()
	p.openProcess()
	p.openTraffic()
	p.openRouter(recordedIngress{tableReceiver: p.process, recorder: &p.recorder}, p.process.HasInherited())
	p.openCertificates()
	p.deps.AddProblems(p.findProblems)
	return nil
}

// openRouter creates the router, and registers the hooks that make commands and stopping replicas wait for the router.
func (p *Part) openRouter(ingress tableReceiver, isInherited bool) {
	deps := p.deps
	p.router = newRouter(deps, ingress, isInherited)
	deps.OnReread(func(*config.Config) { p.router.refresh() })
	deps.AddDrain(p.router.drain)
	results := &confirmer{deps: deps, router: p.router}
	deps.AddResultWait(results.awaitAll)
	if deps.Cluster != nil {
		deps.Handle(routesPath, base.Peer, results)
	}
}

// Connect provides the roll-outs, which open after this part.
func (p *Part) Connect(rollouts Rollouts) { p.router.rollouts = rollouts }

// ExpectApp makes this node pass an app's requests to other nodes before it has installed the app, which may take long
// or fail. That lasts while the cluster uses the given manifest, because the next one may exclude this node.
func (p *Part) ExpectApp(app, manifestSum string) { p.router.expectApp(app, manifestSum) }

// Run implements base.Part.
func (p *Part) Run(ctx context.Context) {
	var work sync.WaitGroup
	defer work.Wait()
	work.Go(func() { p.router.run(ctx) })
	work.Go(func() { p.alarm.run(ctx) })
	work.Go(func() { p.certificates.run(ctx) })
}

// Close implements base.Part.
func (p *Part) Close() error {
	p.closeProcess()
	return nil
}
