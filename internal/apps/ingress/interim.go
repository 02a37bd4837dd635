package ingress

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/apps/ingress/acme"
	"github.com/supvisors/supvisors/internal/apps/ingress/route"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/internal/process/domain"
)

const (
	// interimTurn staggers the writes of the nodes, which normally all want to store the same change. Before it writes,
	// a node waits this long for each peer with a smaller nick.
	interimTurn = 50 * time.Millisecond
	// interimRetry is the pause after the cluster has refused a change, for example because it has not formed yet.
	interimRetry = 2 * time.Second
)

// interimKeeper maintains the records that say how a name is served until it has a certificate. Every node runs an
// interimKeeper, because only the nodes of an app know all the app's entries.
type interimKeeper struct {
	store *certificateStore
	stale chan struct{}
}

// refresh makes the keeper compare the records with the apps again. It never blocks.
func (k interimKeeper) refresh() {
	wakeup.Send(k.stale)
}

func (k interimKeeper) run(ctx context.Context) {
	for {
		select {
		case <-k.stale:
		case <-ctx.Done():
			return
		}
		if err := k.update(ctx); err != nil {
			k.store.deps.Log.Debug("the schemes of domains are not saved yet", "error", err)
			wakeup.Sleep(ctx, interimRetry)
			k.refresh()
		}
	}
}

func (k interimKeeper) update(ctx context.Context) error {
	state := k.store.read()
	if len(k.findChanges(state)) == 0 {
		return nil
	}
	earlier := slices.DeleteFunc(state.Peers, func(nick string) bool { return nick > state.Self })
	wakeup.Sleep(ctx, time.Duration(len(earlier))*interimTurn)
	changes := k.findChanges(k.store.read())
	if len(changes) == 0 {
		return nil
	}
	return k.store.Store(ctx, changes)
}

func (k interimKeeper) findChanges(state certificateState) acme.Slots {
	var sites []acme.Site
	for i := range state.source.rollouts {
		sites = append(sites, k.findSites(state, &state.source.rollouts[i])...)
	}
	return state.InterimChanges(sites, time.Now())
}

// findSites returns the domain names of an app. It returns nil while a roll-out of the app is in progress, or if this
// node does not have the app's current version.
func (k interimKeeper) findSites(state certificateState, r *rollout.Rollout) []acme.Site {
	if !r.Phase.Ended() || len(r.CompleteClaims()) == 0 {
		return nil
	}
	app, isInstalled := k.store.deps.Supervisor.Loaded().App(r.Subject.Name())
	if !isInstalled || app.Version != r.Complete().Number {
		return nil
	}
	own := k.store.ownCertificate(state.source.Settings, r.Subject.Name())
	options := k.store.deps.Supervisor.Loaded().Ingress
	hasOnlyHTTP := options.HTTP != "" && options.HTTPS == ""
	sites := map[string]acme.Site{}
	for _, e := range app.Domains() {
		if state.Claims[e.Name].App != r.Subject.Name() {
			continue
		}
		if _, isListed := sites[e.Name]; !isListed {
			sites[e.Name] = acme.Site{Name: e.Name, Own: own, Paths: map[string]bool{}}
		}
		// With https=none, every entry is served over plain HTTP. If the node later gets an HTTPS port, these entries
		// must stay on plain HTTP until their name has a certificate.
		sites[e.Name].Paths[e.Path] = e.IsPlain || hasOnlyHTTP && !state.source.knowsHTTPS(e.Name)
	}
	return slices.Collect(maps.Values(sites))
}

// knowsHTTPS reports whether any node, even one that is down, has reported that it serves a name over HTTPS.
func (c clusterState) knowsHTTPS(name string) bool {
	return slices.ContainsFunc(c.Instances, func(node *cluster.InstanceView) bool {
		return node.Ingress != nil && node.Ingress.HTTPS.Serves(name)
	})
}

// findPlainPaths takes all entries of a name, and returns the paths of those that ask for HTTPS but stay plain.
func (s certificateState) findPlainPaths(n acme.Need, entries []domain.Entry) (plain []string) {
	var paths []string
	for _, e := range entries {
		paths = append(paths, e.Path)
	}
	candidates := s.PlainPaths(n, paths, time.Now())
	for _, e := range entries {
		if !e.IsPlain && slices.Contains(candidates, e.Path) && !slices.Contains(plain, e.Path) {
			plain = append(plain, e.Path)
		}
	}
	return plain
}

// keepPlain switches entries of a table to plain HTTP. plainPaths lists the paths of these entries by domain name.
func keepPlain(table *route.Table, plainPaths map[string][]string) {
	convert := func(entries []domain.Entry) []domain.Entry {
		entries = slices.Clone(entries)
		for i, e := range entries {
			entries[i].IsPlain = e.IsPlain || slices.Contains(plainPaths[e.Name], e.Path)
		}
		return entries
	}
	for i := range table.Programs {
		p := &table.Programs[i]
		p.Entries = convert(p.Entries)
		for j := range p.Replicas {
			p.Replicas[j].Entries = convert(p.Replicas[j].Entries)
		}
	}
}
