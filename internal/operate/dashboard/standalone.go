package dashboard

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/rules"
)

// maxQueuedChanges limits the queue of process changes. If the queue overflows, the dashboard rescans all
// processes.
const maxQueuedChanges = 512

// changeQueue buffers the process changes of a standalone supervisor, which has no cluster to publish Views.
type changeQueue struct {
	wake      chan struct{} // signaled when the queue becomes non-empty
	factCount uint64        // number of cluster facts generated so far

	mu          sync.Mutex
	changes     []process.Info // in chronological order for each process
	needsRescan bool           // set if all processes must be read again
	// lastExits holds the last exit of each process. Until the first HTTP request, nothing else is recorded.
	// After that request, lastExits is nil.
	lastExits map[process.Namespec]process.Info
}

// HandleEvent queues an event of a standalone supervisor. It never blocks.
func (d *Dashboard) HandleEvent(ev event.Event) {
	switch ev := ev.(type) {
	case event.StateChanged:
		d.queue.add(&ev.Info)
	case event.HealthChanged:
		d.queue.add(&ev.Info)
	case event.ProcessRemoved:
		d.queue.remove(func(ns process.Namespec) bool { return ns == ev.Info.Namespec() })
	case event.GroupRemoved:
		d.queue.remove(func(ns process.Namespec) bool { return ns.Group == ev.Group })
	case event.ProcessLog, event.ProcessCommunication, event.RemoteCommunication, event.Tick:
	default:
		d.queue.add(nil)
	}
}

// HandleWait queues the update of a standalone process that has begun to wait for something different. It never
// blocks.
func (d *Dashboard) HandleWait(info process.Info) { d.queue.add(&info) }

// add queues a change of a process. A nil change stands for any other event and forces a rescan.
func (h *changeQueue) add(change *process.Info) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.lastExits != nil {
		if change != nil && (change.State == process.Exited || change.State == process.Backoff) {
			h.lastExits[change.Namespec()] = *change
		}
		return
	}
	first := len(h.changes) == 0 && !h.needsRescan
	if change != nil && len(h.changes) < maxQueuedChanges && !h.needsRescan {
		h.changes = append(h.changes, *change)
	} else {
		h.changes = nil
		h.needsRescan = true
	}
	if first {
		wakeup.Send(h.wake)
	}
}

// remove queues the removal of processes.
func (h *changeQueue) remove(isRemoved func(process.Namespec) bool) {
	h.add(nil)
	h.mu.Lock()
	defer h.mu.Unlock()
	for ns := range h.lastExits {
		if isRemoved(ns) {
			delete(h.lastExits, ns)
		}
	}
}

func (h *changeQueue) take() (changes []process.Info, reset bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	changes = h.changes
	reset = h.needsRescan
	h.changes = nil
	h.needsRescan = false
	return changes, reset
}

// startQueueing makes add queue all future changes. It returns the process exits that were recorded until now.
func (h *changeQueue) startQueueing() (ends map[process.Namespec]process.Info) {
	h.mu.Lock()
	defer h.mu.Unlock()
	ends, h.lastExits = h.lastExits, nil
	return ends
}

// initStandalone builds the first View of a standalone supervisor and restores the history that can be derived
// from its processes.
func (d *Dashboard) initStandalone(launched float64) {
	defer close(d.ready)
	ends := d.queue.startQueueing()
	v := d.rescan(nil)
	d.mu.Lock()
	defer d.mu.Unlock()
	d.view = v
	d.published = v
	d.past.update(v, launched)
	for _, p := range d.cfg.Supervisor.Counted() {
		var end *cluster.ProcessInfo
		if info, ended := ends[p.Info.Namespec()]; ended {
			end = localProcessInfo(supervisor.Process{Info: info, Spec: p.Spec})
		}
		d.past.restoreProcess(localProcessInfo(p.Process), end, int(p.Counts.Ups))
	}
}

// applyQueuedChanges applies the queued changes to the View in rounds: the first change of each process, then
// the second, and so on. No state is skipped, and starting thousands of programs takes only a few rounds.
func (d *Dashboard) applyQueuedChanges() {
	changes, reset := d.queue.take()
	for len(changes) > 0 && !reset {
		var step, later []process.Info
		seen := map[process.Namespec]bool{}
		for _, info := range changes {
			if name := info.Namespec(); !seen[name] {
				seen[name] = true
				step = append(step, info)
			} else {
				later = append(later, info)
			}
		}
		v, ok := d.viewWithChanges(d.current(), step)
		reset = !ok
		if ok {
			d.applyStandaloneView(v)
		}
		changes = later
	}
	if reset {
		d.applyStandaloneView(d.rescan(d.current()))
	}
}

// rescan is like standaloneView, but first waits for the changes whose events the queue has dropped. No later event
// would bring them into the View.
func (d *Dashboard) rescan(before *cluster.View) *cluster.View {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	d.cfg.Supervisor.AwaitAnnouncedChanges(ctx)
	return d.standaloneView(before)
}

// applyStandaloneView makes v the current View. It first generates the facts (change events) that the cluster
// core would have produced.
func (d *Dashboard) applyStandaloneView(v *cluster.View) {
	v.Facts = nil
	send := func(f cluster.Fact) {
		d.queue.factCount++
		f.Number = d.queue.factCount
		f.Node = v.Self.Identity
		f.State = v.Self.State
		v.Facts = append(v.Facts, f)
	}
	for was, is := range cluster.DiffSorted(d.current().Applications, v.Applications, byName) {
		var before []*cluster.ProcessView
		switch {
		case was == nil:
			send(cluster.Fact{Kind: cluster.ApplicationAdded, Process: process.Namespec{Group: is.Name}})
		case is == nil:
			send(cluster.Fact{Kind: cluster.ApplicationRemoved, Process: process.Namespec{Group: was.Name}})
			continue
		default:
			before = was.Processes
		}
		for old, p := range cluster.DiffSorted(before, is.Processes, byProcess) {
			f := cluster.Fact{Kind: cluster.ProcessChanged}
			if old != nil {
				f.Process = old.Namespec
				f.Was = old.Infos[0].Info
			}
			if p != nil {
				f.Process = p.Namespec
				f.Is = p.Infos[0].Info
			}
			if f.Was != nil || f.Is.State != process.Stopped {
				send(f)
			}
		}
	}
	d.applyView(v)
}

// viewWithChanges returns a copy of before with the changes applied, at most one per process. Unchanged objects
// are shared. It returns false if a changed process is not in the View yet.
func (d *Dashboard) viewWithChanges(before *cluster.View, changes []process.Info) (*cluster.View, bool) {
	v := *before
	v.Applications = slices.Clone(before.Applications)
	touched := map[int]*cluster.ApplicationView{}
	for _, info := range changes {
		i, found := slices.BinarySearchFunc(v.Applications, info.Group,
			func(a *cluster.ApplicationView, name string) int { return strings.Compare(a.Name, name) })
		if !found {
			return nil, false
		}
		app := touched[i]
		if app == nil {
			fresh := *v.Applications[i]
			fresh.Processes = slices.Clone(fresh.Processes)
			app = &fresh
			touched[i], v.Applications[i] = app, app
		}
		j, found := slices.BinarySearchFunc(app.Processes, info.Name, func(p *cluster.ProcessView, name string) int {
			return strings.Compare(p.Namespec.Process, name)
		})
		known, err := d.cfg.Supervisor.Process(info.Namespec())
		if !found || err != nil {
			return nil, false
		}
		known.Info = info
		app.Processes[j] = localProcessView(v.Self.Identifier, known)
	}
	for _, app := range touched {
		app.State = stateOf(app)
	}
	return &v, true
}

// standaloneView represents a standalone supervisor as a one-node cluster without rules. Unchanged objects are
// shared with before, which may be nil.
func (d *Dashboard) standaloneView(before *cluster.View) *cluster.View {
	name := d.cfg.Supervisor.Identifier()
	v := &cluster.View{}
	if before != nil {
		v.Self = before.Self
	} else {
		v.Self = &cluster.InstanceView{
			Identity: cluster.Identity{Identifier: name, Nick: name},
			State:    cluster.InstanceRunning,
		}
	}
	v.Instances = []*cluster.InstanceView{v.Self}
	var app *cluster.ApplicationView
	for _, p := range d.cfg.Supervisor.Processes() { // sorted by group
		if app == nil || app.Name != p.Info.Group {
			app = &cluster.ApplicationView{Name: p.Info.Group, Rules: rules.Application{}}
			v.Applications = append(v.Applications, app)
		}
		app.Processes = append(app.Processes, localProcessView(name, p))
	}
	for i, app := range v.Applications {
		app.State = stateOf(app)
		if before != nil {
			v.Applications[i] = reuseUnchanged(before.Application(app.Name), app)
		}
	}
	return v
}

// localProcessInfo converts p to a ProcessInfo, omitting fields that change merely because time passes.
func localProcessInfo(p supervisor.Process) *cluster.ProcessInfo {
	return new(node.Clock{}.ProcessInfo(node.LocalProcess(p), time.Time{}))
}

func localProcessView(self string, p supervisor.Process) *cluster.ProcessView {
	info := localProcessInfo(p)
	ns := info.Namespec()
	v := &cluster.ProcessView{
		Namespec:    ns,
		State:       info.State,
		Shown:       info.State,
		Expected:    info.Expected,
		ExtraArgs:   info.ExtraArgs,
		IsReplica:   info.IsReplica,
		Identifiers: []string{self},
		Infos:       []cluster.ProcessAt{{Identifier: self, Info: info}},
	}
	if info.State.IsRunning() || info.State == process.Stopping {
		v.Running = []string{self}
	}
	return v
}

func stateOf(app *cluster.ApplicationView) cluster.ApplicationState {
	state := cluster.ApplicationStopped
	for _, p := range app.Processes {
		switch p.Shown {
		case process.Stopping:
			return cluster.ApplicationStopping
		case process.Starting, process.Backoff:
			state = cluster.ApplicationStarting
		case process.Running:
			if state == cluster.ApplicationStopped {
				state = cluster.ApplicationRunning
			}
		}
	}
	return state
}

// reuseUnchanged returns old if the application has not changed. Otherwise it returns app, with its unchanged
// processes replaced by the objects of old.
func reuseUnchanged(old, app *cluster.ApplicationView) *cluster.ApplicationView {
	if old == nil {
		return app
	}
	same := len(old.Processes) == len(app.Processes) && old.State == app.State
	for i, p := range app.Processes {
		j, found := slices.BinarySearchFunc(old.Processes, p.Namespec.Process,
			func(q *cluster.ProcessView, name string) int {
				return strings.Compare(q.Namespec.Process, name)
			})
		if found && *old.Processes[j].Infos[0].Info == *p.Infos[0].Info {
			app.Processes[i] = old.Processes[j]
		}
		same = same && app.Processes[i] == old.Processes[i]
	}
	if same {
		return old
	}
	return app
}

func byName(a, b *cluster.ApplicationView) int { return strings.Compare(a.Name, b.Name) }

func byProcess(a, b *cluster.ProcessView) int {
	return strings.Compare(a.Namespec.Process, b.Namespec.Process)
}
