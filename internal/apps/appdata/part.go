package appdata

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/apps/appdata/survey"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/actionlog"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/lib/upgradegate"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/event"
)

// stopTimeout is how long a shutdown waits for work that may hang on a disk.
const stopTimeout = 10 * time.Second

// Deps holds the dependencies of the part.
type Deps struct {
	Env     *base.Env
	Hooks   *base.Hooks
	State   *state.Folder
	History *history.Log
	Actions *actionlog.Recorder
	Marks   *Marks
	// Cluster is nil for a standalone daemon, whose Scheduler knows no other node.
	Cluster    *clusternode.Cluster
	Scheduler  clusternode.Scheduler
	NodeName   string
	Supervisor *supervisor.Supervisor
}

// Rollouts knows the versions of apps and their folders on this node.
type Rollouts interface {
	DeployedApps() []string
	IsRollingOut(app string) bool
	IsReady() bool
	// LoadedApp returns the version of an app that this node uses, with the copy_every that a rollback has kept.
	LoadedApp(name string) (app config.App, isHere bool)
	// MustStaySticky reports whether an app stays sticky even if none of its written files needs that.
	MustStaySticky(app config.App) bool
	// Survey lists the files that an app has written, as far as they can matter to a command.
	Survey(ctx context.Context, app string, c survey.Command) (survey.Survey, error)
	// ListLastingShared returns the items of the option shared that are not disposable.
	ListLastingShared(app config.App) []string
	// FindUnlistedLinks returns the shared paths that the version in use does not list, but uses, as after a rollback.
	// AddLinks makes the version on another node use them too.
	FindUnlistedLinks(app config.App) ([]string, error)
	AddLinks(ctx context.Context, app config.App, items []string) error
	// AdoptData readies replaced data for the version in use.
	AdoptData(app string) error
	// CollectSaves moves the shared files that a halted app has saved by renaming into its data.
	CollectSaves(app string) error
	HasSaves(app string) bool
}

// localNode is what the keepers of all apps share.
type localNode struct {
	Deps
	rollouts Rollouts
	peers    peers
	pruner   *pruner
	// lifetime ends when the daemon stops.
	lifetime context.Context
}

// Part implements api.AppData and deploy.DataKeeper.
type Part struct {
	local *localNode
	stop  context.CancelCauseFunc
	// work counts the goroutines and the requests that may change the disk.
	work     sync.WaitGroup
	upgrades upgradegate.Gate
	firstApp sync.Once
	leaving  sync.Once

	// mu guards keepers, and additions to work.
	mu      sync.Mutex
	keepers map[string]*keeper
}

// NewPart returns the part, which is not open yet.
func NewPart(deps Deps) *Part {
	p := &Part{local: &localNode{Deps: deps}, keepers: map[string]*keeper{}}
	p.local.lifetime, p.stop = context.WithCancelCause(context.Background())
	p.local.pruner = newPruner(p.local)
	p.local.pruner.worker.step = p.asWork(p.local.pruner.step)
	p.local.peers = peers{self: deps.NodeName, cluster: deps.Cluster, scheduler: deps.Scheduler, serve: p.serve}
	return p
}

// Connect supplies the part that opens later.
func (p *Part) Connect(rollouts Rollouts) { p.local.rollouts = rollouts }

// Open implements base.Part.
func (p *Part) Open() error {
	p.local.Marks.connect(p.local.Scheduler)
	hooks := p.local.Hooks
	if p.local.Cluster != nil {
		hooks.Handle(peerPath, base.Peer, p.local.peers)
	}
	hooks.AddProblems(p.problems)
	hooks.OnChange(func(ev event.Event) {
		if changed, ok := ev.(event.StateChanged); ok && changed.Spec != nil && changed.Spec.App.Name != "" {
			p.noteActivity(changed.Spec.App.Name)
		}
	})
	p.local.Actions.Subscribe(func(r history.Record, _ []byte) {
		if app, _, _ := strings.Cut(r.Name, ":"); r.Method == "run" {
			p.noteActivity(app)
		}
	})
	return nil
}

func (p *Part) noteActivity(app string) {
	if k := p.findKeeper(app); k != nil {
		k.activity.wake()
		k.changes.wake()
	}
}

// Run implements base.Part. It wakes the keepers of the apps whose marks, programs or nodes have changed.
func (p *Part) Run(ctx context.Context) {
	defer p.Close()
	p.local.pruner.worker.wake()
	watch := p.local.Scheduler.Watch(1)
	defer watch.Close()
	previous := &cluster.View{}
	var loaded *config.Config
	for {
		select {
		case <-ctx.Done():
			return
		case <-p.local.Supervisor.Ending():
			p.PrepareToLeave() // Close would cancel the search.
			return
		case v := <-watch.C:
			if now := p.local.Supervisor.Loaded(); now != loaded {
				loaded = now
				p.followApps(loaded.Apps)
			}
			p.followView(previous, v)
			previous = v
		}
	}
}

// followView wakes the keepers affected by the change between two views. A keeper that starts later reads the current
// view first, so it does not need the earlier changes.
func (p *Part) followView(previous, v *cluster.View) {
	if !v.HasDataMarks() && !p.hasKeepers() {
		return
	}
	// A node may return without the copies that it kept.
	nodesDiffer := !slices.Equal(listKeepingNodes(v), listKeepingNodes(previous))
	if nodesDiffer {
		for _, k := range p.allKeepers() {
			k.activity.wake()
		}
	}
	for _, app := range v.AppsWithDataMarks() {
		if nodesDiffer || v.DataPlacement(app) != previous.DataPlacement(app) ||
			!maps.Equal(v.DataMarks(app), previous.DataMarks(app)) {
			p.wakeKeeper(app)
		}
	}
}

func (p *Part) followApps(apps []config.App) {
	if len(apps) > 0 {
		p.firstApp.Do(func() { go p.beginRecordingExports() })
	}
	for _, app := range apps {
		if app.Sticky == config.StickyAlways || app.MayBecomeSticky() || len(app.StateDirectories) > 0 {
			p.wakeKeeper(app.Name)
		} else {
			p.noteActivity(app.Name)
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, app := range p.local.Marks.store.Apps() {
		p.forgetIfGone(app)
	}
}

// Close implements base.Part.
func (p *Part) Close() error {
	p.mu.Lock()
	p.stop(fmt.Errorf("the daemon on %s is stopping", p.local.NodeName))
	p.mu.Unlock()
	done := make(chan struct{})
	go func() {
		p.work.Wait()
		close(done)
	}()
	select {
	case <-done:
	case <-time.After(stopTimeout):
	}
	return nil
}

// beginRequest adds a request to p.work, unless the daemon is about to end.
func (p *Part) beginRequest() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.local.lifetime.Err() != nil {
		return context.Cause(p.local.lifetime)
	}
	p.work.Add(1)
	return nil
}

// asWork returns a step that runs only between the start and the stop of the daemon, and that Close waits for.
func (p *Part) asWork(step func(ctx context.Context, isWoken bool) time.Duration) func(bool) time.Duration {
	return func(isWoken bool) time.Duration {
		p.local.Env.AwaitOpen(p.local.lifetime)
		if p.beginRequest() != nil {
			return never
		}
		defer p.work.Done()
		return step(p.local.lifetime, isWoken)
	}
}

// A signal wakes one goroutine. It has a buffer of one.
type signal chan struct{}

func (s signal) send() { wakeup.Send(s) }
