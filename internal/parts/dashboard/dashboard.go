package dashboard

import (
	"context"
	"crypto/rand"
	"log/slog"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/history/usage"
	"github.com/supvisors/supvisors/internal/node"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/stats"
	"github.com/supvisors/supvisors/rules"
)

const (
	// viewQueue is how many Views may wait for the follower.
	viewQueue = 1024
	// gather is how long changes are gathered before they are told: what happens at once is one change.
	gather = 40 * time.Millisecond
	// longSequence is the number of steps above which the changes of a sequence are gathered too.
	longSequence = 50
)

// Table is the method table: an *rpc.Table.
type Table interface {
	Call(ctx context.Context, name string, params []any) (any, error)
}

// Config is what the pages show and work with.
type Config struct {
	Table      Table
	Supervisor *supervisor.Supervisor
	Node       *node.Node       // nil for a Supervisor alone
	Options    cluster.Config   // of the Node
	Statistics *stats.Collector // nil without a Node
	Period     time.Duration    // of the statistics to show
	Usage      *usage.Recorder  // what the programs have used; nil when nothing is kept
	// Irix shows the load of processes in percent of one core, else it is of all cores of the host (stats_irix_mode).
	Irix  bool
	Rules func() *rules.Set
	// RulesRead tells which files the rules were read from, and what was wrong with them; nil if that is unknown.
	RulesRead func() (files []string, problems []rules.Problem)
	MainLog   func() (path string, err error)
	Version   string
	Rollouts  api.Rollouts // nil shows none
	Look      Look
	Log       *slog.Logger
}

// Look is what users have added to the pages. The paths are relative to the root of the site.
type Look struct {
	Name   string
	Icon   string
	Styles []string
}

// Dashboard follows the cluster and serves the pages.
type Dashboard struct {
	cfg      Config
	fixed    Cluster // what does not change
	routes   func() *http.ServeMux
	begin    func()        // is called before each request
	begun    chan struct{} // closed when there is a View
	heard    heard         // of a Supervisor alone
	searches chan struct{} // one for each search in a log that works

	mu     sync.Mutex
	past   *history
	view   *cluster.View // the newest one
	told   *cluster.View // as the clients of the stream know it
	stream *stream
	jobs   *jobs
	stats  *gauges

	noMajority string
	untold     []*Sequence // long ones that wait for the flush

	showTimeout time.Duration // bounds the wait until what a job has done shows: its answer may be faster than the View
}

// New returns the dashboard of a node. It shows nothing new before Run. A member of a cluster follows it from the start, because the steps of a
// sequence are kept nowhere else. A Supervisor alone begins with the first request.
func New(cfg Config) *Dashboard {
	if cfg.Node == nil {
		return newDashboard(cfg, nil)
	}
	return newDashboard(cfg, cfg.Node.View())
}

// newDashboard returns the dashboard that begins with a View of a cluster, or without one for a Supervisor alone.
func newDashboard(cfg Config, first *cluster.View) *Dashboard {
	d := &Dashboard{
		cfg:         cfg,
		heard:       heard{wake: make(chan struct{}, 1), ends: map[process.Namespec]process.Info{}},
		past:        newHistory(cfg.Options.Core),
		stats:       newGauges(cfg.Irix),
		stream:      newStream(rand.Text()[:8]),
		begun:       make(chan struct{}),
		showTimeout: 2 * time.Second,
		searches:    make(chan struct{}, maxSearches),
	}
	d.fixed = Cluster{Name: cfg.Look.Name, Icon: cfg.Look.Icon, Version: cfg.Version, Clustered: first != nil}
	d.jobs, d.routes = newJobs(d), sync.OnceValue(d.newRoutes)
	if first == nil {
		launched := now()
		d.begin = sync.OnceFunc(func() { d.beginAlone(launched) })
		return d
	}
	d.fixed.Starting, d.fixed.Conciliation = cfg.Options.Starting.String(), cfg.Options.Conciliation.String()
	d.fixed.Failure = cfg.Options.Failure.String()
	d.view, d.told, d.begin = first, first, func() {}
	d.past.take(first, now())
	close(d.begun)
	return d
}

// now is the time in the documents.
func now() float64 { return float64(time.Now().UnixMicro()) / 1e6 }

// Run follows the cluster until ctx ends.
func (d *Dashboard) Run(ctx context.Context) {
	defer d.jobs.wait()
	defer d.stream.close()
	d.jobs.open(ctx)
	select {
	case <-d.begun:
	case <-ctx.Done():
		return
	}
	var views <-chan *cluster.View // never ready for a Supervisor alone
	if d.cfg.Node != nil {
		watch := d.cfg.Node.Watch(viewQueue)
		defer watch.Close()
		views = watch.C
	}
	flush := time.NewTimer(0)
	defer flush.Stop()
	pending := true
	var due <-chan time.Time // when to read the changes of a Supervisor alone while no page is open
	for {
		select {
		case v := <-views:
			d.follow(v)
		case <-d.heard.wake:
			if d.stream.wanted() {
				d.followAlone()
			} else if due == nil && d.cfg.Supervisor.State() == supervisor.Running { // at the end, no page will be open
				due = time.After(gather)
			}
		case <-due:
			due = nil
			d.followAlone()
		case <-d.stats.changed:
		case <-flush.C:
			pending = false
			d.flush()
			continue
		case <-ctx.Done():
			return
		}
		if !pending && d.stream.wanted() {
			pending = true
			flush.Reset(gather)
		}
	}
}

// follow takes a View over.
func (d *Dashboard) follow(v *cluster.View) {
	d.mu.Lock()
	defer d.mu.Unlock()
	news := d.past.take(v, now())
	d.upElsewhere(d.view, v)
	d.view = v
	d.publish(news)
	if !d.stream.wanted() {
		d.tellChange() // to nobody: the old View is not needed any more
	}
}

// publish tells what has been noted; d.mu is held.
func (d *Dashboard) publish(n news) {
	for _, m := range n.moments {
		d.stream.publish("moment", m)
	}
	for _, s := range n.sequences {
		if !d.stream.wanted() {
			d.stream.forget()
		} else if len(s.Steps) <= longSequence {
			d.stream.publish("sequence", s.ordered())
		} else if !slices.Contains(d.untold, s) {
			d.untold = append(d.untold, s)
		}
	}
}

// note adds what the Views do not tell to the timeline.
func (d *Dashboard) note(m Moment) {
	d.mu.Lock()
	defer d.mu.Unlock()
	m.Time = now()
	var n news
	d.past.note(&n, m)
	d.publish(n)
}

// tellMajority has all pages say that there is no majority, or no longer.
func (d *Dashboard) tellMajority(lacks string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.tellChange()
	d.noMajority = lacks
	d.stream.publish("change", Change{Now: now(), Cluster: d.cluster(d.view)})
}

// cluster returns what holds for all nodes; d.mu is held.
func (d *Dashboard) cluster(v *cluster.View) *Cluster {
	c := shower{view: v, past: d.past}.cluster(d.fixed)
	c.State = d.state(c.State)
	c.NoMajority = d.noMajority
	return c
}

// flush tells the clients what has changed since the last time, and the samples that came.
func (d *Dashboard) flush() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.tellChange()
	for _, s := range d.untold {
		d.stream.publish("sequence", s.ordered())
	}
	d.untold = nil
	d.stream.samples(d.stats.take())
}

// tellChange brings the clients up to the newest View; d.mu is held. A node that the cluster has forgotten makes them begin anew.
func (d *Dashboard) tellChange() {
	before := d.told
	d.told = d.view
	if before == d.view {
		return
	}
	forgotten := func(n *cluster.InstanceView) bool { return d.view.Instance(n.Identifier) == nil }
	if !d.stream.wanted() || slices.ContainsFunc(before.Instances, forgotten) {
		d.stream.forget()
	} else if change, changed := d.change(before, d.view); changed {
		d.stream.publish("change", change)
	}
}

func (d *Dashboard) change(before, v *cluster.View) (c Change, changed bool) {
	s := shower{view: v, past: d.past}
	c.Now = now()
	if is := d.cluster(v); *d.cluster(before) != *is || !d.fixed.Clustered && before != v {
		c.Cluster = is
	}
	known := before.Applications
	for i, n := range v.Instances {
		was := earlier(before, i, n)
		if was != n {
			c.Nodes = append(c.Nodes, s.node(n))
		}
		if was != nil && was.Nick != n.Nick {
			known = nil // the nick is part of sentences about processes
		}
	}
	for was, is := range cluster.Different(before.Applications, v.Applications, byName) {
		if is == nil {
			c.Gone = append(c.Gone, was.Name)
		}
	}
	for _, is := range cluster.Different(known, v.Applications, byName) {
		if is != nil {
			c.Applications = append(c.Applications, s.application(is))
		}
	}
	return c, c.Cluster != nil || len(c.Nodes)+len(c.Applications)+len(c.Gone) > 0
}

// earlier returns what a View before shows of the node that is at place i now: mostly at the same place.
func earlier(before *cluster.View, i int, n *cluster.InstanceView) *cluster.InstanceView {
	if i < len(before.Instances) && (before.Instances[i] == n || before.Instances[i].Identifier == n.Identifier) {
		return before.Instances[i]
	}
	return before.Instance(n.Identifier)
}

// state is that of the cluster, or of a Supervisor alone.
func (d *Dashboard) state(clustered string) string {
	if d.fixed.Clustered {
		return clustered
	}
	return d.cfg.Supervisor.State().String()
}

// snapshot returns all there is; d.mu is held.
func (d *Dashboard) snapshot() *Snapshot {
	d.tellChange()
	s := shower{view: d.view, past: d.past}
	all := &Snapshot{
		Now:          now(),
		Cluster:      *d.cluster(d.view),
		Nodes:        make([]Node, len(d.view.Instances)),
		Applications: make([]Application, len(d.view.Applications)),
		Jobs:         d.jobs.list(),
		Moments:      d.past.latest(snapshotMoments),
	}
	for i, n := range d.view.Instances {
		all.Nodes[i] = s.node(n)
	}
	for i, app := range d.view.Applications {
		all.Applications[i] = s.application(app)
	}
	return all
}

// Snapshot returns all that a page shows.
func (d *Dashboard) Snapshot() *Snapshot {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.snapshot()
}

// current returns the newest View.
func (d *Dashboard) current() *cluster.View {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.view
}

// newest returns the View of this moment, which may not have been followed yet.
func (d *Dashboard) newest() *cluster.View {
	if d.cfg.Node != nil {
		return d.cfg.Node.View()
	}
	return d.ownView(d.current())
}

// identifier finds a node by its identifier or nick; "" is the node itself.
func (d *Dashboard) identifier(name string) (string, bool) {
	v := d.current()
	if name == "" {
		return v.Self.Identifier, true
	}
	for _, n := range v.Instances {
		if n.Identifier == name || n.Nick == name {
			return n.Identifier, true
		}
	}
	return "", false
}

// nick is what people call a node; "" for "".
func (d *Dashboard) nick(identifier string) string { return shower{view: d.current()}.nick(identifier) }

// ServeHTTP serves what is below ui/. A page of another site cannot act here: all that acts takes JSON alone, which browsers do not send
// to another site without a preflight, and there is no answer to that. So it does not matter that a proxy may have replaced the Host.
func (d *Dashboard) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	for name, value := range safety {
		w.Header().Set(name, value)
	}
	if site := r.Header.Get("Sec-Fetch-Site"); r.Method == http.MethodPost &&
		(site == "cross-site" || site == "same-site") {
		refuse(w, http.StatusForbidden, "a page of another site must not do this")
		return
	}
	d.begin()
	d.routes().ServeHTTP(w, r)
}
