package deploy

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"github.com/supvisors/supvisors/internal/apps/appdir"
	"github.com/supvisors/supvisors/internal/config"
)

// observations holds the running commands whose output does not count as written. The zero value is ready to use.
type observations struct {
	mu    sync.Mutex
	byApp map[string]*appObservations
	// next is the empty link that the next call of add fills in. It is nil until watch is first called.
	next *addition
}

// An addition records one call of add in a linked list. The observations hold only its tail, so a link is garbage
// collected once no result of watch has to read it.
type addition struct {
	app         string
	observation *appdir.Observation
	next        *addition // next is nil in the empty link at the end.
}

type appObservations struct {
	running []*appdir.Observation
	// finishing lets one command at a time update the app's record.
	finishing sync.Mutex
}

// watch returns a function that lists the observations of an app: those that were unfinished when watch was called, and
// all that were added since. A survey needs both, because a command may begin and even end while the survey runs.
func (o *observations) watch(app string) (list func() []*appdir.Observation) {
	o.mu.Lock()
	defer o.mu.Unlock()
	var seen []*appdir.Observation
	if of := o.byApp[app]; of != nil {
		seen = slices.Clone(of.running)
	}
	o.next = cmp.Or(o.next, &addition{})
	unread := o.next
	return func() []*appdir.Observation {
		o.mu.Lock()
		defer o.mu.Unlock()
		for ; unread.next != nil; unread = unread.next {
			if unread.app == app {
				seen = append(seen, unread.observation)
			}
		}
		return seen
	}
}

// add registers an observation. The returned function calls finish, and then removes the observation.
func (o *observations) add(app string, added *appdir.Observation, finish func()) (end func()) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.byApp == nil {
		o.byApp = map[string]*appObservations{}
	}
	of := cmp.Or(o.byApp[app], &appObservations{})
	of.running = append(of.running, added)
	o.byApp[app] = of
	if link := o.next; link != nil {
		o.next = &addition{}
		*link = addition{app: app, observation: added, next: o.next}
	}
	return func() {
		of.finishing.Lock()
		finish()
		of.finishing.Unlock()

		o.mu.Lock()
		defer o.mu.Unlock()
		of.running = slices.DeleteFunc(of.running, func(other *appdir.Observation) bool { return other == added })
		if len(of.running) == 0 {
			delete(o.byApp, app)
		}
	}
}

// observe calls begin before a command. The returned function records the command's output. A failure only makes that
// output count as written, so it stops no command.
func (a *apps) observe(
	ctx context.Context, app *config.App, begin func(appdir.Switch, context.Context) (*appdir.Observation, error),
) (end func()) {
	withSwitch := func(f func(appdir.Switch) error) error {
		err := a.inPathOf(app, func(dir appdir.Dir) error { return f(a.newSwitch(dir, 0)) })
		if err != nil {
			a.local.Log.Warn("cannot record which files a command has produced", "app", app.Name, "error", err)
		}
		return err
	}
	var o *appdir.Observation
	err := withSwitch(func(s appdir.Switch) (err error) {
		o, err = begin(s, ctx)
		return err
	})
	if err != nil || o == nil {
		return func() {}
	}
	return a.observations.add(app.Name, o, func() {
		_ = withSwitch(func(s appdir.Switch) error { return o.Finish(context.WithoutCancel(ctx), s) })
	})
}

func (a *apps) observeBuild(ctx context.Context, dir appdir.Dir) (end func()) {
	return a.observe(ctx, dir.App, appdir.Switch.ObserveBuild)
}

// ObserveRun keeps what a one-off command leaves in HOME from causing a refusal. The caller must call end after the
// command.
func (p *Part) ObserveRun(ctx context.Context, name string) (end func()) {
	app, isHere := p.Supervisor.Loaded().App(name)
	if !isHere {
		return func() {}
	}
	return p.apps.observe(ctx, &app, appdir.Switch.ObserveRun)
}
