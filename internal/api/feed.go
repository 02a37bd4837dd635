package api

import (
	"context"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/node"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/rpc"
)

// The headers of the messages that a Feed makes, as Supvisors names them.
const (
	headerSupvisors   = "supvisors"
	headerInstance    = "instance"
	headerApplication = "application"
	headerProcess     = "process"
	headerEvent       = "event"
)

var feedHeaders = []string{headerSupvisors, headerInstance, headerApplication, headerProcess, headerEvent}

// The state of what is not configured any more, in the last message about it: DELETED is -1 for a process and 4 for an application.
const (
	deletedName        = "DELETED"
	deletedProcess     = -1
	deletedApplication = 4
)

// Audience receives the messages of the event interface. Publish must not wait; the body is only good during the call.
type Audience interface {
	Wants(header string) bool
	Publish(header string, body []byte)
}

// Feed tells an Audience what changes in the cluster, in the messages of Supvisors' event interface. The facts of a View tell what has happened. What is
// not shown as it was in the last View is sent as it is now. A message that the Audience does not want is not made.
type Feed struct {
	s     *supvisors
	to    Audience
	last  *cluster.View
	read  uint64         // see cluster.View.News
	state SupvisorsState // as it was told last
	// untold is set when nobody wanted to hear of the last View.
	untold bool
}

// NewFeed returns the Feed of the node in deps.
func NewFeed(deps Deps, to Audience) *Feed {
	return &Feed{s: &supvisors{node: deps.Cluster, options: deps.Options, deps: deps}, to: to}
}

// Run feeds the audience until ctx ends.
func (f *Feed) Run(ctx context.Context, views *node.Watch) {
	defer views.Close()
	for {
		select {
		case v := <-views.C:
			f.show(v)
		case <-ctx.Done():
			return
		}
	}
}

// show tells the difference to the last View.
func (f *Feed) show(v *cluster.View) {
	before, facts := f.last, v.News(&f.read)
	f.last = v
	if before == nil || !slices.ContainsFunc(feedHeaders, f.to.Wants) {
		f.untold = true
		return
	}
	if f.untold { // since when, nobody knows
		f.state = f.s.state(before)
		f.untold = false
	}
	f.processes(before, v, facts)
	f.instances(before, v)
}

func (f *Feed) instances(before, v *cluster.View) {
	changed := false
	for _, n := range v.Instances { // none ever goes
		old := before.Instance(n.Identifier)
		if old == n {
			continue
		}
		changed = true
		if now := f.s.instanceInfo(n); old == nil || now != f.s.instanceInfo(old) {
			f.publish(headerInstance, now)
		}
	}
	if !changed {
		return
	}
	state := f.s.state(v)
	told := f.state
	told.NowMonotonic = state.NowMonotonic
	if !reflect.DeepEqual(told, state) {
		f.state = state
		f.publish(headerSupvisors, state)
	}
}

// processes tells of each process what Supvisors tells after a process event: the event, the process, the application.
func (f *Feed) processes(before, v *cluster.View, facts []cluster.Fact) {
	news := map[process.Namespec][]cluster.Fact{}
	for _, fact := range facts {
		news[fact.Process] = append(news[fact.Process], fact)
	}
	for old, app := range cluster.Different(before.Applications, v.Applications,
		func(a, b *cluster.ApplicationView) int {
			return strings.Compare(a.Name, b.Name)
		}) {
		var oldList, list []*cluster.ProcessView
		if old != nil {
			oldList = old.Processes
		}
		if app != nil {
			list = app.Processes
		}
		told, changed := false, false // of the application by now, and after that
		for was, is := range cluster.Different(oldList, list, func(a, b *cluster.ProcessView) int {
			return strings.Compare(a.Namespec.Process, b.Namespec.Process)
		}) {
			happened := was != nil && f.events(news[was.Namespec], is)
			switch {
			case !f.process(was, is, happened):
			case was == nil || is == nil:
				changed = true
			default:
				f.publish(headerApplication, f.s.applicationInfo(app))
				told = true
			}
		}
		switch {
		case app == nil:
			info := f.s.applicationInfo(old)
			info.StateCode = deletedApplication
			info.StateName = deletedName
			f.publish(headerApplication, info)
		case changed || old == nil || !told &&
			(old.State != app.State || old.Major != app.Major || old.Minor != app.Minor):
			f.publish(headerApplication, f.s.applicationInfo(app))
		}
	}
}

// process tells the state of a process when it has changed, or when something has happened to the process, and reports whether that is so.
func (f *Feed) process(was, is *cluster.ProcessView, happened bool) bool {
	switch {
	case is == nil:
		info := f.s.processInfo(was)
		info.StateCode = deletedProcess
		info.StateName = deletedName
		f.publish(headerProcess, info)
		return true
	case !happened && was != nil && was.Shown == is.Shown && was.Expected == is.Expected &&
		was.ExtraArgs == is.ExtraArgs && slices.Equal(was.Running, is.Running):
		return false
	}
	f.publish(headerProcess, f.s.processInfo(is))
	return true
}

// ProcessEvent is what happened to a process on one instance. The times of now are those of that instance.
type ProcessEvent struct {
	Identifier string  `xmlrpc:"identifier"`
	Nick       string  `xmlrpc:"nick_identifier"`
	Group      string  `xmlrpc:"group"`
	Name       string  `xmlrpc:"name"`
	State      int     `xmlrpc:"state"`
	Expected   bool    `xmlrpc:"expected"`
	SpawnErr   string  `xmlrpc:"spawnerr"`
	Now        float64 `xmlrpc:"now"`
	NowMono    float64 `xmlrpc:"now_monotonic"`
	EventMono  float64 `xmlrpc:"event_mtime"`
	PID        int     `xmlrpc:"pid"`
	ExtraArgs  string  `xmlrpc:"extra_args"`
	Disabled   bool    `xmlrpc:"disabled"`
}

// LocalEvents returns a function that tells an audience what happens to the processes of a daemon without a cluster: the event
// messages alone.
func LocalEvents(identifier string, to Audience) func(event.Event) {
	clock := node.NewClock()
	return func(ev event.Event) {
		change, ok := ev.(event.StateChanged)
		if !ok || !to.Wants(headerEvent) {
			return
		}
		now := time.Now()
		info := change.Info
		pid := change.PID
		if info.State == process.Starting {
			pid = 0 // as in Supervisor's events: there was no child when it began
		}
		body, err := rpc.AppendJSON(nil, ProcessEvent{
			Identifier: identifier,
			Nick:       identifier,
			Group:      info.Group,
			Name:       info.Name,
			State:      int(info.State),
			Expected:   info.Expected,
			SpawnErr:   info.SpawnErr,
			Now:        node.Wall(now),
			NowMono:    clock.Mono(now),
			EventMono:  clock.Mono(now),
			PID:        pid,
			ExtraArgs:  info.ExtraArgs,
			Disabled:   info.Disabled,
		})
		if err == nil { // strings and numbers always have a form
			to.Publish(headerEvent, body)
		}
	}
}

// events tells what has happened to a process. What an instance brings when it joins has not happened now, and what is lost with one did not happen to the
// process: its state tells it. It reports whether a process message must follow, which Supvisors sends after every
// event except that of enabling or disabling a program.
func (f *Feed) events(facts []cluster.Fact, is *cluster.ProcessView) (happened bool) {
	now, mono := time.Now(), f.s.node.Clock()
	for _, fact := range facts {
		switch {
		case fact.Kind == cluster.ProcessForced && is != nil && fact.Forced.Reason != "":
			f.publish(headerEvent, ProcessEvent{
				Group:     fact.Process.Group,
				Name:      fact.Process.Process,
				State:     int(fact.Forced.State),
				SpawnErr:  fact.Forced.Reason,
				Now:       node.Wall(now),
				NowMono:   mono.Mono(is.Heard),
				EventMono: mono.Mono(now),
				ExtraArgs: is.ExtraArgs,
			})
			happened = true
		case fact.Kind == cluster.ProcessChanged && fact.Was != nil && fact.State == cluster.InstanceRunning:
			info, state := fact.Was, deletedProcess
			if fact.Is != nil {
				info = fact.Is
				state = int(fact.Is.State)
				// A start that fails at once leads from FATAL to FATAL, so an equal state does not rule out a change.
				isOnlyDisability := fact.Is.State == fact.Was.State && fact.Is.Disabled != fact.Was.Disabled
				happened = happened || !isOnlyDisability
			}
			pid := 0
			switch process.State(state) {
			case process.Running, process.Stopping:
				pid = info.PID
			case process.Backoff, process.Exited, process.Stopped:
				pid = fact.Was.PID // of the child that has ended, as in Supervisor's events
			}
			f.publish(headerEvent, ProcessEvent{
				Identifier: fact.Node.Identifier,
				Nick:       fact.Node.Nick,
				Group:      info.Group,
				Name:       info.Name,
				State:      state,
				Expected:   info.Expected,
				SpawnErr:   info.SpawnErr,
				Now:        info.Now,
				NowMono:    info.NowMono,
				EventMono:  mono.Mono(now),
				PID:        pid,
				ExtraArgs:  info.ExtraArgs,
				Disabled:   info.Disabled,
			})
		}
	}
	return happened
}

// publish publishes a message if anybody wants it.
func (f *Feed) publish(header string, value any) {
	if !f.to.Wants(header) {
		return
	}
	body, err := rpc.AppendJSON(nil, value)
	if err != nil {
		f.s.deps.Log.Error("message of the event interface cannot be made", "header", header, "error", err)
		return
	}
	f.to.Publish(header, body)
}
