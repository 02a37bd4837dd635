package agreement

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sort"
	"sync"
	"sync/atomic"
	"time"
	"uuid"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state/history/eventlog"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/rest/agent"
)

// These constants limit how many archived agreements and instances are retained.
const (
	maxAgreements = 1000
	maxInstances  = 100
)

// Config holds the dependencies of a [History]. Path, Log, Supervisor, Node and Application are required. The
// functions are called from any goroutine and must not block.
type Config struct {
	// Path is the history file. Its directory must exist.
	Path       string
	Log        *eventlog.Log
	Supervisor Supervisor
	// Cluster is nil on a standalone node.
	Cluster     Cluster
	Node        func() eventlog.Node
	Application func(group string) agent.Application
	// Definition returns the RecordID of a group's current configuration. It may be nil.
	Definition func(group string) string
	// Exchange returns the URL of the Master, or "" if there is no Master. It is nil on a standalone node.
	Exchange func() string
	// Environment returns the environment of a process. If it is nil, agreements record no environment.
	Environment func(*process.Spec) map[string]string
	// ContainerID returns the container ID to report for a process. If it is nil, the ID stays empty.
	ContainerID func(process.Info) string
	// All enables agreements for all applications, not only for those that the cluster manages.
	All    bool
	Logger *slog.Logger
}

// Supervisor is the subset of *supervisor.Supervisor that a History uses.
type Supervisor interface {
	Process(process.Namespec) (supervisor.Process, error)
	Group(name string) (supervisor.Group, error)
	Processes() []supervisor.Process
}

// Cluster is the subset of *node.Node that a History uses.
type Cluster interface{ View() *cluster.View }

// standalone is the Cluster of a daemon without a cluster. Its view has no applications.
type standalone struct{}

func (standalone) View() *cluster.View { return &cluster.View{Self: &cluster.InstanceView{}} }

// Events returns the event types that the subscription passed to Run must deliver.
func Events() []event.Type {
	return []event.Type{event.TypeProcessState, event.TypeProcessGroupRemoved, event.TypeProcessRemoved,
		event.TypeSupervisorStateChangeStopping}
}

// History records the agreements and instances of a node. Its methods are safe for concurrent use.
type History struct {
	cfg   Config
	inbox inbox
	// ids maps the name of each running or starting group to its value of type ids.
	ids       sync.Map
	published atomic.Pointer[snapshot]
	store     *store
	loopState
}

// loopState is the state that only the goroutine of Run accesses.
type loopState struct {
	apps map[string]*application
	// deadlines has the applications with a pending expectation.
	deadlines map[*application]struct{}
	watched   watched
	// draft is the next snapshot. Its live entries are outdated for the applications in dirty.
	draft snapshot
	dirty map[string]struct{}
	// unclosed has the agreements that the previous daemon left open.
	unclosed []*agent.Agreement
	// lost counts the events that the event bus has dropped.
	lost uint64
	// lostHandled is the value of lost at the last rescan.
	lostHandled uint64
	// stopping is true once the daemon is shutting down.
	stopping bool
	// changed is true if the archive in draft differs from the published snapshot.
	changed bool
}

// snapshot is the state that readers see. A published snapshot is immutable.
type snapshot struct {
	// live is keyed by group name.
	live map[string]live
	// archived has the closed agreements, oldest first.
	archived []*agent.Agreement
	ended    []*agent.Instance
}

// live is the current agreement and run of an application.
type live struct {
	// agreement is active or terminating, or nil.
	agreement *agent.Agreement
	// run is nil if no process of the application is running.
	run *run
}

// Open opens the history file, and creates it if necessary. If the file is unavailable, Open logs that and
// keeps the history in memory. The caller must call Run or Close.
func Open(cfg Config) *History {
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	if cfg.Cluster == nil {
		cfg.Cluster = standalone{}
	}
	h := &History{
		cfg:   cfg,
		inbox: newInbox(),
		loopState: loopState{
			apps:      map[string]*application{},
			deadlines: map[*application]struct{}{},
			dirty:     map[string]struct{}{},
			draft:     snapshot{live: map[string]live{}},
		},
	}
	h.watched.gone = map[string]bool{}
	s, agreements, instances := openStore(cfg)
	h.store = s
	for _, a := range agreements {
		if a.Archived {
			h.draft.archived = append(h.draft.archived, a)
		} else {
			h.unclosed = append(h.unclosed, a)
		}
	}
	archived := h.draft.archived
	sort.SliceStable(archived, func(i, j int) bool { return archived[i].Terminated < archived[j].Terminated })
	h.draft.ended = instances
	h.trim()
	h.publish()
	return h
}

// resumeAgreements continues the open agreements of the previous daemon whose applications are still running,
// as after an upgrade. It closes the others.
func (h *History) resumeAgreements() {
	all := h.cfg.Supervisor.Processes()
	for _, a := range h.unclosed {
		now := seconds(time.Now())
		i := slices.IndexFunc(all, func(p supervisor.Process) bool {
			app := h.cfg.Application(p.Info.Group)
			return p.Info.State.IsRunning() && a.Terminated == 0 && app.Workload() == a.Workload
		})
		if i >= 0 {
			app := h.application(all[i].Info.Group)
			app.agreement = &liveAgreement{Agreement: *a}
			h.markDirty(app)
			continue
		}
		a.ForceTerminated = now
		a.Archived = true
		if a.Terminated == 0 {
			a.Terminated, a.Reason, a.ReasonDescription = now, NodeLost, describe(NodeLost, "")
		}
		h.recordEnded(a)
		h.archiveAgreement(a)
	}
	h.unclosed = nil
}

// Close writes pending changes and closes the file. Run must have returned.
func (h *History) Close() error { return h.store.close() }

// Agreements returns the open agreements sorted by group, followed by the archived agreements, oldest first.
func (h *History) Agreements() []agent.Agreement {
	s := h.published.Load()
	var all []agent.Agreement
	for _, group := range slices.Sorted(maps.Keys(s.live)) {
		if a := s.live[group].agreement; a != nil {
			all = append(all, *a)
		}
	}
	for _, a := range s.archived {
		all = append(all, *a)
	}
	return all
}

// Agreement returns the ID of the agreement under which an application runs on this node. It also covers a
// start command that is still queued.
func (h *History) Agreement(group string) (id string, ok bool) {
	if a := h.published.Load().live[group].agreement; a != nil && a.Terminated == 0 {
		return a.ID, true
	}
	if h.needsAgreement(group) {
		return h.inbox.pendingAgreementID(group)
	}
	return "", false
}

// Starting returns the ID of the agreement under which a starting application will run, or "" if there is none.
// It does not block.
func (h *History) Starting(group string) string {
	id, ok := h.Agreement(group)
	// The cluster sent no start command, so the agreement will be a local one.
	if !ok && h.needsAgreement(group) {
		return h.idsOf(group).agreement
	}
	return id
}

// Instance returns the ID of the run of an application that is running or starting on this node. It does not
// block.
func (h *History) Instance(group string) string { return h.idsOf(group).run }

// ids holds the ID of a run, and the ID that its agreement gets if the start was local.
type ids struct{ agreement, run string }

// idsOf returns the IDs of a running or starting application, and generates them on first use. The process
// environment and the history thus get the same IDs, whichever needs them first.
func (h *History) idsOf(group string) ids {
	known, ok := h.ids.Load(group)
	if !ok {
		known, _ = h.ids.LoadOrStore(group, ids{agreement: h.newID(group), run: uuid.NewV4().String()})
	}
	return known.(ids)
}

// needsAgreement reports whether agreements are recorded for an application.
func (h *History) needsAgreement(group string) bool {
	app := h.view().Application(group)
	return h.cfg.All || app != nil && app.IsManaged()
}

func (h *History) view() *cluster.View { return h.cfg.Cluster.View() }

// Run records the history until ctx ends or sub is closed. watch may be nil.
func (h *History) Run(ctx context.Context, sub *event.Subscription, watch *node.Watch) {
	var views <-chan *cluster.View
	if watch != nil {
		views = watch.C
	}
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	defer h.publish()
	h.store.file.RemoveLegacyDB()
	h.resumeAgreements()
	if !h.drain(sub) {
		return
	}
	h.scanProcesses(true)
	for {
		h.catchUp()
		h.publish()
		timer.Reset(h.nextDeadline())
		select {
		case n, open := <-sub.C:
			if !open || !h.handleAndDrain(n, sub) {
				return
			}
		case <-h.inbox.wake:
			// All events that happened before this time are already in the subscription's queue.
			until := time.Now()
			if !h.drain(sub) {
				return
			}
			h.applyStartsWhile(func(s start) bool { return !s.at.After(until) })
		case v := <-views:
			h.handleView(v)
		case <-timer.C:
			h.expire(time.Now())
		case <-ctx.Done():
			h.drain(sub)
			return
		}
	}
}

// publishEvery is the maximum number of events between two published snapshots.
const publishEvery = 256

// handleAndDrain processes one event and then all queued events. It returns false if sub is closed.
func (h *History) handleAndDrain(n event.Notice, sub *event.Subscription) (open bool) {
	h.handleEvent(n)
	return h.drain(sub)
}

// drain processes all queued events. It returns false if sub is closed.
func (h *History) drain(sub *event.Subscription) (open bool) {
	for taken := 1; ; taken++ {
		select {
		case n, open := <-sub.C:
			if !open {
				return false
			}
			h.handleEvent(n)
		default:
			return true
		}
		if taken%publishEvery == 0 {
			h.publish()
		}
	}
}

func (h *History) handleEvent(n event.Notice) {
	switch ev := n.Event.(type) {
	case event.StateChanged:
		h.applyStartsWhile(func(s start) bool { return s.before(ev.Change) })
		h.handleChange(ev.Change)
	case event.GroupRemoved:
		h.remove(ev.Group)
	case event.ProcessRemoved:
		if app := h.apps[ev.Info.Group]; app != nil {
			app.drop(ev.Info.Name)
		}
	case event.SupervisorStopping:
		h.stopping = true
	}
	h.lost = n.Lost
}

// catchUp rescans the processes if the event bus has dropped events.
func (h *History) catchUp() {
	if h.lost > h.lostHandled {
		h.cfg.Logger.Warn("agreement history has missed events", "count", h.lost-h.lostHandled)
		h.lostHandled = h.lost
		h.scanProcesses(false)
	}
}

// markDirty marks an application for the next publish.
func (h *History) markDirty(app *application) { h.dirty[app.name] = struct{}{} }

// publish makes the changes visible to readers, and queues them for writing.
func (h *History) publish() {
	defer h.inbox.dropApplied()
	if len(h.dirty) == 0 && !h.changed {
		return
	}
	next := h.draft
	next.live = maps.Clone(h.draft.live)
	for name := range h.dirty {
		app := h.apps[name]
		if app == nil || app.agreement == nil && app.run == nil {
			delete(next.live, name)
			continue
		}
		now := live{}
		if a := app.agreement; a != nil {
			if a.published == nil {
				a.published = a.copy()
				h.store.put(agreementKey+a.ID, a.published)
			}
			now.agreement = a.published
		}
		if app.run != nil {
			r := *app.run
			now.run = &r
		}
		next.live[name] = now
	}
	clear(h.dirty)
	h.changed = false
	h.draft.live = next.live
	h.published.Store(&next)
}

// archiveAgreement adds a closed agreement to the archive and to the file.
func (h *History) archiveAgreement(a *agent.Agreement) {
	h.draft.archived = append(h.draft.archived, a)
	h.store.put(agreementKey+a.ID, a)
	h.trim()
}

func (h *History) archiveInstance(i *agent.Instance) {
	h.draft.ended = append(h.draft.ended, i)
	h.store.put(instanceKey+i.ID, i)
	h.trim()
}

// trim deletes the oldest archived agreements and instances that exceed the limits.
func (h *History) trim() {
	for ; len(h.draft.archived) > maxAgreements; h.draft.archived = h.draft.archived[1:] {
		h.store.put(agreementKey+h.draft.archived[0].ID, nil)
	}
	for ; len(h.draft.ended) > maxInstances; h.draft.ended = h.draft.ended[1:] {
		h.store.put(instanceKey+h.draft.ended[0].ID, nil)
	}
	h.changed = true
}
