package ingress

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/apps/ingress/acme"
	"github.com/supvisors/supvisors/internal/apps/ingress/route"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
)

// certificates passes the cluster's certificates to the local ingress, and runs the node's acme.Orderer.
type certificates struct {
	store   *certificateStore
	orderer *acme.Orderer
	interim interimKeeper
	options atomic.Pointer[config.Ingress]
	// expiry renews the table when a certificate in it expires, because another may take its place.
	expiry *time.Timer
}

// openCertificates must follow openRouter.
func (p *Part) openCertificates() {
	deps := p.deps
	store := &certificateStore{deps: deps, router: p.router, own: map[settings.Record]*acme.Certificate{}}
	c := &certificates{store: store, interim: interimKeeper{store: store, stale: make(chan struct{}, 1)}}
	// Orders are rare, so their connections do not stay.
	transport := &http.Transport{Proxy: http.ProxyFromEnvironment, IdleConnTimeout: 10 * time.Second}
	c.orderer = acme.NewOrderer(c.store, transport, deps.Log.Logger)
	c.expiry = time.AfterFunc(time.Hour, p.router.refresh)
	c.expiry.Stop()
	c.options.Store(&deps.Supervisor.Loaded().Ingress)
	deps.OnReread(func(cfg *config.Config) {
		c.options.Store(&cfg.Ingress)
		p.router.refresh()
	})
	p.router.describeHTTPS = c.describeHTTPS
	p.router.additions = append(p.router.additions, c.addToTable)
	p.router.updated = func() {
		c.orderer.Refresh() // A roll-out may have ended.
		c.interim.refresh()
	}
	p.certificates = c
	deps.AddProblems(p.Certificates().problems)
}

// run orders certificates until ctx is done.
func (c *certificates) run(ctx context.Context) {
	defer c.expiry.Stop()
	var work sync.WaitGroup
	defer work.Wait()
	work.Go(func() { c.orderer.Run(ctx) })
	work.Go(func() { c.interim.run(ctx) })
	c.followEarlyViews(ctx)
}

// followEarlyViews refreshes the orderer for each new cluster view until the router takes over. From then on, the
// router's updates refresh the orderer.
func (c *certificates) followEarlyViews(ctx context.Context) {
	watch := c.store.deps.Scheduler.Watch(1)
	defer watch.Close()
	for {
		select {
		case <-watch.C:
			c.orderer.Refresh()
		case <-c.store.router.inCharge:
			return
		case <-ctx.Done():
			return
		}
	}
}

// describeHTTPS returns what this node serves over HTTPS with a table.
func (c *certificates) describeHTTPS(table *route.Table) cluster.HTTPSReport {
	options := c.options.Load()
	if options.HTTPS == "" {
		return cluster.HTTPSReport{}
	}
	names := map[string]process.Namespec{}
	for _, p := range table.Programs {
		for _, e := range p.AllEntries() {
			if _, isListed := names[e.Name]; !isListed && !e.IsPlain {
				names[e.Name] = process.Namespec{Group: p.App, Process: p.Name}
			}
		}
	}
	if len(names) == 0 {
		return cluster.HTTPSReport{}
	}
	return cluster.HTTPSReport{ACME: options.ACME, Names: names}
}

// addToTable adds the challenges, and the certificates of the names that the table serves. The ingress gets no other key.
// It also keeps entries on plain HTTP, and holds redirects back, where a name has no certificate yet.
func (c *certificates) addToTable(table *route.Table) {
	local := c.describeHTTPS(table)
	state := c.store.read()
	state.LocalAuthority = local.ACME // The view may lag behind the table.
	table.Challenges = state.Records.Challenges()
	ownOf := func(app string) *acme.Certificate { return c.store.ownCertificate(state.source.Settings, app) }
	table.HeldRedirects = state.findHeldRedirects(table, local, ownOf)
	now := time.Now()
	index := map[*acme.Certificate]int{}
	var lifetimes []time.Duration
	entries, plainPaths := entriesByName(table.Programs), map[string][]string{}
	for _, name := range slices.Sorted(maps.Keys(local.Names)) {
		need := acme.Need{Name: name, Own: ownOf(local.Names[name].Group)}
		if paths := state.findPlainPaths(need, entries[name]); paths != nil {
			plainPaths[name] = paths
		}
		chosen := state.Choose(need, now)
		if chosen == nil {
			continue
		}
		if i, isListed := index[chosen]; isListed {
			table.Certificates[i].Names = append(table.Certificates[i].Names, name)
			continue
		}
		index[chosen] = len(table.Certificates)
		table.Certificates = append(table.Certificates, route.Certificate{Names: []string{name}, PEM: chosen.PEM.Reveal()})
		if left := chosen.Leaf.NotAfter.Sub(now); left > 0 {
			lifetimes = append(lifetimes, left)
		}
	}
	if len(plainPaths) > 0 {
		keepPlain(table, plainPaths)
	}
	if lifetimes != nil {
		c.expiry.Reset(slices.Min(lifetimes))
	}
}
