package base

import (
	"context"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/health"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/supervisor/event"
)

// Hooks holds the callbacks through which a part contributes to the daemon without knowing the other parts.
//
// Hooks has no lock: parts register callbacks only in their Open methods, which run one after the other. Callbacks
// run in the order of their registration. The zero value is ready to use.
type Hooks struct {
	routes      []Route
	environment []func(process.Namespec) []string
	health      []func() []health.Check
	problems    []func() []doctor.Problem
	searches    []func(context.Context) []doctor.Problem
	credentials []func() []doctor.Credential
	unsaved     []func() []ops.Change
	stored      []func() []ops.Change
	metrics     []prometheus.Collector
	subscribers []Subscriber
	rereadWaits []func()
	resultWaits []func(context.Context)
	drains      []func(ctx context.Context, name process.Namespec, pid int)

	onReread   []func(*config.Config)
	onChange   []func(event.Event)
	onWait     []func(process.Info, *process.Spec)
	onTick     []func(clockSet bool)
	onRestart  []func(ctx context.Context, next *config.Config) error
	onOrder    []func(cluster.Order)
	onMajority []func(reason string)
	onNote     []func(Note)
	onCall     []func(api, method string, d time.Duration, fault int)

	syslogName func(process.Namespec) string
	pageGate   child.PageGate
	leave      func(ctx context.Context) error
}

// AddEnvironment registers a function that returns extra "NAME=value" variables each time a process starts.
func (h *Hooks) AddEnvironment(f func(process.Namespec) []string) {
	h.environment = append(h.environment, f)
}

// Environment returns the variables that parts add to the environment of a process.
func (h *Hooks) Environment(ns process.Namespec) (env []string) {
	for _, f := range h.environment {
		env = append(env, f(ns)...)
	}
	return env
}

// AddHealth registers health checks for [Hooks.Health]. The function must not block.
func (h *Hooks) AddHealth(f func() []health.Check) { h.health = append(h.health, f) }

// Health returns the results of the health checks of all parts.
func (h *Hooks) Health() (all []health.Check) {
	for _, f := range h.health {
		all = append(all, f()...)
	}
	return all
}

// AddProblems registers a source of problems for the doctor command. The function must not block.
func (h *Hooks) AddProblems(f func() []doctor.Problem) { h.problems = append(h.problems, f) }

// AddDiskSearch is like AddProblems for a function that reads many files, and therefore runs rarely.
func (h *Hooks) AddDiskSearch(f func(context.Context) []doctor.Problem) {
	h.searches = append(h.searches, f)
}

// SearchDisks returns the problems that the functions of AddDiskSearch find.
func (h *Hooks) SearchDisks(ctx context.Context) (all []doctor.Problem) {
	for _, f := range h.searches {
		all = append(all, f(ctx)...)
	}
	return all
}

// Problems returns the problems that all parts currently report.
func (h *Hooks) Problems() (all []doctor.Problem) {
	for _, f := range h.problems {
		all = append(all, f()...)
	}
	return all
}

// AddCredentials registers a source of certificates or tokens that expire. Each gets metrics, and becomes a problem
// before it expires. The function must not block.
func (h *Hooks) AddCredentials(f func() []doctor.Credential) {
	h.credentials = append(h.credentials, f)
}

// Credentials returns the current credentials of all parts.
func (h *Hooks) Credentials() (all []doctor.Credential) {
	for _, f := range h.credentials {
		all = append(all, f()...)
	}
	return all
}

// AddUnsaved registers a source of the changes that could not be written to disk, and whose commands must therefore
// fail. State that is not meant to survive a reboot must not be registered. The function must not block.
func (h *Hooks) AddUnsaved(f func() []ops.Change) { h.unsaved = append(h.unsaved, f) }

// Unsaved returns the changes that the functions of AddUnsaved report.
func (h *Hooks) Unsaved() (all []ops.Change) {
	for _, f := range h.unsaved {
		all = append(all, f()...)
	}
	return all
}

// AddStored registers a source of the changes that all nodes share, and that this node has on disk.
func (h *Hooks) AddStored(f func() []ops.Change) { h.stored = append(h.stored, f) }

// Stored returns the changes that the functions of AddStored report.
func (h *Hooks) Stored() (all []ops.Change) {
	for _, f := range h.stored {
		all = append(all, f()...)
	}
	return all
}

// AddMetrics registers a Prometheus collector for the /metrics endpoint.
func (h *Hooks) AddMetrics(c prometheus.Collector) { h.metrics = append(h.metrics, c) }

// Metrics returns the Prometheus collectors that have been registered so far.
func (h *Hooks) Metrics() []prometheus.Collector { return h.metrics }

// A Subscriber receives cluster events in the message format of Supvisors' event interface. Its methods must not
// block.
type Subscriber interface {
	// Wants reports whether the subscriber uses messages with this header. The daemon does not build a message that
	// no subscriber wants.
	Wants(header string) bool
	// Listens reports whether a connected client is currently waiting for messages with this header. Other nodes
	// send their statistics only while a client is waiting.
	Listens(header string) bool
	// Publish delivers a message. The body is valid only during the call.
	Publish(header string, body []byte)
	// Demand returns a channel that receives a value after the result of Listens has changed.
	Demand() <-chan struct{}
}

// AddSubscriber registers a receiver of cluster events.
func (h *Hooks) AddSubscriber(s Subscriber) { h.subscribers = append(h.subscribers, s) }

// Subscribers returns the registered receivers of cluster events.
func (h *Hooks) Subscribers() []Subscriber { return h.subscribers }

// OnReread registers f to be called with each configuration that the reread or update command accepts. The function
// must not block.
func (h *Hooks) OnReread(f func(*config.Config)) { h.onReread = append(h.onReread, f) }

// EmitReread calls the functions that were registered with OnReread.
func (h *Hooks) EmitReread(cfg *config.Config) {
	for _, f := range h.onReread {
		f(cfg)
	}
}

// AddRereadWait registers a function that waits for work which an OnReread callback has begun, and which must end
// before programs start. The wait must have a deadline.
func (h *Hooks) AddRereadWait(wait func()) { h.rereadWaits = append(h.rereadWaits, wait) }

// AwaitReread calls the functions that were registered with AddRereadWait.
func (h *Hooks) AwaitReread() {
	for _, wait := range h.rereadWaits {
		wait()
	}
}

// AddResultWait registers a function that delays the end of a command until its result has taken effect in a part.
// The wait must have a deadline.
func (h *Hooks) AddResultWait(wait func(context.Context)) {
	h.resultWaits = append(h.resultWaits, wait)
}

// AwaitResult calls the functions that were registered with AddResultWait.
func (h *Hooks) AwaitResult(ctx context.Context) {
	for _, wait := range h.resultWaits {
		wait(ctx)
	}
}

// AddDrain registers a function that delays the stop signal of a replica with a domain, at most until ctx is done.
func (h *Hooks) AddDrain(drain func(ctx context.Context, name process.Namespec, pid int)) {
	h.drains = append(h.drains, drain)
}

// DrainRequests calls the functions that were registered with AddDrain concurrently, and waits for them.
func (h *Hooks) DrainRequests(ctx context.Context, name process.Namespec, pid int) {
	var all sync.WaitGroup
	for _, drain := range h.drains {
		all.Go(func() { drain(ctx, name, pid) })
	}
	all.Wait()
}

// SetPageGate registers the function that decides whether a replica with a domain gets visitors.
func (h *Hooks) SetPageGate(gate child.PageGate) { h.pageGate = gate }

// RunPageGate calls the function that was registered with SetPageGate. Without one, it admits the replica.
func (h *Hooks) RunPageGate(
	ctx context.Context, spec *process.Spec, current process.Gate, report func(process.PageChecked),
) {
	if h.pageGate == nil {
		report(process.PageChecked{})
		return
	}
	h.pageGate(ctx, spec, current, report)
}

// OnChange registers f to be called for every change of a local process or group. The function must not block.
func (h *Hooks) OnChange(f func(event.Event)) { h.onChange = append(h.onChange, f) }

// EmitChange calls the functions that were registered with OnChange.
func (h *Hooks) EmitChange(ev event.Event) {
	for _, f := range h.onChange {
		f(ev)
	}
}

// OnWait registers f to be called when the reason why a process waits to start has changed. The function must not
// block.
func (h *Hooks) OnWait(f func(process.Info, *process.Spec)) { h.onWait = append(h.onWait, f) }

// EmitWait calls the functions that were registered with OnWait.
func (h *Hooks) EmitWait(info process.Info, spec *process.Spec) {
	for _, f := range h.onWait {
		f(info, spec)
	}
}

// OnTick registers f to be called every 5 seconds. clockSet reports whether the host's clock was set since the
// previous tick. The function may block.
func (h *Hooks) OnTick(f func(clockSet bool)) { h.onTick = append(h.onTick, f) }

// EmitTick calls the functions that were registered with OnTick.
func (h *Hooks) EmitTick(clockSet bool) {
	for _, f := range h.onTick {
		f(clockSet)
	}
}

// OnRestart registers a check that runs before the daemon restarts. The check returns an error if the daemon could
// not start with the next configuration.
func (h *Hooks) OnRestart(f func(ctx context.Context, next *config.Config) error) {
	h.onRestart = append(h.onRestart, f)
}

// RunRestartChecks calls the functions that were registered with OnRestart, and stops at the first error.
func (h *Hooks) RunRestartChecks(ctx context.Context, next *config.Config) error {
	for _, f := range h.onRestart {
		if err := f(ctx, next); err != nil {
			return err
		}
	}
	return nil
}

// OnOrder registers f to be called just before this node executes a command from the cluster. The command waits
// until f returns.
func (h *Hooks) OnOrder(f func(cluster.Order)) { h.onOrder = append(h.onOrder, f) }

// EmitOrder calls the functions that were registered with OnOrder.
func (h *Hooks) EmitOrder(o cluster.Order) {
	for _, f := range h.onOrder {
		f(o)
	}
}

// OnMajority registers f to be called with an explanation when the node loses contact with a majority of the lease
// voters, and with "" when contact is restored. The function must not block.
func (h *Hooks) OnMajority(f func(reason string)) { h.onMajority = append(h.onMajority, f) }

// EmitMajority calls the functions that were registered with OnMajority.
func (h *Hooks) EmitMajority(reason string) {
	for _, f := range h.onMajority {
		f(reason)
	}
}

// A Note describes an operation of a part, or its failure, for the node's event log.
type Note struct {
	Code string // Code is the event code in the event log.
	App  string // App names the affected group. It is empty if the note is about the node.
	Err  error  // Err is nil if the operation succeeded.
	Text string // Text is a single line.
}

// OnNote registers f to be called with each Note that a part emits.
func (h *Hooks) OnNote(f func(Note)) { h.onNote = append(h.onNote, f) }

// EmitNote calls the functions that were registered with OnNote.
func (h *Hooks) EmitNote(n Note) {
	for _, f := range h.onNote {
		f(n)
	}
}

// OnCall registers f to be called after each RPC method call. fault is the fault code, or 0 for a successful call.
func (h *Hooks) OnCall(f func(api, method string, d time.Duration, fault int)) {
	h.onCall = append(h.onCall, f)
}

// CallObserver returns a function that reports the calls of one API, such as "rest", to the OnCall functions.
func (h *Hooks) CallObserver(api string) func(method string, d time.Duration, fault int) {
	return func(method string, d time.Duration, fault int) {
		for _, f := range h.onCall {
			f(api, method, d, fault)
		}
	}
}

// OverrideSyslogName replaces the default result of [Hooks.SyslogName] with the result of f.
func (h *Hooks) OverrideSyslogName(f func(process.Namespec) string) { h.syslogName = f }

// SyslogName returns the prefix for the syslog lines of a process. The default is the name of the process.
func (h *Hooks) SyslogName(ns process.Namespec) string {
	if h.syslogName == nil {
		return ns.Process
	}
	return h.syslogName(ns)
}

// OverrideLeave makes f responsible for removing the node from its cluster permanently. It is for a part that stores
// the node's membership itself.
func (h *Hooks) OverrideLeave(f func(ctx context.Context) error) { h.leave = f }

// LeaveOverride returns the function that was passed to OverrideLeave, or nil.
func (h *Hooks) LeaveOverride() func(ctx context.Context) error { return h.leave }
