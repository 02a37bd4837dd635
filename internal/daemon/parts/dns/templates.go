package dns

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/discovery"
	"github.com/supvisors/supvisors/internal/cluster/discovery/render"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/lib/recent"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/event"
)

const (
	// debounceDelay is how long changes are collected before the templates are rendered.
	debounceDelay = 500 * time.Millisecond
	// diskTimeout is how long the daemon waits for an unresponsive disk, for example at startup and shutdown.
	diskTimeout = 2 * time.Second
)

// Templates keeps the output files of the [template:x] sections up to date. A single goroutine writes them one
// after the other, because one check command may read several of them.
type Templates struct {
	deps     *Deps
	topology clusternode.Topology
	// changed is signaled when a local process or the configuration changes.
	changed chan struct{}
	// calls carries functions to run on the goroutine that writes the files.
	calls chan func(context.Context)
	// pendingConfig is a configuration whose templates have yet to be loaded, or nil.
	pendingConfig atomic.Pointer[config.Config]
	// active is true if any template is configured.
	active   atomic.Bool
	problems atomic.Pointer[[]doctor.Problem]
	stop     context.CancelFunc
	done     chan struct{}

	applied appliedTargets
	// lastErrors holds the errors of the last update by template name. It is nil before the first update.
	lastErrors atomic.Pointer[map[string]error]

	// After start, only the writer goroutine uses list and the fields below it.
	list []render.Template
	// renderedServices holds the endpoints with which the templates were last rendered.
	renderedServices discovery.Services
	// snapshot is the discovery snapshot from which renderedServices was derived.
	snapshot *discovery.Snapshot
	// owned holds the paths of the files whose content this daemon has generated.
	owned recent.Map[string, bool]
	// generated is keyed by the path of the target.
	generated recent.Map[string, generatedText]
	// peerTimer fires peerTimeout after startup, and is nil from then on.
	peerTimer <-chan time.Time
}

// open renders the templates before any program starts, and registers the callbacks that keep the files up to
// date.
func (t *Templates) open(deps *Deps) (err error) {
	t.deps = deps
	t.topology = clusternode.NewTopology(deps.Cluster)
	t.changed = make(chan struct{}, 1)
	t.calls = make(chan func(context.Context))
	t.done = make(chan struct{})
	if deps.Cluster != nil {
		t.peerTimer = time.After(peerTimeout)
	}
	if deps.PreviousVersion != "" {
		// After an in-place upgrade the programs are already running. Load the templates later, so that a broken
		// template source cannot fail the upgrade.
		t.pendingConfig.Store(deps.Config)
	} else {
		t.list, err = render.Load(deps.Config)
		if err != nil {
			return err
		}
	}
	t.problems.Store(new([]doctor.Problem))
	deps.AddProblems(func() []doctor.Problem { return *t.problems.Load() })
	deps.AddProblems(t.driftProblems)
	deps.OnReread(func(cfg *config.Config) {
		t.pendingConfig.Store(cfg)
		t.wake()
	})
	deps.AddRereadWait(t.awaitPendingConfig)
	deps.OnChange(func(ev event.Event) {
		switch ev.(type) {
		case event.StateChanged, event.HealthChanged:
			if t.active.Load() {
				t.wake()
			}
		}
	})
	if len(t.list) > 0 {
		firstUpdateDone := t.start()
		select {
		case <-firstUpdateDone:
		case <-time.After(updateTimeout(len(t.list))):
			deps.Log.Warn("the programs start before all templates are written: a disk does not respond")
		}
	}
	return nil
}

// updateTimeout returns how long an update of count templates can take while the disks respond.
func updateTimeout(count int) time.Duration {
	return time.Duration(count)*(render.Timeout+checkTimeout) + diskTimeout
}

// awaitPendingConfig writes the templates of a configuration that was just reread, without debounceDelay. As at
// startup, a template that fails is reported and does not prevent programs from starting.
func (t *Templates) awaitPendingConfig() {
	count := len(t.deps.Supervisor.Loaded().Templates)
	if count == 0 {
		return
	}
	// The writer goroutine may first have to finish an update that is in progress.
	ctx, cancel := context.WithTimeoutCause(context.Background(), 2*updateTimeout(count), errDiskHangs)
	defer cancel()
	err := t.runOnWriter(ctx, func(work context.Context) {
		if t.pendingConfig.Load() != nil {
			t.updateAndSignal(work)
		}
	})
	if err != nil {
		t.deps.Log.Warn("programs may start before all templates are written", "error", err)
	}
}

// runOnWriter runs f on the writer goroutine, and waits for its end. After an error, f may still be running.
func (t *Templates) runOnWriter(ctx context.Context, f func(context.Context)) error {
	finished := make(chan struct{})
	call := func(work context.Context) {
		defer close(finished)
		f(work)
	}
	select {
	case t.calls <- call:
	case <-t.done:
		return context.Canceled
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	select {
	case <-finished:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func (t *Templates) wake() {
	wakeup.Send(t.changed)
}

// start launches the writer goroutine, and returns a channel that is closed after the first update. It returns
// nil if the goroutine is already running.
func (t *Templates) start() <-chan struct{} {
	if t.stop != nil {
		return nil
	}
	ctx, stop := context.WithCancel(context.Background())
	firstUpdateDone := make(chan struct{})
	t.stop = stop
	go func() {
		defer close(t.done)
		t.update(ctx)
		close(firstUpdateDone)
		for ctx.Err() == nil {
			t.awaitWork(ctx)(ctx)
		}
	}()
	return firstUpdateDone
}

// shutdown stops the writer goroutine. A running check command is canceled, which restores the previous file.
func (t *Templates) shutdown() {
	if t.stop == nil {
		return
	}
	t.stop()
	select {
	case <-t.done:
	case <-time.After(diskTimeout):
	}
}

// awaitWork waits for the writer goroutine's next job and returns it. That is either a function from t.calls,
// or an update debounceDelay after the files became stale.
func (t *Templates) awaitWork(ctx context.Context) func(context.Context) {
	nothing := func(context.Context) {}
	var views <-chan *cluster.View
	if len(t.list) > 0 {
		var stop func()
		views, stop = t.topology.WatchViews(1)
		defer stop()
	}
	for t.pendingConfig.Load() == nil && (len(t.list) == 0 || t.isCurrent()) {
		select {
		case <-views:
		case <-t.peerTimer:
			t.peerTimer = nil
			if len(t.list) > 0 && !t.snapshot.IsComplete() && t.deps.Supervisor.State() == supervisor.Running {
				return func(ctx context.Context) { t.update(ctx) }
			}
		case <-t.changed:
		case call := <-t.calls:
			return call
		case <-ctx.Done():
			return nothing
		}
	}
	select {
	case <-time.After(debounceDelay):
		return t.updateAndSignal
	case call := <-t.calls:
		return call
	case <-ctx.Done():
		return nothing
	}
}

// updateAndSignal renders the templates, and signals the programs that read them without the further delay of
// restart_on_change. A replica stops one second after it has left its service, and a proxy must know by then.
func (t *Templates) updateAndSignal(ctx context.Context) {
	t.update(ctx)
	var targets []string
	for i := range t.list {
		targets = append(targets, t.list[i].Target)
	}
	t.deps.Supervisor.SignalReaders(targets)
}

// isCurrent reports whether the generated files have the current endpoints. It also returns true while the
// daemon shuts down, so that the files stay as they were while the programs ran.
func (t *Templates) isCurrent() bool {
	return t.deps.Supervisor.State() != supervisor.Running || t.snapshot.Equal(t.deps.Directory.Snapshot())
}

// update loads the templates of a newly read configuration, if any, and renders all templates. It returns the
// error of each template that was not applied, by template name.
func (t *Templates) update(ctx context.Context) map[string]error {
	errs := map[string]error{}
	var failed []doctor.Problem
	if cfg := t.pendingConfig.Swap(nil); cfg != nil {
		if list, err := render.Load(cfg); err == nil {
			t.list = list
			t.applied.forget(func(string) bool { return true })
		} else {
			failed = append(failed, t.report("", base.OneLine(err.Error())))
			for _, section := range cfg.Templates {
				errs[section.Name] = err
			}
		}
	}
	t.active.Store(len(t.list) > 0)
	if len(t.list) > 0 {
		t.snapshot = t.deps.Directory.Snapshot()
		t.renderedServices = t.snapshot.WithLastKnown(t.renderedServices)
	}
	for i := range t.list {
		if err := t.write(ctx, &t.list[i]); ctx.Err() != nil {
			return errs
		} else if errors.Is(err, errTargetRetained) { // unresponsivePeerProblems already reports this case.
			errs[t.list[i].Name] = err
		} else if err != nil {
			errs[t.list[i].Name] = err
			name := t.list[i].Name
			failed = append(failed, t.report(name, "template:"+name+" is not applied: "+base.OneLine(err.Error())))
		}
	}
	t.problems.Store(&failed)
	t.lastErrors.Store(&errs)
	return errs
}

// report returns the problem for a template failure. It also writes the failure to the log and the history,
// unless the last update had the same failure.
func (t *Templates) report(name, text string) doctor.Problem {
	p := doctor.Problem{
		Severity: doctor.Error,
		Check:    doctor.Services,
		Problem:  text,
		Hint:     "correct the template or its target, then run supervisorctl reread",
		Instance: "template " + name,
	}
	if !slices.ContainsFunc(*t.problems.Load(), p.Equal) {
		t.deps.Log.Error(text)
		t.deps.History.Add(history.Record{Kind: history.Config, Text: text})
	}
	return p
}
