package dashboard

import (
	"context"
	"crypto/rand"
	"log/slog"
	"net/http"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state/history/usage"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/stats"
	"github.com/supvisors/supvisors/rules"
)

const (
	// viewQueue is the number of cluster Views that may be queued for Run.
	viewQueue = 1024
	// batchDelay is how long changes are collected before they are published as a single event.
	batchDelay = 40 * time.Millisecond
	// longSequence is the number of steps above which the updates of a sequence are batched as well.
	longSequence = 50
)

// Table dispatches RPC calls by method name. It is implemented by *rpc.Table.
type Table interface {
	Call(ctx context.Context, name string, params []any) (any, error)
}

// Config holds the dependencies and settings of a Dashboard.
type Config struct {
	Table      Table
	Supervisor *supervisor.Supervisor
	Node       *node.Node       // nil for a standalone supervisor
	Options    cluster.Config   // the configuration of Node
	Statistics *stats.Collector // nil if Node is nil
	Period     time.Duration    // sampling period of the displayed statistics
	Usage      *usage.Recorder  // resource usage history; nil if recording is off
	// Irix shows the CPU load of a process in percent of one core rather than of all cores (stats_irix_mode).
	Irix  bool
	Rules func() *rules.Set
	// Replicas returns the View of the scheduler, which also has the replicated programs of a standalone supervisor. It
	// may be nil.
	Replicas func() *cluster.View
	// WatchReplicas subscribes to the Views of Replicas. It is nil in a cluster, where Node delivers the same Views.
	WatchReplicas func(size int) *node.Watch
	// RulesRead returns the rules files and the problems found in them. It may be nil.
	RulesRead func() (files []string, problems []rules.Problem)
	Logs      api.LogAccess
	MainLog   func() (path string, err error)
	Version   string
	Versions  api.AppVersions
	Rollouts  Rollouts      // if nil, no roll-outs are shown
	Problems  doctor.Lister // if nil, the problems are shown as unknown
	Theme     Theme
	Log       *slog.Logger
}

// Theme is the custom name, icon and style sheets of the pages. Icon and Styles are URL paths, relative to the root of
// the site.
type Theme struct {
	Name   string
	Icon   string
	Styles []string
}

// Dashboard tracks the state of the cluster and serves the web pages and their API. It is safe for concurrent
// use.
type Dashboard struct {
	topology
	cfg           Config
	fixed         Cluster // the fields of Cluster that never change
	routes        func() *http.ServeMux
	ensureStarted func()        // called before each request; initializes standalone mode once
	ready         chan struct{} // closed when the first View is available
	queue         changeQueue   // used only for a standalone supervisor
	searches      chan struct{} // semaphore that limits concurrent log searches

	// mu guards past, view, published, noMajority, found, problems, health, counts and pendingSequences. The fields
	// stream, jobs and stats have their own locks.
	mu        sync.Mutex
	past      *history
	view      *cluster.View // the latest View that was applied
	published *cluster.View // the View that stream clients last received
	notes     noteCache
	stream    *stream
	jobs      *jobs
	stats     *gauges

	noMajority       string
	found            doctor.List // the source of problems
	problems         ProblemList
	health           HealthByApp
	counts           CountByProgram
	pendingSequences []*Sequence // long sequences that the next flush publishes

	// showTimeout limits how long a job waits for its effect to appear in the View, which can lag behind the
	// RPC response.
	showTimeout time.Duration
}

// New returns the dashboard of a node. Its state is updated only while Run is running. A cluster member tracks
// changes from the start, because the steps of start and stop sequences are stored nowhere else. A standalone
// supervisor starts tracking with the first request.
func New(cfg Config) *Dashboard {
	if cfg.Node == nil {
		return newDashboard(cfg, nil)
	}
	return newDashboard(cfg, cfg.Node.View())
}

// newDashboard returns a dashboard whose initial View is first. For a standalone supervisor, first is nil.
func newDashboard(cfg Config, first *cluster.View) *Dashboard {
	d := &Dashboard{
		cfg:         cfg,
		queue:       changeQueue{wake: make(chan struct{}, 1), lastExits: map[process.Namespec]process.Info{}},
		past:        newHistory(cfg.Options.Core),
		stats:       newGauges(cfg.Irix),
		stream:      newStream(rand.Text()[:8]),
		ready:       make(chan struct{}),
		problems:    newProblemList(doctor.List{}),
		health:      HealthByApp{},
		counts:      CountByProgram{},
		showTimeout: 2 * time.Second,
		searches:    make(chan struct{}, maxSearches),
	}
	d.topology = newTopology(d)
	d.fixed = Cluster{Name: cfg.Theme.Name, Icon: cfg.Theme.Icon, Version: cfg.Version, Clustered: first != nil}
	d.jobs, d.routes = newJobs(d), sync.OnceValue(d.newRoutes)
	if first == nil {
		launched := now()
		d.ensureStarted = sync.OnceFunc(func() { d.initStandalone(launched) })
		return d
	}
	d.fixed.Starting, d.fixed.Conciliation = cfg.Options.Starting.String(), cfg.Options.Conciliation.String()
	d.fixed.Failure = cfg.Options.Failure.String()
	d.view, d.published, d.ensureStarted = first, first, func() {}
	d.past.update(first, now())
	close(d.ready)
	return d
}

// now returns the current time in the format of the API: seconds since the Unix epoch.
func now() float64 { return float64(time.Now().UnixMicro()) / 1e6 }

// Run applies cluster changes and publishes them to the clients until ctx is done.
func (d *Dashboard) Run(ctx context.Context) {
	defer d.jobs.wait()
	defer d.stream.close()
	d.jobs.open(ctx)
	select {
	case <-d.ready:
	case <-ctx.Done():
		return
	}
	views, stop := d.watchViews(viewQueue)
	defer stop()
	replicasChanged, stopReplicas := d.watchReplicas()
	defer stopReplicas()
	flush := time.NewTimer(0)
	defer flush.Stop()
	pending := true
	// While no page is open, the changes of a standalone supervisor are batched until due fires.
	var due <-chan time.Time
	for {
		select {
		case v := <-views:
			d.applyView(v)
		case <-d.queue.wake:
			if d.stream.hasListeners() {
				d.applyQueuedChanges()
			} else if due == nil && d.cfg.Supervisor.State() == supervisor.Running {
				// During shutdown the changes are skipped, because no page will be opened again.
				due = time.After(batchDelay)
			}
		case <-due:
			due = nil
			d.applyQueuedChanges()
		case <-d.stats.changed:
		case <-replicasChanged:
		case <-flush.C:
			pending = false
			d.flush()
			continue
		case <-ctx.Done():
			return
		}
		if !pending && d.stream.hasListeners() {
			pending = true
			flush.Reset(batchDelay)
		}
	}
}

// applyView makes v the current View and records its changes in the history.
func (d *Dashboard) applyView(v *cluster.View) {
	d.mu.Lock()
	defer d.mu.Unlock()
	news := d.past.update(v, now())
	d.markRemoteProcesses(d.view, v)
	d.view = v
	d.publish(news)
	if !d.stream.hasListeners() {
		d.publishChange() // no client listens; this only releases the old View
	}
}

// publish sends new timeline events and changed sequences to the clients. The caller holds d.mu.
func (d *Dashboard) publish(n additions) {
	for _, m := range n.moments {
		d.stream.publish("moment", m)
	}
	for _, s := range n.sequences {
		if !d.stream.hasListeners() {
			d.stream.invalidate()
		} else if len(s.Steps) <= longSequence {
			d.stream.publish("sequence", s.ordered())
		} else if !slices.Contains(d.pendingSequences, s) {
			d.pendingSequences = append(d.pendingSequences, s)
		}
	}
}

// addEvent adds an event to the timeline that cannot be derived from the Views.
func (d *Dashboard) addEvent(m Moment) {
	d.mu.Lock()
	defer d.mu.Unlock()
	m.Time = now()
	var n additions
	d.past.addEvent(&n, m)
	d.publish(n)
}

// publishMajority sends all clients the reason why the cluster has no majority. An empty reason clears the
// warning.
func (d *Dashboard) publishMajority(reason string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.publishChange()
	d.noMajority = reason
	d.stream.publish("change", Change{Now: now(), Cluster: d.cluster(d.view)})
}

// cluster returns the cluster-wide state. The caller holds d.mu.
func (d *Dashboard) cluster(v *cluster.View) *Cluster {
	c := renderer{view: v, past: d.past}.cluster(d.fixed)
	c.State = d.state(c.State)
	c.NoMajority = d.noMajority
	c.Awaited = v.AwaitedNodes(&d.cfg.Options)
	if d.cfg.RulesRead != nil {
		files, problems := d.cfg.RulesRead()
		c.HasRules = len(files) > 0 || len(problems) > 0
	}
	return c
}

// flush sends the clients all pending changes and statistics samples.
func (d *Dashboard) flush() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.publishChange()
	d.publishHealth()
	for _, s := range d.pendingSequences {
		d.stream.publish("sequence", s.ordered())
	}
	d.pendingSequences = nil
	d.stream.sendSamples(d.stats.take())
}

// publishChange sends the clients the difference between the published and the current View. If a node was
// removed from the cluster, the clients must resynchronize instead. The caller holds d.mu.
func (d *Dashboard) publishChange() {
	before := d.published
	d.published = d.view
	if before == d.view {
		return
	}
	forgotten := func(n *cluster.InstanceView) bool { return d.view.Instance(n.Identifier) == nil }
	if !d.stream.hasListeners() || slices.ContainsFunc(before.Instances, forgotten) {
		d.stream.invalidate()
	} else if change, changed := d.diffViews(before, d.view); changed {
		d.stream.publish("change", change)
	}
}

func (d *Dashboard) diffViews(before, v *cluster.View) (c Change, changed bool) {
	notesBefore := d.notes.get(before)
	s := renderer{view: v, past: d.past, notes: d.notes.get(v)}
	c.Now = now()
	isNewStandaloneView := !d.fixed.Clustered && before != v
	if is := d.cluster(v); !reflect.DeepEqual(d.cluster(before), is) || isNewStandaloneView {
		c.Cluster = is
	}
	known := before.Applications
	for _, n := range v.Instances {
		was := before.Instance(n.Identifier)
		if was != n || !slices.Equal(doctor.AwaitedByDrain(before, n), doctor.AwaitedByDrain(v, n)) {
			c.Nodes = append(c.Nodes, s.node(n))
		}
		if was != nil && was.Nick != n.Nick {
			// Texts about processes contain node nicks, so all applications must be sent again.
			known = nil
		}
	}
	d.setVersions(c.Nodes)
	for was, is := range cluster.DiffSorted(before.Applications, v.Applications, byName) {
		if is == nil {
			c.Gone = append(c.Gone, was.Name)
		}
	}
	// A verdict also depends on other applications and on the nodes, so it may change in an unchanged application.
	isChanged := s.notes.findChangedApplications(notesBefore)
	for _, is := range cluster.DiffSorted(known, v.Applications, byName) {
		if is != nil {
			isChanged[is.Name] = true
		}
	}
	for _, app := range v.Applications {
		if isChanged[app.Name] {
			c.Applications = append(c.Applications, s.application(app))
		}
	}
	return c, c.Cluster != nil || len(c.Nodes)+len(c.Applications)+len(c.Gone) > 0
}

// state returns clustered in a cluster, and the supervisor's state in standalone mode.
func (d *Dashboard) state(clustered string) string {
	if d.fixed.Clustered {
		return clustered
	}
	return d.cfg.Supervisor.State().String()
}

// snapshot returns the complete state. The caller holds d.mu, and has published the pending changes.
func (d *Dashboard) snapshot() *Snapshot {
	s := renderer{view: d.view, past: d.past, notes: d.notes.get(d.view)}
	all := &Snapshot{
		Now:          now(),
		Cluster:      *d.cluster(d.view),
		Nodes:        make([]Node, len(d.view.Instances)),
		Applications: make([]Application, len(d.view.Applications)),
		Jobs:         d.jobs.list(),
		Moments:      d.past.latest(snapshotMoments),
		Problems:     d.problems,
		Health:       d.health,
		Counts:       d.counts,
	}
	for i, n := range d.view.Instances {
		all.Nodes[i] = s.node(n)
	}
	d.setVersions(all.Nodes)
	for i, app := range d.view.Applications {
		all.Applications[i] = s.application(app)
	}
	return all
}

// Snapshot returns the complete state that the pages display.
func (d *Dashboard) Snapshot() *Snapshot {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.publishChange()
	d.publishProblems()
	return d.snapshot()
}

// current returns the latest View that the dashboard has applied.
func (d *Dashboard) current() *cluster.View {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.view
}

// identifier resolves a node's identifier or nick to its identifier. The empty name means the local node.
func (d *Dashboard) identifier(name string) (string, bool) {
	v := d.current()
	if name == "" {
		return v.Self.Identifier, true
	}
	if v.Instance(name) != nil {
		return name, true
	}
	if nodes := v.InstancesWithNick(name); len(nodes) > 0 {
		return nodes[0].Identifier, true
	}
	return "", false
}

// nick returns the display name of a node, or "" for an empty identifier.
func (d *Dashboard) nick(identifier string) string {
	return renderer{view: d.current()}.nick(identifier)
}

// ServeHTTP serves all paths below /ui/.
//
// Cross-site requests cannot change anything: every modifying route accepts only JSON, which browsers send
// cross-site only after a CORS preflight, and the dashboard never approves a preflight. This protection also
// works if a proxy rewrites the Host header.
func (d *Dashboard) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	for name, value := range securityHeaders {
		w.Header().Set(name, value)
	}
	if site := r.Header.Get("Sec-Fetch-Site"); r.Method == http.MethodPost &&
		(site == "cross-site" || site == "same-site") {
		writeError(w, http.StatusForbidden, "requests from pages of another site are not allowed")
		return
	}
	d.ensureStarted()
	d.routes().ServeHTTP(w, r)
}
