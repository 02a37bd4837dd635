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

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/history/eventlog"
	"github.com/supvisors/supvisors/internal/node"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/rest/agent"
)

// What is kept of the past.
const (
	maxAgreements = 1000
	maxInstances  = 100
)

// Config is what a History works with. Path, Log, Supervisor, Node and Application are needed. The functions are called from any goroutine
// and must not wait.
type Config struct {
	Path        string // of the file; its directory exists
	Log         *eventlog.Log
	Supervisor  Supervisor
	Cluster     Cluster // nil without a cluster
	Node        func() eventlog.Node
	Application func(group string) agent.Application
	// Definition returns the RecordID of the present configuration of a group. nil knows none.
	Definition func(group string) string
	// Exchange returns the URL by which the Master is asked, "" without one. nil is a node without cluster.
	Exchange func() string
	// Environment returns what a process is started with, for the record. nil records nothing.
	Environment func(*process.Spec) map[string]string
	// ContainerID returns what stands for the container of a process. nil leaves it empty.
	ContainerID func(process.Info) string
	// All has agreements made with this node itself about what the cluster did not order.
	All    bool
	Logger *slog.Logger
}

// Supervisor is what a History wants to know of the process manager: *supervisor.Supervisor.
type Supervisor interface {
	Process(process.Namespec) (supervisor.Process, error)
	Group(name string) (supervisor.Group, error)
	Processes() []supervisor.Process
}

// Cluster is what it wants to know of the cluster: *node.Node.
type Cluster interface{ View() *cluster.View }

// Events are the types of events that the subscription given to Run brings.
func Events() []event.Type {
	return []event.Type{event.TypeProcessState, event.TypeProcessGroupRemoved, event.TypeProcessRemoved,
		event.TypeSupervisorStateChangeStopping}
}

// History is the history of a node. Its methods may be called from any goroutine.
type History struct {
	cfg   Config
	asked asked
	ids   sync.Map // ids by group, of what runs or is being started
	shown atomic.Pointer[shown]
	store *store
	book  // of Run
}

// book is what only the goroutine of Run knows.
type book struct {
	apps     map[string]*application
	overdue  map[*application]struct{} // those that something is expected of
	watched  watched
	past     shown // what is to be shown next, but for the live part of what was touched
	touched  map[string]struct{}
	left     []*agent.Agreement // that the last run of the daemon has not closed
	lost     uint64             // events that the bus has dropped
	missed   uint64             // of those it was told
	stopping bool               // the daemon is
	changed  bool               // past is not what is shown, even without what was touched
}

// shown is what readers see. It is never changed.
type shown struct {
	live     map[string]live    // by group
	archived []*agent.Agreement // oldest first
	ended    []*agent.Instance
}

// live is what is under way of an application.
type live struct {
	agreement *agent.Agreement // may be ending; nil for none
	run       *run             // nil when nothing runs
}

// Open opens the history, made if there is none. A file that the disk or another process withholds is in memory until Close, which is logged. Run
// or Close must follow.
func Open(cfg Config) *History {
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	h := &History{
		cfg:   cfg,
		asked: newAsked(),
		book: book{
			apps:    map[string]*application{},
			overdue: map[*application]struct{}{},
			touched: map[string]struct{}{},
			past:    shown{live: map[string]live{}},
		},
	}
	h.watched.gone = map[string]bool{}
	s, agreements, instances := openStore(cfg)
	h.store = s
	for _, a := range agreements {
		if a.Archived {
			h.past.archived = append(h.past.archived, a)
		} else {
			h.left = append(h.left, a)
		}
	}
	archived := h.past.archived
	sort.SliceStable(archived, func(i, j int) bool { return archived[i].Terminated < archived[j].Terminated })
	h.past.ended = instances
	h.trim()
	h.publish()
	return h
}

// takeUp goes on with the agreements that the daemon was left with whose applications have outlived its last image, and closes the others.
func (h *History) takeUp() {
	all := h.cfg.Supervisor.Processes()
	for _, a := range h.left {
		now := seconds(time.Now())
		i := slices.IndexFunc(all, func(p supervisor.Process) bool {
			app := h.cfg.Application(p.Info.Group)
			return p.Info.State.IsRunning() && a.Terminated == 0 && app.Workload() == a.Workload
		})
		if i >= 0 {
			app := h.application(all[i].Info.Group)
			app.agreement = &accord{Agreement: *a}
			h.touch(app)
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
	h.left = nil
}

// Close writes what is pending. Run must have ended.
func (h *History) Close() error { return h.store.close() }

// Agreements returns all agreements: those that are open by group, then those of the past, oldest first.
func (h *History) Agreements() []agent.Agreement {
	s := h.shown.Load()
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

// Agreement returns the identifier of the agreement by which an application runs here, also of one that was ordered a moment ago.
func (h *History) Agreement(group string) (id string, ok bool) {
	if a := h.shown.Load().live[group].agreement; a != nil && a.Terminated == 0 {
		return a.ID, true
	}
	if h.agrees(group) {
		return h.asked.promised(group)
	}
	return "", false
}

// Starting returns the identifier of the agreement by which an application will run that is being started here; "" for none. It does not wait.
func (h *History) Starting(group string) string {
	id, ok := h.Agreement(group)
	if !ok && h.agrees(group) { // nobody ordered it
		return h.idsOf(group).agreement
	}
	return id
}

// Instance returns the identifier of the run of an application that runs here or is being started. It does not wait.
func (h *History) Instance(group string) string { return h.idsOf(group).run }

// ids are the identifiers of a run, and of the agreement that this node makes with itself about it.
type ids struct{ agreement, run string }

// idsOf returns those of an application that runs here or is being started. They are the same for the process that is started and for the
// history, whoever asks first.
func (h *History) idsOf(group string) ids {
	known, ok := h.ids.Load(group)
	if !ok {
		known, _ = h.ids.LoadOrStore(group, ids{agreement: h.newID(group), run: newUUID()})
	}
	return known.(ids)
}

// agrees reports whether an application runs here by an agreement.
func (h *History) agrees(group string) bool {
	app := h.view().Application(group)
	return h.cfg.All || app != nil && app.Rules.Managed
}

func (h *History) view() *cluster.View {
	if h.cfg.Cluster == nil {
		return &cluster.View{Self: &cluster.InstanceView{}}
	}
	return h.cfg.Cluster.View()
}

// Run writes the history until ctx ends or the bus of sub is closed. watch may be nil.
func (h *History) Run(ctx context.Context, sub *event.Subscription, watch *node.Watch) {
	var views <-chan *cluster.View
	if watch != nil {
		views = watch.C
	}
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	defer h.publish()
	h.store.file.Settle()
	h.takeUp()
	if !h.drain(sub) {
		return
	}
	h.survey(true)
	for {
		h.catchUp()
		h.publish()
		timer.Reset(h.nextDeadline())
		select {
		case n, open := <-sub.C:
			if !open || !h.take(n, sub) {
				return
			}
		case <-h.asked.wake:
			until := time.Now() // what has happened up to now is queued
			if !h.drain(sub) {
				return
			}
			h.beginUntil(func(s start) bool { return !s.at.After(until) })
		case v := <-views:
			h.look(v)
		case <-timer.C:
			h.expire(time.Now())
		case <-ctx.Done():
			h.drain(sub)
			return
		}
	}
}

// batch is after how many events what readers see is brought up to date at least.
const batch = 256

// take takes an event into account, and those that wait behind it.
func (h *History) take(n event.Notice, sub *event.Subscription) (open bool) {
	h.notice(n)
	return h.drain(sub)
}

// drain takes into account what waits. It reports false when nothing will come any more.
func (h *History) drain(sub *event.Subscription) (open bool) {
	for taken := 1; ; taken++ {
		select {
		case n, open := <-sub.C:
			if !open {
				return false
			}
			h.notice(n)
		default:
			return true
		}
		if taken%batch == 0 {
			h.publish()
		}
	}
}

func (h *History) notice(n event.Notice) {
	switch ev := n.Event.(type) {
	case event.StateChanged:
		h.beginUntil(func(s start) bool { return s.before(ev.Change) })
		h.change(ev.Change)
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

// catchUp makes up for events that the bus has dropped.
func (h *History) catchUp() {
	if h.lost > h.missed {
		h.cfg.Logger.Warn("agreement history has missed events", "count", h.lost-h.missed)
		h.missed = h.lost
		h.survey(false)
	}
}

// touch has an application shown anew.
func (h *History) touch(app *application) { h.touched[app.name] = struct{}{} }

// publish shows readers what has changed, and has it written.
func (h *History) publish() {
	defer h.asked.shown()
	if len(h.touched) == 0 && !h.changed {
		return
	}
	next := h.past
	next.live = maps.Clone(h.past.live)
	for name := range h.touched {
		app := h.apps[name]
		if app == nil || app.agreement == nil && app.run == nil {
			delete(next.live, name)
			continue
		}
		now := live{}
		if a := app.agreement; a != nil {
			if a.shown == nil {
				a.shown = a.copy()
				h.store.put(agreementKey+a.ID, a.shown)
			}
			now.agreement = a.shown
		}
		if app.run != nil {
			r := *app.run
			now.run = &r
		}
		next.live[name] = now
	}
	clear(h.touched)
	h.changed = false
	h.past.live = next.live
	h.shown.Store(&next)
}

// archiveAgreement and archiveInstance add to what is past.
func (h *History) archiveAgreement(a *agent.Agreement) {
	h.past.archived = append(h.past.archived, a)
	h.store.put(agreementKey+a.ID, a)
	h.trim()
}

func (h *History) archiveInstance(i *agent.Instance) {
	h.past.ended = append(h.past.ended, i)
	h.store.put(instanceKey+i.ID, i)
	h.trim()
}

// trim keeps the past in its bounds.
func (h *History) trim() {
	for ; len(h.past.archived) > maxAgreements; h.past.archived = h.past.archived[1:] {
		h.store.put(agreementKey+h.past.archived[0].ID, nil)
	}
	for ; len(h.past.ended) > maxInstances; h.past.ended = h.past.ended[1:] {
		h.store.put(instanceKey+h.past.ended[0].ID, nil)
	}
	h.changed = true
}
