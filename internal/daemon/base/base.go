package base

import (
	"context"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/auth"
	"github.com/supvisors/supvisors/internal/auth/key"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/heartbeat"
	"github.com/supvisors/supvisors/internal/heartbeat/health"
	"github.com/supvisors/supvisors/internal/history"
	"github.com/supvisors/supvisors/internal/history/crash"
	"github.com/supvisors/supvisors/internal/listener"
	"github.com/supvisors/supvisors/internal/node/enroll"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/schedule"
	"github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
	"github.com/supvisors/supvisors/internal/supervisor/stats"
	"github.com/supvisors/supvisors/rpc"
)

// Base is what the parts of a daemon have in common. Each field is set before the parts are opened that follow the one it is of, and stays.
type Base struct {
	Config   *config.Config
	Launch   config.Launch // as applied when the process started; a reload may have put other values into Config
	Path     string        // of the configuration file
	Flags    config.Flags  // that count beside it
	Before   string        // the version of the image that this one goes on for after an upgrade in place, "" for a daemon that begins
	Log      *supervisor.ActivityLog
	Bus      *event.Bus
	Workers  *heartbeat.Registry
	Manager  *heartbeat.Worker   // the loop of the process manager
	Sockets  *listener.Sockets   // of the daemon, over an upgrade
	Programs *supervisor.Sockets // of the programs, over restarts

	State   *state.Folder  // what survives a restart
	Keys    *key.Keys      // nil without the device and the agent API
	Records *leftover.File // of the children, for the next daemon; nil for none
	Left    leftovers      // by the daemon before
	History *history.Log   // what has happened, and which user did it
	Marks   *logfile.Marks // when output was written; nil without a place for it
	Crashes *crash.Store   // reports of processes that have ended unexpectedly
	Gate    *auth.Gate     // checks logins, roles and tokens
	Joining Joining
	Cluster *Cluster        // nil for a Supervisor alone. Its Node comes after the Supervisor
	Port    *listener.Split // the first TCP port, which the node has for its cluster; nil without one

	Identity   *enroll.Keeper   // nil for a node without certificates
	Secure     *listener.Secure // how ports speak TLS without files of their own; nil for not at all
	Children   *child.System
	Disabled   *api.Disabilities
	Supervisor *supervisor.Supervisor
	// Elsewhere is what the cluster knows of processes; nil without one.
	Elsewhere supervisor.Elsewhere
	Leases    child.Leases // nil without a cluster
	Service   api.Deps
	Templates Templates  // is set before any part runs
	Table     *rpc.Table // of the Service
	Loops     func() health.Check
	Look      Look
	// Container returns what stands for the container of a process, and Reached which peers a probe has reached. Either is nil when no part knows.
	Container func(process.Info) string
	Reached   func() map[string]bool
	// SyslogName returns what begins the lines of a process in the syslog; nil is its name.
	SyslogName func(process.Namespec) string
	// FindErrors returns the errors that doctor reports on this node. It can take seconds.
	FindErrors func(ctx context.Context) []doctor.Problem
	// Unregister takes the node out of its cluster for good; nil when no part keeps a registration.
	Unregister func(ctx context.Context) error

	Routes []Route // of all parts so far

	Begun chan struct{} // is closed by LetIn
	LetIn func()        // has clients wait no longer for the start of the programs
	// CaughtUp is closed when the node has the sets and releases that it has missed. No program starts by itself or for the cluster before.
	CaughtUp    <-chan struct{}
	Started     chan struct{} // is closed when the daemon has tried to start its programs
	Members     []Member
	environment []func(process.Namespec) []string
	health      []func() []health.Check
	problems    []func() []doctor.Problem
	rereads     []func(*config.Config)
	metrics     []prometheus.Collector
	Audiences   []Audience
	changes     []func(event.Event)
	waits       []func(process.Info, *process.Spec)
	orders      []func(cluster.Order)
	majority    []func(string)
	notes       []func(Note)
	refusals    refusalCounters
	acts        []func(r history.Record, args []byte)
	calls       []func(door, method string, d time.Duration, fault int)
	restarts    []func(ctx context.Context, next *config.Config) error
	ticks       []func(clockSet bool)
	clock       schedule.Clock // of the last tick
}

// Begin makes what there is before the first part. sockets are those that the image before has left.
func (b *Base) Begin(sockets map[string]int) {
	b.Workers, b.Sockets, b.clock = heartbeat.New(b.Log.Logger), listener.NewSockets(sockets), schedule.NewClock(time.Now())
	b.Manager = b.Workers.Add("ProcessManager")
	b.refusals = newRefusalCounters(func(summary history.Record) { b.store(summary, nil, nil) })
	b.Begun, b.Started = make(chan struct{}), make(chan struct{})
	caughtUp := make(chan struct{})
	close(caughtUp)
	b.CaughtUp = caughtUp
	b.LetIn = sync.OnceFunc(func() { close(b.Begun) })
}

// AwaitStart makes a client wait while the programs are being started. As with Supervisor, no client sees a state in which only some of them were tried.
func (b *Base) AwaitStart(ctx context.Context) {
	select {
	case <-b.Begun:
	case <-ctx.Done():
	}
}

// Ticked calls what OnTick has registered.
func (b *Base) Ticked() {
	clockSet := b.clock.Set(time.Now()) != 0
	for _, f := range b.ticks {
		f(clockSet)
	}
}

// Look is what users have added to the pages. The paths are relative to the root of the site.
type Look struct {
	Name   string
	Icon   string
	Styles []string
}

// Note is something that a part has done, or could not do.
type Note struct {
	Code string // the code in the event log
	App  string // the group that it is about; "" is the node
	Err  error  // what went wrong; nil when nothing did
	Text string // one line
}

// AddEnvironment adds variables to those of each process: "NAME=value". It is asked at each start.
func (b *Base) AddEnvironment(of func(process.Namespec) []string) {
	b.environment = append(b.environment, of)
}

// AddHealth adds checks to those of [Base.Health]. They must not wait.
func (b *Base) AddHealth(checks func() []health.Check) { b.health = append(b.health, checks) }

// Health looks at the daemon and at all parts.
func (b *Base) Health() (all []health.Check) {
	for _, checks := range b.health {
		all = append(all, checks()...)
	}
	return all
}

// AddProblems adds to what doctor finds. It must not wait.
func (b *Base) AddProblems(f func() []doctor.Problem) { b.problems = append(b.problems, f) }

// Problems returns what the parts find wrong.
func (b *Base) Problems() (all []doctor.Problem) {
	for _, f := range b.problems {
		all = append(all, f()...)
	}
	return all
}

// OnReread has f told of each configuration that reread or update has accepted. It must not wait.
func (b *Base) OnReread(f func(*config.Config)) { b.rereads = append(b.rereads, f) }

// Reloaded takes in what does not wait for an update: users, and what the parts want.
func (b *Base) Reloaded(cfg *config.Config) {
	b.UseUsers(cfg)
	for _, f := range b.rereads {
		f(cfg)
	}
}

// AddMetrics adds series to those of /metrics.
func (b *Base) AddMetrics(c prometheus.Collector) { b.metrics = append(b.metrics, c) }

// Metrics returns what the parts before have added.
func (b *Base) Metrics() []prometheus.Collector { return b.metrics }

// AddAudience adds a receiver for the events of the cluster.
func (b *Base) AddAudience(a Audience) { b.Audiences = append(b.Audiences, a) }

// OnChange has f told of every change of a process or group on this node. It must not wait.
func (b *Base) OnChange(f func(event.Event)) { b.changes = append(b.changes, f) }

// OnWait has f told when what a process waits for has changed. It must not wait.
func (b *Base) OnWait(f func(process.Info, *process.Spec)) { b.waits = append(b.waits, f) }

// OnTick has f called at each tick that wakes the daemon anyway, every 5 s, with whether the clock of the host was set since the last one. It may wait.
func (b *Base) OnTick(f func(clockSet bool)) { b.ticks = append(b.ticks, f) }

// OnRestart has f look for what would keep the daemon from starting again with the next configuration.
func (b *Base) OnRestart(f func(ctx context.Context, next *config.Config) error) {
	b.restarts = append(b.restarts, f)
}

// OnOrder has f told of each order of the cluster, just before it is carried out here. The order waits for it.
func (b *Base) OnOrder(f func(cluster.Order)) { b.orders = append(b.orders, f) }

// OnAct has f told of each call that acts, and of what was refused, with the arguments in JSON. It must not wait.
func (b *Base) OnAct(f func(r history.Record, args []byte)) { b.acts = append(b.acts, f) }

// OnMajority has f told when the node has lost the majority of the voters, in a sentence, and with "" when it is back. It must not wait.
func (b *Base) OnMajority(f func(lacks string)) { b.majority = append(b.majority, f) }

// TellMajority calls those of OnMajority.
func (b *Base) TellMajority(lacks string) {
	for _, f := range b.majority {
		f(lacks)
	}
}

// OnNote has f told of what parts note.
func (b *Base) OnNote(f func(Note)) { b.notes = append(b.notes, f) }

// Note tells of something that belongs into the history of the node.
func (b *Base) Note(n Note) {
	for _, f := range b.notes {
		f(n)
	}
}

// OnCall has f told of each call of a method when it is over. fault is 0 for none.
func (b *Base) OnCall(f func(door, method string, d time.Duration, fault int)) {
	b.calls = append(b.calls, f)
}

// Observe returns what tells of the calls that come in by a door.
func (b *Base) Observe(door string) func(method string, d time.Duration, fault int) {
	return func(method string, d time.Duration, fault int) {
		for _, f := range b.calls {
			f(door, method, d, fault)
		}
	}
}

// Ordered tells of an order of the cluster before it is carried out.
func (b *Base) Ordered(o cluster.Order) {
	for _, f := range b.orders {
		f(o)
	}
}

// Changed tells all parts what happens to the processes. It never waits.
func (b *Base) Changed(ev event.Event) {
	for _, f := range b.changes {
		f(ev)
	}
}

// Waited tells all parts what a process waits for.
func (b *Base) Waited(info process.Info, spec *process.Spec) {
	for _, f := range b.waits {
		f(info, spec)
	}
}

// Inject returns what a process gets into its environment.
func (b *Base) Inject(ns process.Namespec) (env []string) {
	for _, of := range b.environment {
		env = append(env, of(ns)...)
	}
	return env
}

// NameInSyslog returns what begins the lines of a process in the syslog.
func (b *Base) NameInSyslog(ns process.Namespec) string {
	if b.SyslogName == nil {
		return ns.Process
	}
	return b.SyslogName(ns)
}

// leftovers are what a daemon that was killed has left running.
type leftovers struct {
	Children []leftover.Child
	// Alone reports whether no other daemon runs with this configuration, as far as that is known: without a port or a socket nothing keeps it from that.
	Alone bool
}

// Audience hears what happens in the cluster, in the messages of Supvisors' event interface. None of its methods waits.
type Audience interface {
	// Wants reports whether messages of this kind are of use. The daemon does not build a message that no audience wants.
	Wants(header string) bool
	// Listens reports whether a client waits for them at this moment: other nodes send their statistics only then.
	Listens(header string) bool
	// Publish takes a message. The body is only good during the call.
	Publish(header string, body []byte)
	// Demand receives a value after the answer of Listens has changed.
	Demand() <-chan struct{}
}

// Targets are the processes that are up, to be measured.
func (b *Base) Targets() []stats.Target {
	var up []stats.Target
	for _, p := range b.Supervisor.Processes() {
		if p.Info.PID > 0 {
			up = append(up, stats.Target{Namespec: p.Info.Namespec().String(), PID: p.Info.PID})
		}
	}
	return up
}
