package supvisors

import (
	"context"
	"log/slog"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/rpc"
)

// These headers identify the kinds of message that a Feed publishes. Supvisors uses the same names.
const (
	headerSupvisors   = "supvisors"
	headerInstance    = "instance"
	headerApplication = "application"
	headerProcess     = "process"
	headerEvent       = "event"
)

var feedHeaders = []string{headerSupvisors, headerInstance, headerApplication, headerProcess, headerEvent}

// The last message about a process or application that was removed from the configuration has the state
// DELETED. Its code is -1 for a process and 4 for an application.
const (
	deletedName        = "DELETED"
	deletedProcess     = -1
	deletedApplication = 4
)

// Subscribers receives the messages of the event interface. Publish must not block, and must not retain body
// after it returns.
type Subscribers interface {
	Wants(header string) bool
	Publish(header string, body []byte)
}

// Feed publishes changes in the cluster as messages of Supvisors' event interface. It derives event messages
// from the facts in each cluster view, and status messages from the differences between two consecutive views.
// It only encodes messages that a subscriber wants.
type Feed struct {
	s           *service
	log         *slog.Logger
	subscribers Subscribers
	last        *cluster.View
	// read is the cursor that marks which facts of the cluster views have been consumed.
	read uint64
	// state is the cluster state that was published last.
	state SupvisorsState
	// isStateStale is true if the last view was not published, so that state is out of date.
	isStateStale bool
}

// NewFeed returns the Feed of a node.
func NewFeed(c Cluster, log *slog.Logger, to Subscribers) *Feed {
	return &Feed{s: &service{node: c}, log: log, subscribers: to}
}

// Run publishes the changes in each new cluster view until ctx is canceled. It closes views when it returns.
func (f *Feed) Run(ctx context.Context, views *node.Watch) {
	defer views.Close()
	for {
		select {
		case v := <-views.C:
			f.publishChanges(v)
		case <-ctx.Done():
			return
		}
	}
}

// publishChanges publishes the differences between v and the previous cluster view.
func (f *Feed) publishChanges(v *cluster.View) {
	before, facts := f.last, v.UnreadFacts(&f.read)
	f.last = v
	if before == nil || !slices.ContainsFunc(feedHeaders, f.subscribers.Wants) {
		f.isStateStale = true
		return
	}
	// Some views were skipped, so the baseline for the comparison must be recomputed.
	if f.isStateStale {
		f.state = f.s.state(before)
		f.isStateStale = false
	}
	f.publishProcesses(before, v, facts)
	f.publishInstances(before, v)
}

func (f *Feed) publishInstances(before, v *cluster.View) {
	changed := false
	// Nodes are never removed from the view, so only additions and changes need handling.
	for _, n := range v.Instances {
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
	previous := f.state
	previous.NowMonotonic = state.NowMonotonic
	if !reflect.DeepEqual(previous, state) {
		f.state = state
		f.publish(headerSupvisors, state)
	}
}

// publishProcesses publishes three messages for each changed process, in the same order as Supvisors: the
// event, the process status and the application status.
func (f *Feed) publishProcesses(before, v *cluster.View, facts []cluster.Fact) {
	factsByProcess := map[process.Namespec][]cluster.Fact{}
	for _, fact := range facts {
		factsByProcess[fact.Process] = append(factsByProcess[fact.Process], fact)
	}
	for old, app := range cluster.DiffSorted(before.ListedApplications(), v.ListedApplications(),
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
		// isPublished is true once the application status was published. changed is true if a process was added or
		// removed, in which case the application status must be published after the loop.
		isPublished, changed := false, false
		for was, is := range cluster.DiffSorted(oldList, list, func(a, b *cluster.ProcessView) int {
			return strings.Compare(a.Namespec.Process, b.Namespec.Process)
		}) {
			happened := was != nil && f.publishEvents(factsByProcess[was.Namespec], is)
			switch {
			case !f.publishProcess(was, is, happened):
			case was == nil || is == nil:
				changed = true
			default:
				f.publish(headerApplication, f.s.applicationInfo(app))
				isPublished = true
			}
		}
		switch {
		case app == nil:
			info := f.s.applicationInfo(old)
			info.StateCode = deletedApplication
			info.StateName = deletedName
			f.publish(headerApplication, info)
		case changed || old == nil || !isPublished &&
			(old.State != app.State || old.Major != app.Major || old.Minor != app.Minor):
			f.publish(headerApplication, f.s.applicationInfo(app))
		}
	}
}

// publishProcess publishes the status of a process if the status has changed or if happened is true. It reports
// whether it published the status.
func (f *Feed) publishProcess(was, is *cluster.ProcessView, happened bool) bool {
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

// ProcessEvent is the message for a state change of a process on one node. Now and NowMono come from the clocks
// of that node.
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

// LocalEvents returns an event handler for a daemon without a cluster. The handler publishes a ProcessEvent for
// each state change of a process, and no status messages.
func LocalEvents(identifier string, to Subscribers) func(event.Event) {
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
			// Supervisor's STARTING event has no PID, because it is sent before the child exists.
			pid = 0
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
		// Encoding strings and numbers cannot fail.
		if err == nil {
			to.Publish(headerEvent, body)
		}
	}
}

// publishEvents publishes a ProcessEvent for each state change of a process. Changes caused by a node joining
// or leaving the cluster produce no event; only the process status shows them. The result reports whether a
// process status message must follow, which Supvisors sends after every event except the enabling or disabling
// of a program.
func (f *Feed) publishEvents(facts []cluster.Fact, is *cluster.ProcessView) (happened bool) {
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
				NowMono:   mono.Mono(is.UpdatedAt),
				EventMono: mono.Mono(now),
				ExtraArgs: is.ExtraArgs,
			})
			happened = true
		case fact.Kind == cluster.ProcessChanged && fact.Was != nil && fact.State == cluster.InstanceRunning:
			info, state := fact.Was, deletedProcess
			if fact.Is != nil {
				if !isEvent(fact.Was, fact.Is) {
					continue
				}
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
				// As in Supervisor's events, this is the PID of the child that has just exited.
				pid = fact.Was.PID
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

// isEvent reports whether a new status of a process is an event for subscribers. A node also sends a status when only
// a detail changes that no event shows, such as a lease, the result of a check or a job's next run.
func isEvent(was, is *cluster.ProcessInfo) bool {
	switch {
	case was.State != is.State, was.Disabled != is.Disabled, was.ExtraArgs != is.ExtraArgs:
		return true
	case is.State == process.Fatal && !is.IsReplica && !is.Job:
		return true // A start that cannot even be attempted may change nothing but the time of the status.
	case is.State == process.Starting: // This event has no PID, so the spawn after a wait adds nothing.
		return false
	}
	return was.PID != is.PID || was.Start != is.Start || was.SpawnErr != is.SpawnErr
}

// publish encodes value as JSON and publishes it, unless no subscriber wants messages with this header.
func (f *Feed) publish(header string, value any) {
	if !f.subscribers.Wants(header) {
		return
	}
	body, err := rpc.AppendJSON(nil, value)
	if err != nil {
		f.log.Error("cannot encode a message for the event interface", "header", header, "error", err)
		return
	}
	f.subscribers.Publish(header, body)
}
