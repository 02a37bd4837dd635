package dns

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/discovery"
	"github.com/supvisors/supvisors/internal/discovery/render"
	"github.com/supvisors/supvisors/internal/history"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/event"
)

const (
	// calm is how long changes are gathered before the files are written.
	calm = 500 * time.Millisecond
	// diskPatience is how long the start and the end of the daemon wait for a disk.
	diskPatience = 2 * time.Second
)

// templates keeps the targets of [template:x] up to date. It writes one after the other, because one check may read several of them.
type templates struct {
	base    *base.Base
	changed chan struct{}                 // has a token after a change of a process of this node, or of the configuration
	calls   chan func(context.Context)    // run on the goroutine that writes the targets
	reread  atomic.Pointer[config.Config] // whose templates are to be loaded; nil for none
	active  atomic.Bool                   // there are templates
	failed  atomic.Pointer[[]doctor.Problem]
	stop    context.CancelFunc
	ended   chan struct{}

	applied    appliedTargets
	lastErrors atomic.Pointer[map[string]error] // the result of the last update; nil before the first

	list      []render.Template
	written   discovery.Services  // the endpoints with which the templates were last rendered
	snapshot  *discovery.Snapshot // from which written was derived
	owned     map[string]bool     // the targets whose text this daemon has made
	peerTimer <-chan time.Time    // fires after peerTimeout; nil from then on
}

// open writes the files before any program starts, and has them follow from then on.
func (t *templates) open(b *base.Base) (err error) {
	t.base = b
	t.changed = make(chan struct{}, 1)
	t.calls = make(chan func(context.Context))
	t.owned = map[string]bool{}
	if b.Cluster != nil {
		t.peerTimer = time.After(peerTimeout)
	}
	b.Templates = t
	if b.Before != "" { // the programs run, and an upgrade does not fail for a source that was edited meanwhile
		t.reread.Store(b.Config)
	} else if t.list, err = render.Load(b.Config); err != nil {
		return err
	}
	t.failed.Store(new([]doctor.Problem))
	b.AddProblems(func() []doctor.Problem { return *t.failed.Load() })
	b.AddProblems(t.driftProblems)
	b.OnReread(func(cfg *config.Config) {
		t.reread.Store(cfg)
		t.wake()
	})
	b.OnChange(func(ev event.Event) {
		switch ev.(type) {
		case event.StateChanged, event.HealthChanged:
			if t.active.Load() {
				t.wake()
			}
		}
	})
	if len(t.list) > 0 {
		begun := t.begin()
		select {
		case <-begun:
		case <-time.After(time.Duration(len(t.list))*(render.Timeout+checkLimit) + diskPatience):
			b.Log.Warn("the programs start before all templates are written: a disk does not answer")
		}
	}
	return nil
}

func (t *templates) wake() {
	select {
	case t.changed <- struct{}{}:
	default:
	}
}

// begin starts the work, unless it goes on already. The channel is closed when each target was written once.
func (t *templates) begin() <-chan struct{} {
	if t.stop != nil {
		return nil
	}
	ctx, stop := context.WithCancel(context.Background())
	begun := make(chan struct{})
	t.stop = stop
	t.ended = make(chan struct{})
	go func() {
		defer close(t.ended)
		t.update(ctx)
		close(begun)
		for ctx.Err() == nil {
			t.awaitWork(ctx)(ctx)
		}
	}()
	return begun
}

// end ends a check that runs, which brings the former file back.
func (t *templates) end() {
	if t.stop == nil {
		return
	}
	t.stop()
	select {
	case <-t.ended:
	case <-time.After(diskPatience):
	}
}

// awaitWork returns the next thing to do: a call, or an update once the targets may be out of date and it is calm.
func (t *templates) awaitWork(ctx context.Context) func(context.Context) {
	nothing := func(context.Context) {}
	var views <-chan *cluster.View
	if c := t.base.Cluster; c != nil && len(t.list) > 0 {
		watch := c.Node.Watch(1)
		defer watch.Close()
		views = watch.C
	}
	for t.reread.Load() == nil && (len(t.list) == 0 || t.isCurrent()) {
		select {
		case <-views:
		case <-t.peerTimer:
			t.peerTimer = nil
			if len(t.list) > 0 && !t.snapshot.IsComplete() && t.base.Supervisor.State() == supervisor.Running {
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
	case <-time.After(calm):
		return func(ctx context.Context) { t.update(ctx) }
	case call := <-t.calls:
		return call
	case <-ctx.Done():
		return nothing
	}
}

// isCurrent reports whether the endpoints are those in the targets. A daemon that ends leaves its files as they were while its programs ran.
func (t *templates) isCurrent() bool {
	return t.base.Supervisor.State() != supervisor.Running || t.snapshot.Equal(t.base.Service.Directory.Snapshot())
}

// update takes in the templates of the last reread, and writes all targets. It returns the error of each template
// that is not applied, by its name.
func (t *templates) update(ctx context.Context) map[string]error {
	errs := map[string]error{}
	var failed []doctor.Problem
	if cfg := t.reread.Swap(nil); cfg != nil {
		if list, err := render.Load(cfg); err == nil {
			t.list = list
			t.applied.forget(func(string) bool { return true })
		} else {
			failed = append(failed, t.report(base.OneLine(err.Error())))
			for _, section := range cfg.Templates {
				errs[section.Name] = err
			}
		}
	}
	t.active.Store(len(t.list) > 0)
	if len(t.list) > 0 {
		t.snapshot = t.base.Service.Directory.Snapshot()
		t.written = t.snapshot.WithLastKnown(t.written)
	}
	for i := range t.list {
		if err := t.write(ctx, &t.list[i]); ctx.Err() != nil {
			return errs
		} else if errors.Is(err, errKept) { // Doctor has a warning about the peers.
			errs[t.list[i].Name] = err
		} else if err != nil {
			errs[t.list[i].Name] = err
			failed = append(failed, t.report("template:"+t.list[i].Name+" is not applied: "+base.OneLine(err.Error())))
		}
	}
	t.failed.Store(&failed)
	t.lastErrors.Store(&errs)
	return errs
}

// report puts a failure into the log and the history, unless it is known already.
func (t *templates) report(text string) doctor.Problem {
	p := doctor.Problem{
		Severity: doctor.Error,
		Check:    doctor.Services,
		Problem:  text,
		Cure:     "correct the template or its target, then run supervisorctl reread",
	}
	if !slices.Contains(*t.failed.Load(), p) {
		t.base.Log.Error(text)
		t.base.History.Add(history.Record{Kind: history.Config, Text: text})
	}
	return p
}
