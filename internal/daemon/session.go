package daemon

import (
	"context"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/access/listener"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/heartbeat"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/schedule"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/activitylog"
	"github.com/supvisors/supvisors/internal/supervisor/event"
)

// session is one run of the daemon with one configuration, from a start or restart until the next restart,
// upgrade or shutdown. It opens its parts in order, runs them concurrently, and closes them in reverse order.
type session struct {
	base.Env
	Components
	hooks   base.Hooks
	process *daemonProcess
	parts   []base.Part

	// admitClients closes Env.ClientsAdmitted. It may be called more than once.
	admitClients func()
	// started is the same channel as Env.Started.
	started chan struct{}
	// clock detects that the host's clock was set between two ticks.
	clock schedule.Clock

	trimmer *memoryTrimmer
	// tick wakes maintainFiles every 5 seconds.
	tick chan struct{}
	// firstInterrupt is the time at which the first SIGINT arrived.
	firstInterrupt time.Time
	// pendingUpgrades counts the upgrades requested by SIGUSR1 that are not yet accepted or refused.
	pendingUpgrades atomic.Int32
	// pendingRestarts counts the restarts requested by SIGHUP whose configuration is still being checked.
	pendingRestarts atomic.Int32
	// handovers sends true to run when a handover to a new binary starts, and false if the handover is aborted.
	handovers chan bool
	// isHandingOver has the last value sent on handovers, for upgrade checks that are still in progress.
	isHandingOver atomic.Bool
	// frozen is the state saved for the new binary. It is nil unless the session ends in an upgrade.
	frozen *savedState
	// resumes holds the functions that resume the parts paused for an upgrade. process.mu guards it.
	resumes []func()
}

// runSession runs the daemon with cfg until a shutdown, restart or upgrade. After a restart request it returns
// the next configuration, and otherwise nil. An error means that the session could not start, or that the next
// configuration could not be read.
func (p *daemonProcess) runSession(cfg *config.Config) (next *config.Config, err error) {
	saved := p.saved
	p.saved = nil
	s := &session{
		Env:       base.Env{Config: cfg, Path: p.path, Flags: p.flags, Bus: p.bus, ProgramSockets: p.sockets},
		process:   p,
		handovers: make(chan bool),
		tick:      make(chan struct{}, 1),
	}
	s.Launch = *p.binary.Launch
	var console io.Writer
	if cfg.Supervisord.NoDaemon && !cfg.Supervisord.Silent {
		console = p.console
	}
	s.Log, err = activitylog.Open(cfg.Supervisord, console)
	if err != nil {
		return nil, fmt.Errorf("%w; set another file, or /dev/null, with [supervisord] logfile=", err)
	}
	defer s.Log.Close()
	p.flushEarlyLogs(s)
	if err := s.open(saved); err != nil {
		// The error is logged too, because a detached daemon has no stderr.
		s.Log.Log(context.Background(), activitylog.LevelCritical, base.OneLine(err.Error()))
		if saved == nil {
			s.close(context.Background())
		}
		return nil, err
	}
	p.fallbackConfigs = nil
	if !s.run(context.Background()) {
		p.saved = s.frozen
		return nil, nil
	}
	p.fallbackConfigs = []*config.Config{s.Supervisor.Loaded(), s.Config}
	return p.loadConfig()
}

// open opens all parts. No program starts before that has succeeded, so a startup error affects no program.
func (s *session) open(saved *savedState) error {
	s.trimmer = newMemoryTrimmer()
	if saved == nil {
		saved = &savedState{}
	} else {
		s.PreviousVersion = saved.Image.Version
		s.Bus.Resume(saved.Serial)
	}
	s.Workers = heartbeat.New(s.Log.Logger)
	s.ManagerWorker = s.Workers.Add("ProcessManager")
	s.Sockets = listener.NewSockets(saved.Sockets)
	s.DescribeBinary = s.describeBinary
	s.Upgrade = s.requestUpgrade
	s.clock = schedule.NewClock(time.Now())
	opened := make(chan struct{})
	s.Opened = opened
	admitted := make(chan struct{})
	s.ClientsAdmitted = admitted
	s.admitClients = sync.OnceFunc(func() { close(admitted) })
	s.started = make(chan struct{})
	s.Started = s.started
	s.hooks.OnChange(s.handleEvent)
	s.hooks.OnRestart(func(_ context.Context, next *config.Config) error {
		return configfiles.CheckLog(next.Supervisord.Logfile)
	})
	if err := s.process.wiring(&s.Env, &s.hooks, partOpener{session: s, frozen: saved.parts}); err != nil {
		return err
	}
	s.Sockets.Release()
	saved.commitUpgrade()
	s.process.writePIDFile(s)
	close(opened)
	return nil
}

// run runs the session and handles signals until a signal, a client or the cluster ends the session. It reports
// whether the daemon should restart.
func (s *session) run(ctx context.Context) (again bool) {
	p := s.process
	p.ready.reportStarted()
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		s.runParts(ctx)
	}()
	signals := p.signals
	for {
		select {
		// Signals are also handled while the session ends: that can take long, and a shutdown overrides a
		// restart.
		case sig := <-signals:
			s.handleSignal(ctx, sig)
		case isHandingOver := <-s.handovers:
			signals = p.signals
			// During a handover, signals stay in the channel, from which execBinary passes them to the new
			// binary.
			if isHandingOver {
				signals = nil
			}
		case <-ended:
			if s.frozen != nil {
				s.leaveRequests()
				return false
			}
			p.exitStatus = s.Supervisor.ExitStatus()
			return s.Supervisor.State() == supervisor.Restarting
		}
	}
}

// leaveRequests saves the restart, shutdown and upgrade requests that arrived during the handover, as signals
// for the new binary to handle.
func (s *session) leaveRequests() {
	leave := func(sig syscall.Signal) { s.frozen.Signals = append(s.frozen.Signals, sig) }
	// The counter is read before the state, because a restart changes the state before it decrements the
	// counter.
	checked := s.pendingRestarts.Load() == 0
	switch state := s.Supervisor.State(); {
	case state == supervisor.Restarting, state == supervisor.Running && !checked:
		leave(syscall.SIGHUP)
	case state == supervisor.Shutdown:
		leave(syscall.SIGTERM)
	}
	if s.pendingUpgrades.Load() > 0 {
		leave(syscall.SIGUSR1)
	}
}

// maxStartWait is the longest time that client requests are held back while the programs are being started.
const maxStartWait = time.Second

// A leaver is a part with work that must end before the cluster learns of a shutdown or a restart, and moves the node's
// programs. That work must have a deadline.
type leaver interface{ PrepareToLeave() }

// runParts runs the parts and starts the programs. On a shutdown or restart request, it stops the programs and
// closes the parts. On an upgrade request, it freezes the session instead.
func (s *session) runParts(ctx context.Context) {
	p := s.process
	working, leave := context.WithCancel(ctx)
	var work sync.WaitGroup
	for _, part := range s.parts {
		work.Go(func() { part.Run(working) })
	}
	work.Go(func() { s.maintainFiles(working) })
	admitTimer := time.AfterFunc(maxStartWait, s.admitClients)
	ready := sync.OnceFunc(func() { p.notify.sendReady(s) })
	if s.awaitCatchUp(ready) {
		s.Supervisor.Start()
	}
	admitTimer.Stop()
	s.admitClients()
	close(s.started)
	ready()
	work.Go(func() { p.notify.run(working, s) })
	for ending := false; !ending; {
		select {
		case <-s.Supervisor.Ending():
			ending = true
		case path := <-p.upgrades:
			if s.handOver(ctx, path, func() { leave(); work.Wait() }) {
				return
			}
		}
	}
	s.Log.SetAsync()
	p.notify.sendStopping(s)
	for _, part := range s.parts {
		if l, ok := part.(leaver); ok {
			l.PrepareToLeave()
		}
	}
	s.Topology.AnnounceShutdown(s.Supervisor.State() == supervisor.Restarting, s.Supervisor.EndedBy())
	for _, part := range s.parts {
		if f, ok := part.(base.Finisher); ok && s.Supervisor.State() == supervisor.Shutdown {
			f.Finish(ctx)
		}
	}
	if err := s.Supervisor.Shutdown(caller.WithReason(ctx, caller.ReasonDaemonEnds, process.DaemonEnds)); err != nil {
		s.Log.Error("shutdown: " + err.Error())
	}
	leave()
	work.Wait()
	s.close(ctx)
}

// maxCatchUpWait is the longest time that READY=1 is delayed while the node fetches missed deployments. The
// commands of a release may take minutes.
const maxCatchUpWait = 15 * time.Second

// awaitCatchUp waits until the node has caught up with the deployments of its cluster. It returns false if the
// daemon begins to shut down or restart first.
func (s *session) awaitCatchUp(ready func()) bool {
	select {
	case <-s.CaughtUp:
		return true
	default:
	}
	defer time.AfterFunc(maxCatchUpWait, ready).Stop()
	select {
	case <-s.CaughtUp:
		return true
	case <-s.Supervisor.Ending():
		return false
	}
}

// close closes the parts in reverse order. In an upgrade, it freezes the parts that have state to hand over.
func (s *session) close(ctx context.Context) {
	s.trimmer.stop()
	for _, part := range slices.Backward(s.parts) {
		var err error
		if f, ok := part.(base.Freezer); ok && s.frozen != nil {
			s.frozen.parts[f.FrozenAs()], err = f.Freeze(ctx)
		} else {
			err = part.Close()
		}
		if err != nil {
			s.Log.Error("the shutdown is incomplete: " + base.OneLine(err.Error()))
		}
	}
}

// handleEvent receives the events of the process manager. It never blocks.
func (s *session) handleEvent(ev event.Event) {
	switch ev := ev.(type) {
	case event.StateChanged:
		s.trimmer.postpone()
		s.process.notify.markChanged()
	case event.Tick:
		if ev.Period == event.Every5 {
			wakeup.Send(s.tick)
		}
	}
}
