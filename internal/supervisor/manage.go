package supervisor

import (
	"context"
	"encoding/json"
	"fmt"
	"sync"

	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/internal/supervisor/filewatch"
)

// build makes a group with its actors, which go on where they were saved if they were.
func (s *Supervisor) build(cfg config.Group, saved *SavedGroup) (*group, error) {
	g := &group{config: cfg}
	if cfg.Listener != nil {
		var err error
		g.pool, err = newPool(cfg, s.daemon.Identifier, s.deps.Bus, s.deps.Log.Logger, &s.stdout)
		if err != nil {
			return nil, err
		}
	}
	if cfg.Socket != nil {
		socket := &sharedSocket{config: *cfg.Socket, log: s.deps.Log.Logger}
		if saved != nil && saved.Socket != nil {
			socket.takeUp(*saved.Socket)
		} else if s.takeUpLeft(socket, cfg.Specs) {
			s.deps.Log.Info("Taking up socket " + cfg.Socket.URL)
		} else if err := socket.probe(); err != nil { // each start tries it again, and fails with the reason
			s.deps.Log.Warn(err.Error())
		}
		g.socket = socket
	}
	var procs []*managed
	for i, spec := range cfg.Specs {
		var one *SavedProcess
		if saved != nil {
			one = &saved.Processes[i]
		}
		m, err := s.manage(g, spec, one)
		if err != nil {
			if saved == nil {
				g.withProcs(procs).close()
			}
			return nil, err
		}
		procs = append(procs, m)
	}
	return g.withProcs(procs), nil
}

// manage makes the actor of one process of g. One that has a child goes on with it from Start on. The caller holds mu.
func (s *Supervisor) manage(g *group, spec *process.Spec, saved *SavedProcess) (*managed, error) {
	running := spec
	state := (*child.Saved)(nil)
	files := filewatch.Files(nil)
	var err error
	if saved == nil {
		running, err = s.resolve(spec)
		if err != nil {
			return nil, err
		}
		state, files = s.takeLeft(spec, running)
	} else {
		state = &saved.Actor
		files = saved.Files
		if saved.Logs != nil {
			own := *spec
			own.Stdout = saved.Logs[0]
			own.Stderr = saved.Logs[1]
			running = &own
		}
	}
	inForce := running
	if saved != nil && saved.NoAutorestart {
		own := *running
		own.Autorestart = process.RestartNever
		inForce = &own
	}
	left := saved == nil && state != nil && state.Child.PID != 0
	m := &managed{
		spec:          spec,
		running:       running,
		groupPriority: g.config.Priority,
		resumes:       state != nil,
		planned:       state != nil && state.Memory.Planned,
	}
	if saved != nil {
		m.obsolete = saved.Obsolete
		m.stopRequested.Store(saved.StopRequested)
		if saved.Due != nil {
			m.due.Store(&due{cause: *saved.Due})
		}
	}
	if len(spec.Needs) > 0 && !s.ordered() {
		close(s.orders)
	}
	listeners := g.pool // the functions must not keep g, which is about to be replaced
	cfg := child.Config{
		Shared: s.shared, Spec: inForce, Saved: state, Socket: g.socket,
		Sockets:    s.sockets.hold(spec, left, s.deps.Sandbox, s.deps.Log.Logger),
		Notify:     func(c process.Change) { s.changed(listeners, m, c) },
		Health:     func(i process.Info) { s.notify(event.HealthChanged{Info: i, Spec: m.spec}) },
		RunChanged: func(c process.RunChanged) { s.notify(event.RunChanged{RunChanged: c, Spec: m.spec}) },
		Hooks:      s.hooks(listeners, m),
		Needs:      func() process.NeedsChecked { return s.needs(m) },
		Shown:      func(before, now process.Info) { s.shown(m, before, now) },
		StartNeeds: func() { s.prepare(s.work, m) },
	}
	if old, replaces := s.predecessors.Load(spec.Namespec()); replaces {
		cfg.StartExpected = old.(*managed).Info().Again
	}
	if s.daemon.Leftovers == config.KeepLeftovers { // only this mode needs the fingerprint, which is slow to compute
		cfg.Section = sync.OnceValue(func() string { return config.Fingerprint(spec) })
		cfg.Watched = m.watched
	}
	m.Actor, err = child.New(cfg)
	if err != nil {
		return nil, err
	}
	if spec.Addresses != nil {
		m.SetHasMoved(func() bool { return s.hasMoved(spec.Namespec()) })
	}
	if g.pool != nil {
		m.member = g.pool.join(spec.Name, m.Send)
	}
	s.watchFiles(m, files)
	if saved != nil && saved.Files == nil && saved.FileChanged != "" {
		m.fileChanged(saved.FileChanged)
	}
	if !m.resumes {
		m.Begin()
	}
	s.watchMemory(m)
	if s.disabled[spec.Program] && !m.resumes {
		_ = m.SetDisabled(context.Background(), true) // nobody has closed it
	}
	return m, nil
}

// watchFiles has a process restarted, or told, when a file changes (restart_on_change). known are the files as the process knows them, nil for those of now.
func (s *Supervisor) watchFiles(m *managed, known filewatch.Files) {
	if len(m.spec.OnChange) == 0 {
		return
	}
	var err error
	m.files, err = s.files.WatchSince(known, m.spec.OnChange, m.fileChanged)
	if err != nil {
		s.deps.Log.Warn("restart_on_change of '" + m.spec.Name + "': " + err.Error())
	}
}

// watched returns the files in the form that a killed daemon leaves to the next one.
func (m *managed) watched() []byte {
	if m.files == nil {
		return nil
	}
	text, _ := json.Marshal(m.files.Known()) // which has a form
	return text
}

func (m *managed) fileChanged(path string) {
	if sig := m.spec.ChangeSig; sig != 0 {
		m.SignalSoon(sig, path+" has changed")
	} else {
		m.RestartSoon(caller.ReasonRestart, path+" has changed")
	}
}

// Close ends the actor and the watch over its files. It never waits.
func (m *managed) Close() {
	if m.files != nil {
		m.files.Stop()
	}
	m.Actor.Close()
}

// changed is the one place that makes events of what becomes of a process. It is called by the actor, in order.
func (s *Supervisor) changed(p *pool, m *managed, c process.Change) {
	if p != nil { // first, so that nobody is sent the event of its own end
		p.changed(m.member, c.Info.State, c.Info.PID)
	}
	if c.Info.State == process.Starting {
		m.stopRequested.Store(false)
	}
	s.publish(event.StateChanged{Change: c, Spec: m.spec})
	if m.spec.EndsDaemon(c.Info) && s.State() == Running {
		s.status.Store(int32(c.Info.ShellStatus))
		if c.Info.State == process.Fatal {
			s.status.CompareAndSwap(0, 1)
		}
		s.deps.Log.Warn(fmt.Sprintf("%s is %s, and the daemon ends with it (end_daemon=%s)", m.spec.Name, c.Info.State,
			m.spec.EndDaemon))
		s.End(context.Background(), Shutdown)
	}
}

// HoldFiles puts off restart_on_change for the files of a folder until release is called. It waits for the disk of the folder.
func (s *Supervisor) HoldFiles(folder string) (release func()) { return s.files.Hold(folder) }
