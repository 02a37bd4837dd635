package deploy

import (
	"context"
	"crypto/rand"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/apps/deploy/pages"
	"github.com/supvisors/supvisors/internal/apps/deploy/peercall"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/statedir"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// peerStartupWait is how long a starting node waits for the other nodes to report the roll-outs that it missed.
const peerStartupWait = cluster.StartupWait

// driver feeds events to the rollout.Core state machine and carries out the resulting effects: it saves state,
// sends updates to other nodes and runs tasks in goroutines.
//
// mu serializes all access to the core and guards the maps below it. Readers that only need the state use the
// immutable snapshot in latest, without the lock.
type driver struct {
	*localNode
	peerClient
	deps  *Deps
	kinds map[string]subjectKind
	stop  context.CancelFunc // stop cancels localNode.ctx.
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
	fetcher    fetcher
	commands   commandRunner
	pages      *pages.Judge
	// failedStarts maps a subject to the rollout.ID of a trial that has failed before any process served.
	failedStarts sync.Map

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
	// revisions is the result of Core.Revisions.
	revisions               map[rollout.Subject]*rollout.Rollout
	isReady, isActiveMaster bool
	// stale is closed when a newer snapshot replaces this snapshot.
	stale chan struct{}
	// foreignNodes lists the nodes whose sets and releases come from another cluster.
	foreignNodes []string
	// replaced holds the final state of each subject's previous roll-out, for clients that still follow that
	// roll-out.
	replaced map[rollout.Subject]rollout.Rollout
}

func (d *driver) open(saved rollout.Saved) {
	deps := d.deps
	d.awake = make(chan struct{})
	d.caughtUp = make(chan struct{})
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
	cfg.WasShutDown = func(node string) bool {
		v := d.view()
		return v != nil && v.DownReasonOf(node).Kind == cluster.WasShutDown
	}
	cfg.Upgraded = d.handedOver != nil
	d.restoreTrials()
	cfg.Discovery = !d.knowsAllPeers()
	cfg.Peers = d.expectedPeers()
	d.core = rollout.New(cfg, saved)
	d.publishReplicaState(d.core.Saved())
	d.latest.Store(&snapshot{Saved: d.core.Saved(), revisions: d.core.Revisions(), stale: make(chan struct{})})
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
		revisions:      d.core.Revisions(),
		isReady:        d.core.Ready(),
		isActiveMaster: d.core.IsActiveMaster(),
		foreignNodes:   d.core.ForeignNodes(),
		stale:          make(chan struct{}),
	}
	now.replaced = d.snapshot().replacedBy(now.Rollouts)
	if e.Save {
		d.stored.save(now.Saved)
		d.publishReplicaState(now.Saved)
		d.forgetFinished(now)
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
			d.dispatch(func(c *rollout.Core) {
				delete(d.cancels, t.Rollout.Subject)
				c.Finished(t.Rollout.Subject, outcome)
			})
		})
	}
	for _, subject := range e.Cancel {
		if cancel := d.cancels[subject]; cancel != nil {
			cancel()
		}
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
	previous := d.view()
	seen := d.reportMembers(members{master: "?"}, previous)
	for {
		select {
		case v := <-views:
			if !haveSameMembers(previous, v) {
				seen = d.reportMembers(seen, v)
			}
			previous = v
		case <-timeout.C:
			d.dispatch((*rollout.Core).StopWaiting)
		case <-d.ctx.Done():
			return
		}
	}
}

// reportMembers returns the members in a view, and passes them to the core if they differ from those seen before.
func (d *driver) reportMembers(seen members, v *cluster.View) members {
	now := d.members(v)
	if now.master != seen.master || !slices.Equal(now.up, seen.up) {
		d.dispatch(func(c *rollout.Core) { c.SetMembers(now.master, now.up) })
	}
	d.forgetNodes(seen, now)
	return now
}

func (d *driver) servePeers() {
	deps := d.deps
	deps.Handle(updatePath, base.Peer, http.HandlerFunc(d.handleUpdate))
	deps.Handle(statusPath, base.Peer, peercall.Handler(d.localStatus))
	deps.Handle(preflightPath, base.Peer, peercall.Handler(d.localPreflight))
	deps.Handle(beginPath, base.Peer, peercall.Handler(d.handleBegin))
	deps.Handle(startPath, base.Peer, peercall.Handler(d.handleStart))
	deps.Handle(countsPath, base.Peer, peercall.Handler(d.localCounts))
	deps.Handle(processesPath, base.Peer, peercall.Handler(d.localProcesses))
	deps.Handle(stepsPath, base.Peer, peercall.Handler(d.awaitLocalReplacement))
	d.pages.ServePeers(func(path string, h http.Handler) { deps.Handle(path, base.Peer, h) })
	content := d.contentServer()
	deps.Handle(contentPath, base.Peer, http.HandlerFunc(content.sendWhole))
	deps.Handle(deltaPath, base.Peer, http.HandlerFunc(content.sendDelta))
	deps.Handle(presencePath, base.Peer, http.HandlerFunc(content.sendPresence))
	deps.Handle(packedPath, base.Peer, http.HandlerFunc(content.sendIsPacked))
	d.servePeers07()
}
