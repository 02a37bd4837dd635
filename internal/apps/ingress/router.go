package ingress

import (
	"context"
	"reflect"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/apps/ingress/route"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// Rollouts provides the last roll-out of each app.
type Rollouts interface {
	// LastRollouts returns a slice that is never modified.
	LastRollouts() []rollout.Rollout
	// Watch calls changed for each change of a roll-out, until ctx is done.
	Watch(ctx context.Context, changed func(ops.Rollout))
}

// tableReceiver is the part of launch.Manager that the router uses.
type tableReceiver interface {
	SetTable(*route.Table)
	Sync(context.Context) error
	Drain(ctx context.Context, replica string) error
}

// router keeps the table of the local ingress up to date. It is the only writer of that table.
type router struct {
	deps     *Deps
	ingress  tableReceiver
	rollouts Rollouts
	index    rolloutIndex
	// describeHTTPS, unless it is nil, returns the names of a table that need certificates.
	describeHTTPS func(*route.Table) cluster.HTTPSReport
	// additions complete each table, for example with certificates. They must not block, or call sync.
	additions []func(*route.Table)
	// updated, unless it is nil, is called after each update, even without a table. It must not block.
	updated func()
	stale   chan struct{}
	// inCharge is closed once the router may replace the routes that the previous daemon has left in the ingress.
	inCharge chan struct{}

	// mu guards the following fields. Its holder never waits.
	mu        sync.Mutex
	publisher publisher
	builder   tableBuilder
	links     peerLinks
	// source and peers are the state behind table.
	source clusterState
	peers  []route.Peer
	// table is the last table that the ingress got. It is nil while the node has no domain.
	table *route.Table
	// digest belongs to the last observed state, and revision counts its changes.
	digest   string
	revision uint64
	// isIdle is true if the last update has found no domain, no certificate and no running roll-out.
	isIdle bool
}

// newRouter returns a router for an ingress. isInherited says whether that already serves the routes of another daemon.
func newRouter(deps *Deps, ingress tableReceiver, isInherited bool) *router {
	r := &router{
		deps:      deps,
		ingress:   ingress,
		stale:     make(chan struct{}, 1),
		inCharge:  make(chan struct{}),
		builder:   tableBuilder{expected: map[string]string{}},
		publisher: publisher{deps: deps, unsaved: make(chan storedKey, 1)},
	}
	if !isInherited {
		close(r.inCharge)
	}
	// The first report of the node has the key, so that the peers never refuse an inherited ingress.
	r.publisher.loadKey()
	r.publisher.publish()
	return r
}

// run applies a new table whenever one of its sources has changed, until ctx is done.
func (r *router) run(ctx context.Context) {
	var work sync.WaitGroup
	defer work.Wait()
	work.Go(func() { r.rollouts.Watch(ctx, func(ops.Rollout) { r.refresh() }) })
	work.Go(func() { r.publisher.saveNewKey(ctx) })
	if !r.isInCharge() {
		awaitCompleteView(ctx, r.deps)
		if ctx.Err() != nil {
			return
		}
		close(r.inCharge)
	}
	watch := r.deps.Scheduler.Watch(1)
	defer watch.Close()
	for {
		select {
		case v := <-watch.C:
			if r.canIgnore(v) {
				continue
			}
		case <-r.stale:
		case <-r.tableExpired():
		case <-ctx.Done():
		}
		if ctx.Err() != nil {
			return
		}
		r.update()
	}
}

// canIgnore reports whether a new view requires no update of the router or the certificates. Changes to roll-outs and
// local options call refresh directly, so ignoring a view does not lose them.
func (r *router) canIgnore(v *cluster.View) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.isIdle && !usesDomains(v)
}

// tableExpired returns a channel that delivers when the passing of time changes the table, or nil if it never does.
func (r *router) tableExpired() <-chan time.Time {
	r.mu.Lock()
	defer r.mu.Unlock()
	if end := r.builder.expiry(); !end.IsZero() {
		return time.After(max(time.Until(end), time.Second)) // During a shutdown, update may build no table.
	}
	return nil
}

func (r *router) isInCharge() bool {
	select {
	case <-r.inCharge:
		return true
	default:
		return false
	}
}

// refresh makes the router build the table again, because a source other than the view has changed. It never blocks.
func (r *router) refresh() {
	wakeup.Send(r.stale)
}

func (r *router) expectApp(app, manifestSum string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.builder.expected[app] = manifestSum
	r.refresh()
}

// sync is like refresh, but waits until the local ingress has the new table.
func (r *router) sync(ctx context.Context) error {
	select {
	case <-r.inCharge:
	case <-ctx.Done():
		return ctx.Err()
	}
	r.update()
	return r.ingress.Sync(ctx)
}

// drain takes a STOPPING replica out of the table, waits until its requests have ended or ctx is done, and closes its
// streams.
func (r *router) drain(ctx context.Context, name process.Namespec, pid int) {
	if r.isInCharge() {
		r.update()
	}
	if p, err := r.deps.Supervisor.Process(name); err == nil && p.Info.PID != pid {
		return // The child has exited, and the name may belong to its successor.
	}
	if err := r.ingress.Drain(ctx, name.String()); err != nil {
		<-ctx.Done() // The requests may still be open. After an upgrade in place, the next daemon waits for them.
	}
}

func (r *router) state() clusterState {
	active, summary := r.index.read(r.rollouts.LastRollouts())
	return clusterState{rollouts: active, summary: summary, View: r.deps.Scheduler.View()}
}

// observe returns the current state and its revision. A state that returns after another one gets a new revision,
// because an ingress may still have the routes from in between.
func (r *router) observe() (state clusterState, revision uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.observeLocked()
}

func (r *router) observeLocked() (state clusterState, revision uint64) {
	state = r.state()
	if digest := state.digest(); digest != r.digest {
		r.digest = digest
		r.revision++
	}
	return state, r.revision
}

// update builds the table, and passes it on if it has changed.
func (r *router) update() {
	r.mu.Lock()
	defer r.mu.Unlock()
	isFirst := r.source.View == nil
	state, _ := r.observeLocked()
	// Keep the last state while the daemon shuts down. The daemon loses its programs and peers at that point, but the
	// ingress still needs them after a reload.
	switch {
	case r.deps.Supervisor.State() == supervisor.Running:
		r.source = state
		if r.deps.Cluster != nil {
			r.peers = state.peers(r.deps.Cluster.HopAddress)
		}
	case r.table == nil:
		return
	}
	table := r.buildTable()
	if isFirst || !reflect.DeepEqual(table, r.table) {
		r.table = table
		r.ingress.SetTable(table)
	}
	r.isIdle = table == nil && len(state.rollouts) == 0 && !usesDomains(state.View)
	if r.updated != nil {
		r.updated()
	}
}

// buildTable returns nil if the node has no domain. The caller must hold mu.
func (r *router) buildTable() *route.Table {
	table := r.builder.build(r.source, localFacts{view: r.source.View, manager: r.deps.Supervisor})
	if len(table.Programs) > 0 {
		r.publisher.ensureKey()
	}
	hasPublished := r.publisher.https.Names != nil || r.publisher.behindCut != nil
	r.publisher.behindCut = r.source.programsBehindCut(&r.links)
	if r.describeHTTPS != nil {
		r.publisher.https = r.describeHTTPS(&table)
	}
	if len(table.Programs) > 0 || r.publisher.hasDomain() || hasPublished || r.publisher.behindCut != nil {
		r.publisher.publish()
	}
	// The ingress stays while the last replicas of a removed domain finish their requests.
	if len(table.Programs) == 0 && !r.publisher.hasDomain() {
		return nil
	}
	table.Key = r.publisher.key
	table.Peers = r.peers
	for _, add := range r.additions {
		add(&table)
	}
	return &table
}
