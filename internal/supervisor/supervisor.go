package supervisor

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"os"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/heartbeat"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/address"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/internal/supervisor/filewatch"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
	"github.com/supvisors/supvisors/internal/supervisor/probe"
	"github.com/supvisors/supvisors/internal/supervisor/sandbox"
)

// Deps is what a Supervisor works with. Spawner, Log and Bus are needed.
type Deps struct {
	Leases  child.Leases    // nil without a cluster
	Sandbox *sandbox.Keeper // needed for programs with protection
	Spawner child.Spawner
	Log     *ActivityLog
	Bus     *event.Bus
	// Notify is told every event that is published here, after the bus, and event.HealthChanged. The events of one process come in order, and those about
	// groups as a whole. It may be called from several goroutines at once and must not wait, nor call the Supervisor.
	Notify func(event.Event)
	// Crashed is called when a process ends unexpectedly. If it is nil, the last lines of output are not kept. It is called as Notify is.
	Crashed func(child.Crash)
	// Waits is told when what a process waits for has changed, be it for its next run or start. It is called as Notify is.
	Waits func(process.Info, *process.Spec)
	// Elsewhere knows the processes of other nodes; nil without a cluster. Its methods look only at what is shown.
	Elsewhere Elsewhere
	// Reload reads the configuration again, for Reread. Groups with mistakes may be missing in it, if it tells so in Broken.
	Reload func() (*config.Config, error)
	// Reloaded is told of a configuration that counts from now on; nil is told nothing. It must not wait, nor call the Supervisor.
	Reloaded func(*config.Config)

	// Node is what this node is called in the logs of programs.
	Node string

	Env []string // environment of the daemon, "NAME=value"
	// Inject returns what is added to the environment of a process when it is started, "NAME=value"; nil adds nothing. It may read files, but
	// must not wait for the Supervisor.
	Inject func(process.Namespec) []string
	Syslog io.Writer // for programs that log to syslog; nil means the syslog of the system
	// SyslogName returns what begins the lines of a process there; nil is its name. It must not wait.
	SyslogName func(process.Namespec) string
	Stdout     io.Writer // for result handlers that print; nil means os.Stdout
	Disabled   []string  // programs that are disabled from the beginning

	Left    []leftover.Child // what a daemon that was killed has left
	Records *leftover.File   // tells the next daemon which addresses this one has added; may be nil
	Wishes  Memory           // what users have asked for before; nil is forgotten
	Jobs    JobMemory        // the same for schedules

	Files *filewatch.Watcher // for restart_on_change; nil for one of its own

	Marks *logfile.Marks // when output was written; may be nil

	Sockets *Sockets // those that are held since a Supervisor before, which was restarted; nil for none

	// Saved has the Supervisor go on where one in another image of the daemon was frozen. Loaded is its Loaded, restored.
	Saved  *Saved
	Loaded *config.Config

	// Worker is told where the Supervisor stands, and of each tick. nil is told nothing.
	Worker *heartbeat.Worker
}

// Supervisor is the process manager of this node. Its methods may be called from any goroutine.
type Supervisor struct {
	deps    Deps
	daemon  config.Supervisord
	state   atomic.Int32
	ending  chan struct{} // closed when the state leaves Running
	endedBy caller.Caller // who has asked for that; set before ending is closed

	predecessors sync.Map // by namespec, the *managed that a Trial is replacing at the moment
	removedStops sync.Map // by namespec, the keptStop of a process that a Trial has removed; a rollback needs it
	current      atomic.Pointer[groups]
	loaded       atomic.Pointer[loaded] // what the groups to come are made of
	syslog       io.Closer              // nil unless it was opened here
	stdout       printer                // of result handlers
	sockets      *Sockets
	left         []leftover.Child // for processes that are about to be made
	wishes       *wishes          // nil without restore_state
	jobs         *jobs
	strays       []*stray        // what was left of processes that there are not any more
	print        *logfile.Writer // of programs whose output is printed; nil without print_output
	status       atomic.Int32    // see ExitStatus

	shared     *child.Shared // by the actors
	addresses  *address.Keeper
	compressor *logfile.Compressor    // of old logs
	forwarder  *logfile.Forwarder     // to syslog servers
	taps       atomic.Pointer[[]*tap] // who follows the output of all processes

	started atomic.Bool
	yields  atomic.Bool   // see Yield
	orders  chan struct{} // closed when a process needs another one for the first time; that is of mu
	prober  *probe.Prober
	files   *filewatch.Watcher
	looking time.Duration // between two looks at the memory of programs

	switching  lock // of SetDisabled
	mu         lock // of every change of the set of groups, and of:
	ended      bool
	disabled   map[string]bool // programs
	memory     *time.Timer     // of the next look at it; nil when no program has memory_restart
	aside      sync.WaitGroup  // children that are stopped without their actors
	background sync.WaitGroup  // goroutines that end with the work context
	work       context.Context
	stopWork   context.CancelFunc
}

// New returns a Supervisor with the groups of the configuration, all of them stopped. It publishes their PROCESS_GROUP_ADDED
// events.
func New(cfg *config.Config, deps Deps) (*Supervisor, error) {
	s := &Supervisor{
		deps:      deps,
		daemon:    cfg.Supervisord,
		ending:    make(chan struct{}),
		orders:    make(chan struct{}),
		mu:        newLock(),
		switching: newLock(),
		disabled:  map[string]bool{},
		prober:    probe.New(),
		files:     deps.Files,
		sockets:   cmp.Or(deps.Sockets, NewSockets()),
	}
	if s.files == nil {
		s.files = filewatch.New(deps.Log.Logger)
	}
	s.looking = memoryPeriod
	if cfg.Supvisors != nil {
		s.looking = cfg.Supvisors.CollectingPeriod
	}
	s.wishes, s.jobs = recall(deps.Wishes), recallJobs(deps.Jobs)
	s.compressor = logfile.NewCompressor(deps.Log.Logger)
	s.forwarder = logfile.NewForwarder(deps.Log.Logger, deps.Saved.syslog())
	s.work, s.stopWork = context.WithCancel(context.Background())
	s.state.Store(int32(Running))
	added := deps.Records.Addresses()
	if deps.Saved == nil {
		cfg = s.withWishes(cfg)
	} else {
		added = deps.Saved.Addresses
	}
	s.addresses = address.NewKeeper(deps.Log.Logger, added, deps.Records.SetAddresses)
	s.loaded.Store(load(cfg))
	s.current.Store(newGroups())
	for _, program := range deps.Disabled {
		s.disabled[program] = true
	}
	if deps.Syslog == nil {
		syslog, err := logfile.NewSyslog("supervisord", "")
		if err != nil {
			return nil, err
		}
		s.deps.Syslog = syslog
		s.syslog = syslog
	}
	s.stdout.to = deps.Stdout
	if deps.Stdout == nil {
		s.stdout.to = os.Stdout
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	var err error
	if s.daemon.PrintOutput {
		s.print, err = logfile.New("/dev/stdout", 0, 0)
	}
	s.shared = &child.Shared{
		Spawner:    deps.Spawner,
		Logger:     deps.Log.Logger,
		Crashed:    deps.Crashed,
		Prober:     s.prober,
		Leases:     deps.Leases,
		Sandbox:    deps.Sandbox,
		Addresses:  s.addresses,
		Env:        deps.Env,
		Inject:     deps.Inject,
		StripANSI:  s.daemon.StripANSI,
		Syslog:     s.deps.Syslog,
		SyslogName: deps.SyslogName,
		Print:      s.print,
		Node:       deps.Node,
		Compressor: s.compressor,
		Disks:      logfile.NewDisks(),
		Marks:      deps.Marks,
		Forwarder:  s.forwarder,
		Records:    deps.Records,
	}
	if err == nil && deps.Saved != nil {
		s.loaded.Store(load(deps.Loaded))
		if err = s.takeUp(deps.Saved); err != nil {
			return nil, err // nothing is closed: the image before may go on
		}
		s.forgetRemoved()
		s.started.Store(true)
		return s, nil
	}
	if err == nil {
		s.findLeft()
		s.sockets.takeUpLeft(s.deps.Spawner, s.left, s.deps.Log.Logger)
		err = s.add(s.work, cfg.Groups...)
	}
	if err == nil {
		err = s.adoptStrays()
	}
	if err != nil {
		s.closeAll()
		return nil, err
	}
	s.forgetRemoved()
	s.dropSockets()
	s.addresses.RemoveUnused() // their programs have ended since the last daemon was killed
	return s, nil
}

// add makes groups active, all or none. The caller holds mu.
func (s *Supervisor) add(ctx context.Context, configs ...config.Group) error {
	var fresh []*group
	for _, cfg := range configs {
		g, err := s.build(cfg, nil)
		if err != nil {
			for _, g := range fresh {
				g.close()
			}
			return fmt.Errorf("add group %s: %w", cfg.Name, err)
		}
		s.planRuns(g.procs)
		fresh = append(fresh, g)
	}
	s.regroup(s.current.Load().with(fresh...))
	for _, g := range fresh {
		s.publish(event.GroupAdded{Group: g.config.Name, By: caller.From(ctx)})
	}
	return nil
}

// ExitStatus is what the daemon ends with: the status of a program that has ended it, else 0.
func (s *Supervisor) ExitStatus() int { return int(s.status.Load()) }

// hooks returns what is to be done with the output of a process besides its logs.
func (s *Supervisor) hooks(p *pool, m *managed) child.Hooks {
	source := func(pid int) event.Source { return event.Source{Group: m.spec.Group, Process: m.spec.Name, PID: pid} }
	h := child.Hooks{Capture: func(stream child.Stream, pid int, data []byte) {
		s.publish(event.ProcessCommunication{Source: source(pid), Channel: channel(stream), Data: slices.Clone(data)})
	}}
	// What a listener writes to stdout is its protocol, not a log.
	enabled := [...]bool{
		child.Stdout: m.spec.Stdout.EventsEnabled && !m.spec.Listener,
		child.Stderr: m.spec.Stderr.EventsEnabled,
	}
	protocol := m.spec.Listener
	h.Log = func(stream child.Stream, pid int, data []byte) {
		if enabled[stream] {
			s.publish(event.ProcessLog{Source: source(pid), Channel: channel(stream), Data: slices.Clone(data)})
		}
		if taps := s.taps.Load(); taps != nil && !(protocol && stream == child.Stdout) {
			for _, t := range *taps {
				t.take(m.spec.Namespec(), channel(stream), pid, data)
			}
		}
	}
	if p != nil {
		h.Raw = func(stream child.Stream, data []byte) {
			if stream == child.Stdout {
				p.output(m.member, data)
			}
		}
	}
	return h
}

func channel(s child.Stream) event.Channel {
	if s == child.Stderr {
		return event.Stderr
	}
	return event.Stdout
}

// recovered is deferred by what the daemon does on its own: a fault in it ends that alone, and not all programs with the daemon.
func recovered(log *slog.Logger, what string) {
	if v := recover(); v != nil {
		log.Error("panic, please report it", "in", what, "panic", fmt.Sprint(v), "stack", string(debug.Stack()))
	}
}

// publish tells the world.
func (s *Supervisor) publish(ev event.Event) {
	defer recovered(s.deps.Log.Logger, "the receivers of events")
	s.deps.Bus.Publish(ev)
	s.notify(ev)
}

// notify tells the daemon alone.
func (s *Supervisor) notify(ev event.Event) {
	defer recovered(s.deps.Log.Logger, "the receivers of events")
	if s.deps.Notify != nil {
		s.deps.Notify(ev)
	}
}

// close ends the actors of the group and then its pool. Children that still live are left to themselves.
func (g *group) close() {
	for _, m := range g.procs {
		m.Close()
	}
	awaitEnd(g.procs...)
	if g.pool != nil {
		g.pool.close()
	}
}

// awaitEnd waits until actors that were closed have ended, but not for those that hang on a file.
func awaitEnd(list ...*managed) {
	patience := time.NewTimer(visitTime)
	defer patience.Stop()
	for _, m := range list {
		if m.aside.Load() {
			continue
		}
		select {
		case <-m.Done():
		case <-patience.C:
			return
		}
	}
}

// drop ends one actor for good.
func (g *group) drop(m *managed) {
	m.Close()
	awaitEnd(m)
	if g.pool != nil {
		g.pool.leave(m.member)
	}
}

// closeAll ends everything that runs for this Supervisor. The caller holds mu.
func (s *Supervisor) closeAll() {
	s.ended = true
	if s.memory != nil {
		s.memory.Stop()
	}
	s.stopWork()
	for _, m := range s.current.Load().lexical() { // all at once: the groups wait for them
		m.Close()
	}
	for _, g := range s.current.Load().added() {
		g.close()
	}
	for _, a := range s.strays {
		a.Close()
		<-a.Done()
	}
	if err := s.flushLogs(context.Background()); err != nil {
		s.deps.Log.Warn(err.Error() + ", and may be lost")
	}
	if s.State() != Restarting {
		s.sockets.drop(func(string) bool { return false })
	}
	s.jobs.save()
	s.compressor.Close()
	s.forwarder.Close()
	s.files.Close()
	s.prober.Close()
	s.stdout.Close()
	if s.print != nil {
		s.print.Close()
	}
	if s.syslog != nil {
		s.syslog.Close()
	}
	s.deps.Worker.Set(heartbeat.Terminated)
}

// Programs returns the names of all programs of active groups, sorted.
func (s *Supervisor) Programs() []string {
	names := map[string]bool{}
	for _, m := range s.current.Load().lexical() {
		names[m.spec.Program] = true
	}
	return slices.Sorted(maps.Keys(names))
}

// lock is a mutex that is held during calls which may take long. Its users wait on a channel, so that the virtual time of a simulation (nodetest) goes on
// while they do: with a sync.Mutex it would stand still for ever.
type lock chan struct{}

func newLock() lock { return make(lock, 1) }

// Lock implements sync.Locker.
func (l lock) Lock() { l <- struct{}{} }

// Unlock implements sync.Locker.
func (l lock) Unlock() { <-l }
