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

	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/event"
)

// session is the daemon from one reading of its configuration to the next: a list of parts.
type session struct {
	base.Base
	process *daemonProcess
	parts   []base.Part
	opened  int // how many of them

	settler     *settler
	tick        chan struct{} // see tend
	interrupted time.Time     // when the first SIGINT came
	asked       atomic.Int32  // upgrades by a signal that are not answered yet
	restarts    atomic.Int32  // restarts by a signal whose files are still being checked
	yields      chan bool     // tells run that another image is to go on with the session, or that it has come to nothing
	yielding    atomic.Bool   // likewise for those who were asked before
	frozen      *savedState   // what it has left to the next image
	resumes     []func()      // end the pauses of parts for an upgrade; process.mu guards them
}

// session runs the daemon with a configuration until it is told to end. It returns the configuration to start again with, nil for
// none. An error tells what keeps the daemon from starting, or from starting again; nothing is left behind then.
func (p *daemonProcess) session(cfg *config.Config) (next *config.Config, err error) {
	saved := p.saved
	p.saved = nil
	s := &session{
		Base:    base.Base{Config: cfg, Path: p.path, Flags: p.flags, Bus: p.bus, Programs: p.sockets},
		process: p,
		yields:  make(chan bool),
		tick:    make(chan struct{}, 1),
	}
	s.Launch = *p.image.Launch
	var console io.Writer
	if cfg.Supervisord.NoDaemon && !cfg.Supervisord.Silent {
		console = p.console
	}
	s.Log, err = supervisor.OpenActivityLog(cfg.Supervisord, console)
	if err != nil {
		return nil, fmt.Errorf("%w; [supervisord] logfile= names another one, or /dev/null", err)
	}
	defer s.Log.Close()
	p.tellNotes(s)
	if err := s.open(saved); err != nil {
		s.Log.Log(context.Background(), supervisor.LevelCritical, base.OneLine(err.Error())) // a daemon that has detached has nowhere else to say it
		if saved == nil {
			s.close(context.Background())
		}
		return nil, err
	}
	p.former = nil
	if !s.run(context.Background()) {
		p.saved = s.frozen
		return nil, nil
	}
	p.former = []*config.Config{s.Supervisor.Loaded(), s.Config}
	return p.load()
}

// open opens all parts. Nothing is started before, so that whatever keeps the daemon from running costs no program.
func (s *session) open(saved *savedState) error {
	s.settler = newSettler()
	if saved == nil {
		saved = &savedState{}
	} else {
		s.Before = saved.Image.Version
		s.Bus.Resume(saved.Serial)
	}
	s.Begin(saved.Sockets)
	s.OnChange(s.changed)
	s.OnRestart(func(_ context.Context, next *config.Config) error { return base.CheckLog(next.Supervisord.Logfile) })
	s.Service.Image = s.showImage
	s.Service.Upgrade = s.askUpgrade
	s.parts = s.process.parts()
	for _, part := range s.parts {
		if m, ok := part.(base.Member); ok {
			s.Members = append(s.Members, m)
		}
	}
	for _, part := range s.parts {
		s.opened++
		if f, ok := part.(base.Freezer); ok && saved.parts[f.FrozenAs()] != nil {
			if err := f.Thaw(saved.parts[f.FrozenAs()]); err != nil {
				return err
			}
		}
		if err := part.Open(&s.Base); err != nil {
			return err
		}
	}
	s.Sockets.Release()
	saved.noWayBack()
	return nil
}

// run works until the end is asked for, by a signal, a client or the cluster. It reports whether the daemon is to start again.
func (s *session) run(ctx context.Context) (again bool) {
	p := s.process
	p.writePIDFile(s)
	p.ready.started()
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		s.live(ctx)
	}()
	signals := p.signals
	for {
		select {
		case sig := <-signals: // at the end, too: it may last, and a shutdown overrides a restart
			s.act(ctx, sig)
		case yields := <-s.yields:
			signals = p.signals
			if yields { // what comes now is for the next image, which finds it there
				signals = nil
			}
		case <-ended:
			if s.frozen != nil {
				s.leaveRequests()
				return false
			}
			p.status = s.Supervisor.ExitStatus()
			return s.Supervisor.State() == supervisor.Restarting
		}
	}
}

// leaveRequests leaves to the next image what was asked for while this one made place for it.
func (s *session) leaveRequests() {
	leave := func(sig syscall.Signal) { s.frozen.Signals = append(s.frozen.Signals, sig) }
	checked := s.restarts.Load() == 0 // before the state, which changes first
	switch state := s.Supervisor.State(); {
	case state == supervisor.Restarting, state == supervisor.Running && !checked:
		leave(syscall.SIGHUP)
	case state == supervisor.Shutdown:
		leave(syscall.SIGTERM)
	}
	if s.asked.Load() > 0 {
		leave(syscall.SIGUSR1)
	}
}

// startPatience is how long clients wait at most for the start of the programs.
const startPatience = time.Second

// live runs the parts and starts the programs, until the end is asked for. Then it stops the programs, and ends the parts.
func (s *session) live(ctx context.Context) {
	p := s.process
	working, leave := context.WithCancel(ctx)
	var work sync.WaitGroup
	for _, part := range s.parts {
		work.Go(func() { part.Run(working) })
	}
	work.Go(func() { s.tend(working) })
	patience := time.AfterFunc(startPatience, s.LetIn)
	ready := sync.OnceFunc(func() { p.notify.ready(s) })
	if s.awaitCatchUp(ready) {
		s.Supervisor.Start()
	}
	patience.Stop()
	s.LetIn()
	close(s.Started)
	ready()
	work.Go(func() { p.notify.follow(working, s) })
	for ending := false; !ending; {
		select {
		case <-s.Supervisor.Ending():
			ending = true
		case path := <-p.upgrades:
			if s.yield(ctx, path, func() { leave(); work.Wait() }) {
				return
			}
		}
	}
	s.Log.Hurry()
	p.notify.ending(s)
	if c := s.Cluster; c != nil {
		c.Ends(s.Supervisor.State() == supervisor.Restarting, s.Supervisor.EndedBy())
	}
	if err := s.Supervisor.Shutdown(caller.Because(ctx, caller.ReasonDaemonEnds, process.DaemonEnds)); err != nil {
		s.Log.Error("shutdown: " + err.Error())
	}
	leave()
	work.Wait()
	s.close(ctx)
}

// catchUpPatience is how long a service manager waits at most for a node that catches up. The commands of a release may take minutes.
const catchUpPatience = 15 * time.Second

// awaitCatchUp waits until the programs may start, and reports whether they still should.
func (s *session) awaitCatchUp(ready func()) bool {
	select {
	case <-s.CaughtUp:
		return true
	default:
	}
	defer time.AfterFunc(catchUpPatience, ready).Stop()
	select {
	case <-s.CaughtUp:
		return true
	case <-s.Supervisor.Ending():
		return false
	}
}

// close closes the parts in reverse, or freezes those that the next image goes on with.
func (s *session) close(ctx context.Context) {
	s.settler.stop()
	for i, part := range slices.Backward(s.parts) {
		if _, asked := part.(base.Member); i >= s.opened && !asked {
			continue
		}
		var err error
		if f, ok := part.(base.Freezer); ok && s.frozen != nil {
			s.frozen.parts[f.FrozenAs()], err = f.Freeze(ctx)
		} else {
			err = part.Close()
		}
		if err != nil {
			s.Log.Error("the end is not complete: " + base.OneLine(err.Error()))
		}
	}
}

// changed is told of what happens to the processes, and never waits.
func (s *session) changed(ev event.Event) {
	switch ev := ev.(type) {
	case event.StateChanged:
		s.settler.heard()
		s.process.notify.changed()
	case event.Tick:
		if ev.Period == event.Every5 {
			select {
			case s.tick <- struct{}{}:
			default:
			}
		}
	}
}
