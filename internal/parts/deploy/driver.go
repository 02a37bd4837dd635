package deploy

import (
	"context"
	"crypto/rand"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/rollout"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// othersWait is how long a node that starts waits for the others to tell it what it has missed.
const othersWait = 10 * time.Second

// kind is what differs between sets and releases.
type kind interface {
	// refusal returns why this node takes no versions of that name, "" if it does.
	refusal(name string) string
	// describe adds to the status of the node, as a caller sees it.
	describe(who caller.Caller, s *status)
	// survey says what a new version would do on this node.
	survey(ctx context.Context, q question) survey
	// inspect compares the disk with the version that the node has settled on.
	inspect(name string, v rollout.Version) finding
	// affects returns a function that reports whether a process belongs to the set or the release of that name.
	affects(name string) func(*process.Spec) bool
	// targets returns the targets of the templates of the version in use.
	targets(name string) []string
	// writtenTargets returns the targets of the templates that the last change has written.
	writtenTargets(name string) []string
	// judgeTemplates writes the templates of the version in use again, and returns the first that fails.
	judgeTemplates(ctx context.Context, name string) error
	// content opens what the nodes send each other.
	content(name, sum string) (io.ReadCloser, error)
	// prepare makes a version ready on this node. It changes no process.
	prepare(ctx context.Context, t rollout.Task) error
	// migrate runs what one node runs for all.
	migrate(ctx context.Context, t rollout.Task) error
	// change puts a version in use, and has the trial change the processes. After an error, the former version is still in use.
	change(t rollout.Task, trial *supervisor.Trial) error
	// settle puts the rest of a version in force.
	settle(t rollout.Task) error
	// tidy removes what the node need not keep, and returns the rest.
	tidy(t rollout.Task) ([]rollout.Version, error)
}

// driver gives the events to the core, and carries out its effects.
type driver struct {
	base     *base.Base
	kinds    map[string]kind
	ctx      context.Context // ends with the daemon
	stop     context.CancelFunc
	work     sync.WaitGroup
	awake    chan struct{} // is closed when the node has a reason to follow the cluster
	wake     func()
	caughtUp chan struct{}
	verified chan struct{} // has a token after a verification of the disk
	latest   atomic.Pointer[snapshot]
	// handedOver is what the image before an upgrade in place has left, or nil.
	handedOver *handover

	mu      sync.Mutex
	core    *rollout.Core
	cancels map[rollout.Subject]context.CancelFunc
	unsent  map[string]bool                               // nodes with a sender; true if they need news once more
	ran     map[rollout.Subject]map[process.Namespec]bool // what was RUNNING before the trial
	origins map[rollout.Subject]trialOrigin
	trials  map[rollout.Subject]*openTrial // good trials that still watch their processes
}

// snapshot is the state of the core after an event.
type snapshot struct {
	rollout.Saved
	ready, leads bool
	stale        chan struct{} // is closed after the next event
	strangers    []string      // see rollout.Core.Strangers
	// replaced has the last state of the roll-out before the latest one, for clients that still follow it.
	replaced map[rollout.Subject]rollout.Rollout
}

func (d *driver) open(b *base.Base, saved rollout.Saved, kinds map[string]kind) {
	d.base = b
	d.kinds = kinds
	d.awake = make(chan struct{})
	d.caughtUp = make(chan struct{})
	d.ctx, d.stop = context.WithCancel(context.Background())
	d.trials = map[rollout.Subject]*openTrial{}
	d.verified = make(chan struct{}, 1)
	d.wake = sync.OnceFunc(func() { close(d.awake) })
	d.cancels = map[rollout.Subject]context.CancelFunc{}
	d.unsent = map[string]bool{}
	d.ran = map[rollout.Subject]map[process.Namespec]bool{}
	cfg := rollout.Config{Self: b.NodeName(), Takes: func(s rollout.Subject) bool { return d.refusal(s) == "" }}
	cfg.NewID = rand.Text
	cfg.IsAlone = d.isAlone
	cfg.Upgraded = d.handedOver != nil
	d.restoreTrials()
	if c := b.Cluster; c != nil {
		cfg.Discovery = c.Options.Discovery
		for _, i := range c.Options.Instances {
			if i.Identifier != c.Options.Self {
				cfg.Peers = append(cfg.Peers, i.Nick)
			}
		}
	}
	d.core = rollout.New(cfg, saved)
	d.latest.Store(&snapshot{Saved: d.core.Saved(), stale: make(chan struct{})})
}

func (d *driver) snapshot() *snapshot { return d.latest.Load() }

// refusal returns why this node takes no versions of a subject, "" if it does.
func (d *driver) refusal(s rollout.Subject) string {
	b, k := d.base, d.kinds[s.Kind()]
	switch {
	case k == nil:
		return "it does not know this kind of roll-out"
	case k.refusal(s.Name()) != "":
		return k.refusal(s.Name())
	case !base.HasPlace(b.Config):
		return "it has no state folder: set state_dir in [supervisord]"
	case b.Gate.DistrustsPeers():
		return "any host could send it code without a login: set cluster_secret on all nodes"
	}
	return ""
}

// do gives the core an event. It reports false if the daemon ends.
func (d *driver) do(event func(*rollout.Core)) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.ctx.Err() != nil || d.base.Supervisor.State() != supervisor.Running {
		return false
	}
	event(d.core)
	e := d.core.Effects()
	now := &snapshot{
		Saved: d.core.Saved(), ready: d.core.Ready(), leads: d.core.Leads(), strangers: d.core.Strangers(),
		stale: make(chan struct{}),
	}
	now.replaced = d.snapshot().replacedBy(now.Rollouts)
	if e.Save {
		d.base.State.Keep(stateFile, now.Saved)
		d.wake()
	}
	before := d.latest.Swap(now)
	close(before.stale)
	if now.ready && !before.ready {
		close(d.caughtUp)
	}
	for _, node := range e.Tell {
		if _, sending := d.unsent[node]; !sending {
			d.work.Go(func() { d.send(node) })
		}
		d.unsent[node] = true
	}
	for _, t := range e.Start {
		ctx, cancel := context.WithCancel(d.ctx)
		d.cancels[t.Rollout.Subject] = cancel
		d.work.Go(func() {
			defer cancel()
			outcome := d.carryOut(ctx, t)
			d.do(func(c *rollout.Core) { c.Finished(t.Rollout.Subject, outcome) })
		})
	}
	for _, subject := range e.Cancel {
		d.cancels[subject]()
	}
	return true
}

// spawn runs f beside the caller, unless the daemon ends.
func (d *driver) spawn(f func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.ctx.Err() == nil {
		d.work.Go(f)
	}
}

// await waits until the state fulfils a condition, and returns the last state.
func (d *driver) await(ctx context.Context, done func(*snapshot) bool) (*snapshot, error) {
	for {
		now := d.snapshot()
		if done(now) {
			return now, nil
		}
		select {
		case <-now.stale:
		case <-ctx.Done():
			return now, ctx.Err()
		case <-d.ctx.Done():
			return now, supervisor.ErrEnding
		}
	}
}

// followCluster tells the core of the Master and the other nodes, from the moment it matters.
func (d *driver) followCluster() {
	select {
	case <-d.awake:
	case <-d.ctx.Done():
		return
	}
	var views <-chan *cluster.View
	if c := d.base.Cluster; c != nil {
		watch := c.Watch(base.ViewQueue)
		defer watch.Close()
		views = watch.C
	}
	patience := time.NewTimer(othersWait)
	defer patience.Stop()
	for seen, now := (members{master: "?"}), d.members(d.view()); ; {
		if now.master != seen.master || !slices.Equal(now.up, seen.up) {
			d.do(func(c *rollout.Core) { c.See(now.master, now.up) })
			seen = now
		}
		select {
		case v := <-views:
			now = d.members(v)
		case <-patience.C:
			d.do((*rollout.Core).StopWaiting)
		case <-d.ctx.Done():
			return
		}
	}
}

// members are the nodes of the cluster by their nicks.
type members struct {
	master   string   // "" for none
	up, down []string // without this node
	names    []string // all nicks and stereotypes
}

// view returns the cluster, nil for a Supervisor alone.
func (d *driver) view() *cluster.View {
	if d.base.Cluster == nil {
		return nil
	}
	return d.base.Cluster.View()
}

// isAlone reports whether the node is outside any cluster, or its cluster can have no other node.
func (d *driver) isAlone() bool {
	v := d.view()
	return v == nil || v.Self.Standing >= cluster.Withdrawn ||
		len(v.Instances) == 1 && !d.base.Cluster.Options.Discovery
}

func (d *driver) members(v *cluster.View) (m members) {
	self := d.base.NodeName()
	if v == nil || v.Self.Standing >= cluster.Withdrawn {
		return members{master: self, names: []string{self}}
	}
	if master := v.Master(); master != nil {
		m.master = master.Nick
	}
	for _, i := range v.Instances {
		m.names = append(append(m.names, i.Nick), i.Stereotypes...)
		switch {
		case i == v.Self, i.Standing == cluster.Gone, i.Rival != "":
		case i.State == cluster.InstanceRunning || i.State == cluster.InstanceChecked:
			m.up = append(m.up, i.Nick)
		default:
			m.down = append(m.down, i.Nick)
		}
	}
	return m
}
