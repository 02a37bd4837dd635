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
	"github.com/supvisors/supvisors/internal/daemon/statedir"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// peerStartupWait is how long a starting node waits for the other nodes to report the roll-outs that it missed.
const peerStartupWait = cluster.StartupWait

// subjectKind is the behavior that differs between the kinds of deployable things: configuration sets, releases
// and apps.
type subjectKind interface {
	keptContent
	// skipReason returns why this node accepts no versions of the named set or release, or "" if it accepts
	// them.
	skipReason(name string) string
	// addStatus adds this kind's details to the node's status, evaluated for the given client.
	addStatus(client caller.Caller, s *nodeStatus)
	// preflight reports what a new version would change on this node, without applying it.
	preflight(ctx context.Context, q preflightRequest) preflightResult
	// inspect compares the files on disk with the version that the node has committed.
	inspect(name string, v rollout.Version) diskDifference
	// affects returns a function that reports whether a process belongs to the set or the release of that name.
	affects(name string) func(*process.Spec) bool
	// targets returns the paths of the files that the templates of the active version generate.
	targets(name string) []string
	// writtenTargets returns the paths of the files that the last call of activate generated from templates.
	writtenTargets(name string) []string
	// checkTemplates renders the templates of the active version again, and returns an error if any of them
	// fails.
	checkTemplates(ctx context.Context, name string) error
	// openContent opens the archive or the encoded files with the given SHA-256, for transfer between nodes.
	openContent(name, sum string) (io.ReadCloser, error)
	// prepare makes a version ready on this node. It changes no process.
	prepare(ctx context.Context, t rollout.Task) error
	// migrate runs the prepare_once command, which a single node runs for the whole cluster.
	migrate(ctx context.Context, t rollout.Task) error
	// runAfter runs the after command, which a single node runs for the whole cluster.
	runAfter(ctx context.Context, t rollout.Task) error
	// activate switches the node to the task's version and restarts the affected processes through trial. After
	// an error, the previous version is still in use.
	activate(t rollout.Task, trial *supervisor.Trial) error
	// commit makes the task's version permanent on this node, including the Supvisors rules of a set.
	commit(t rollout.Task) error
	// prune removes the old versions that the node need not retain, and returns the remaining versions.
	prune(t rollout.Task) ([]rollout.Version, error)
}

// driver feeds events to the rollout.Core state machine and carries out the resulting effects: it saves state,
// sends updates to other nodes and runs tasks in goroutines.
//
// mu serializes all access to the core and guards the maps below it. Readers that only need the state use the
// immutable snapshot in latest, without the lock.
type driver struct {
	topology
	deps  *Deps
	kinds map[string]subjectKind
	ctx   context.Context // ctx is canceled when the daemon stops.
	stop  context.CancelFunc
	work  sync.WaitGroup
	// awake is closed by wake when the node first needs to track the cluster's membership.
	awake    chan struct{}
	wake     func()
	caughtUp chan struct{}
	// verified receives a signal after each verification of the disk.
	verified chan struct{}
	latest   atomic.Pointer[snapshot]
	// handedOver is the state that the previous binary passed on in an in-place upgrade, or nil.
	handedOver *handover
	output     liveOutput
	arrivals   arrivals
	// migrations is held for reading while prepare_once runs.
	migrations sync.RWMutex
	// switching is held from the change of a pointer file until the configuration has been read again.
	switching sync.Mutex

	mu      sync.Mutex
	core    *rollout.Core
	stored  stateStore
	cancels map[rollout.Subject]context.CancelFunc
	// pendingUpdates has an entry for each node with a running sendUpdates goroutine. The value is true if the
	// node needs another update.
	pendingUpdates map[string]bool
	// delayedUpdates holds the nodes for sendDelayedUpdates. It is nil unless that goroutine is waiting.
	delayedUpdates map[string]bool
	// runningBefore holds the processes that were RUNNING before the node tried the new version.
	runningBefore map[rollout.Subject]map[process.Namespec]bool
	origins       map[rollout.Subject]trialOrigin
	// trials holds the trials that have passed and still monitor their processes for late failures.
	trials map[rollout.Subject]*openTrial
	// replicaPlans holds the plans that the scheduler has received last.
	replicaPlans []cluster.ReplicaPlan
}

// snapshot is the state of the core after an event.
type snapshot struct {
	rollout.Saved
	isReady, isActiveMaster bool
	// stale is closed when a newer snapshot replaces this snapshot.
	stale chan struct{}
	// foreignNodes lists the nodes whose sets and releases come from another cluster.
	foreignNodes []string
	// replaced holds the final state of each subject's previous roll-out, for clients that still follow that
	// roll-out.
	replaced map[rollout.Subject]rollout.Rollout
}

func (d *driver) open(deps *Deps, saved rollout.Saved, kinds map[string]subjectKind) {
	d.deps = deps
	d.kinds = kinds
	d.awake = make(chan struct{})
	d.caughtUp = make(chan struct{})
	d.ctx, d.stop = context.WithCancel(context.Background())
	d.trials = map[rollout.Subject]*openTrial{}
	d.verified = make(chan struct{}, 1)
	d.wake = sync.OnceFunc(func() { close(d.awake) })
	d.cancels = map[rollout.Subject]context.CancelFunc{}
	d.pendingUpdates = map[string]bool{}
	d.runningBefore = map[rollout.Subject]map[process.Namespec]bool{}
	cfg := rollout.Config{
		Self:    deps.NodeName,
		Accepts: func(s rollout.Subject) bool { return d.subjectSkipReason(s) == "" },
	}
	cfg.Clock = deps.Scheduler.CommandClock()
	cfg.NewID = rand.Text
	cfg.IsStandalone = d.isStandalone
	cfg.Upgraded = d.handedOver != nil
	d.restoreTrials()
	cfg.Discovery = !d.knowsAllPeers()
	cfg.Peers = d.expectedPeers()
	d.core = rollout.New(cfg, saved)
	d.publishReplicaState(d.core.Saved())
	d.latest.Store(&snapshot{Saved: d.core.Saved(), stale: make(chan struct{})})
}

func (d *driver) snapshot() *snapshot { return d.latest.Load() }

// subjectSkipReason returns why this node accepts no versions of a set or release, or "" if it accepts them.
func (d *driver) subjectSkipReason(s rollout.Subject) string {
	deps, k := d.deps, d.kinds[s.Kind()]
	switch {
	case k == nil:
		return "it does not support this kind of roll-out"
	case k.skipReason(s.Name()) != "":
		return k.skipReason(s.Name())
	case !statedir.IsAvailable(deps.Config):
		return "it has no state folder: set state_dir in [supervisord]"
	case deps.Gate.DistrustsPeers():
		return "any host could send it code without a login: set cluster_secret on all nodes"
	}
	return ""
}

// dispatch applies an event to the core, publishes a new snapshot and carries out the effects. It drops the
// event and returns false if the daemon is stopping.
func (d *driver) dispatch(event func(*rollout.Core)) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.ctx.Err() != nil || d.deps.Supervisor.State() != supervisor.Running {
		return false
	}
	d.core.SetTime(time.Now())
	event(d.core)
	e := d.core.Effects()
	now := &snapshot{
		Saved:          d.core.Saved(),
		isReady:        d.core.Ready(),
		isActiveMaster: d.core.IsActiveMaster(),
		foreignNodes:   d.core.ForeignNodes(),
		stale:          make(chan struct{}),
	}
	now.replaced = d.snapshot().replacedBy(now.Rollouts)
	if e.Save {
		d.stored.save(now.Saved)
		d.publishReplicaState(now.Saved)
		d.wake()
	}
	before := d.latest.Swap(now)
	close(before.stale)
	d.watchRollbacks(before, now)
	if now.isReady && !before.isReady {
		close(d.caughtUp)
	}
	d.notifyLater(e.NotifyLater)
	for _, node := range e.Notify {
		d.notify(node)
	}
	for _, t := range e.Start {
		ctx, cancel := context.WithCancel(d.ctx)
		d.cancels[t.Rollout.Subject] = cancel
		d.work.Go(func() {
			defer cancel()
			outcome := d.runTask(ctx, t)
			d.dispatch(func(c *rollout.Core) { c.Finished(t.Rollout.Subject, outcome) })
		})
	}
	for _, subject := range e.Cancel {
		d.cancels[subject]()
	}
	return true
}

// spawn runs f in a goroutine that Yield waits for. It does nothing if the driver has stopped.
func (d *driver) spawn(f func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.ctx.Err() == nil {
		d.work.Go(f)
	}
}

// await waits until done returns true for a snapshot, and returns the last snapshot that it examined.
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
			return now, supervisor.ErrShuttingDown
		}
	}
}

// followCluster reports changes of the Master and of the running nodes to the core. It stays idle until wake is
// called.
func (d *driver) followCluster() {
	select {
	case <-d.awake:
	case <-d.ctx.Done():
		return
	}
	views, stopWatching := d.watchViews()
	defer stopWatching()
	timeout := time.NewTimer(peerStartupWait)
	defer timeout.Stop()
	for seen, now := (members{master: "?"}), d.members(d.view()); ; {
		if now.master != seen.master || !slices.Equal(now.up, seen.up) {
			d.dispatch(func(c *rollout.Core) { c.SetMembers(now.master, now.up) })
			seen = now
		}
		select {
		case v := <-views:
			now = d.members(v)
		case <-timeout.C:
			d.dispatch((*rollout.Core).StopWaiting)
		case <-d.ctx.Done():
			return
		}
	}
}

// members lists the nodes of the cluster by nickname.
type members struct {
	master   string   // master is "" if the cluster has no Master.
	up, down []string // Neither list includes this node.
	names    []string // names holds the nicknames and stereotypes of all nodes.
}

// isStandalone reports whether the node is outside any cluster, or its cluster can have no other node.
func (d *driver) isStandalone() bool {
	v := d.view()
	return v == nil || v.Self.Availability >= cluster.Withdrawn ||
		len(v.Instances) == 1 && !d.discoversPeers()
}

func (d *driver) members(v *cluster.View) (m members) {
	self := d.deps.NodeName
	if v == nil || v.Self.Availability >= cluster.Withdrawn {
		return members{master: self, names: []string{self}}
	}
	if master := v.Master(); master != nil {
		m.master = master.Nick
	}
	for _, i := range v.Instances {
		m.names = append(append(m.names, i.Nick), i.Stereotypes...)
		switch {
		case i == v.Self, i.Availability == cluster.Gone, i.DownReason.Kind == cluster.WasRevoked, i.NickOwner != "":
		case i.State == cluster.InstanceRunning || i.State == cluster.InstanceChecked:
			m.up = append(m.up, i.Nick)
		default:
			m.down = append(m.down, i.Nick)
		}
	}
	return m
}
