package supervisor

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/supervisor/filewatch"
)

// Saved is a Supervisor that was frozen. It can be written down as JSON, and is taken up by New in another image of the daemon.
type Saved struct {
	Loaded   config.Saved        `json:"loaded"` // what groups to come are made of
	Disabled []string            `json:"disabled,omitempty"`
	Groups   []SavedGroup        `json:"groups"` // in the order in which they became active
	Strays   []SavedStray        `json:"strays,omitempty"`
	Sockets  []SavedHeld         `json:"sockets,omitempty"`
	Syslog   map[string][][]byte `json:"syslog,omitempty"` // what waits for syslog servers

	Addresses []process.Address `json:"addresses,omitempty"` // that the daemon has added to the host
}

func (s *Saved) syslog() map[string][][]byte {
	if s == nil {
		return nil
	}
	return s.Syslog
}

// SavedGroup is an active group.
type SavedGroup struct {
	Config    config.Group   `json:"config"`
	Processes []SavedProcess `json:"processes"` // one for each of its Specs
	Pool      *SavedPool     `json:"pool,omitempty"`
	Socket    *SavedSocket   `json:"socket,omitempty"`
}

// SavedProcess is a process of a group.
type SavedProcess struct {
	Logs          *[2]process.LogSpec `json:"logs,omitempty"`           // stdout and stderr, where the daemon has chosen their files
	NoAutorestart bool                `json:"no_autorestart,omitempty"` // the cluster restarts it
	Obsolete      bool                `json:"obsolete,omitempty"`
	StopRequested bool                `json:"stop_requested,omitempty"` // see managed.stopRequested
	Due           *process.Cause      `json:"due,omitempty"`            // it is to be started, because of that
	Files         filewatch.Files     `json:"files,omitzero"`           // of restart_on_change, as they were when it was last told of a change
	FileChanged   string              `json:"file_changed,omitempty"`   // for images that do not know Files: one that has changed since
	Actor         child.Saved         `json:"actor"`
}

// SavedSocket is the listening socket of FastCGI programs.
type SavedSocket struct {
	FD    int `json:"fd"` // 0 when it is not open
	Users int `json:"users,omitempty"`
}

// Freeze stops the Supervisor for good, and keeps all children as they are. Its children must not be watched any more: see child.Actor.Freeze. No other
// method may be called meanwhile.
func (s *Supervisor) Freeze(ctx context.Context) (Saved, error) {
	s.stopWork()
	s.background.Wait()
	s.mu.Lock()
	defer s.mu.Unlock()
	saved := Saved{Loaded: s.loaded.Load().Save()}
	for program, on := range s.disabled {
		if on {
			saved.Disabled = append(saved.Disabled, program)
		}
	}
	slices.Sort(saved.Disabled)
	groups := s.current.Load().added()
	for _, g := range groups {
		if g.pool != nil {
			g.pool.pause()
		}
	}
	var failed []error
	var frozen []*managed
	for _, g := range groups {
		one := SavedGroup{Config: g.config}
		for _, m := range g.procs {
			p, err := m.freeze(ctx)
			one.Processes = append(one.Processes, p)
			failed = append(failed, err)
			if err == nil {
				frozen = append(frozen, m)
			}
		}
		if socket, ok := g.socket.(*sharedSocket); ok {
			kept, err := socket.freeze()
			one.Socket = &kept
			failed = append(failed, err)
		}
		saved.Groups = append(saved.Groups, one)
	}
	for _, m := range frozen { // a start that was called off may take its time: those of many processes do so together
		<-m.Done()
	}
	for i, g := range groups { // when no actor has an event for them any more
		if g.pool != nil {
			pool := g.pool.freeze()
			saved.Groups[i].Pool = &pool
		}
	}
	s.current.Store(newGroups())
	for _, a := range s.strays {
		one, err := a.freeze(ctx)
		saved.Strays = append(saved.Strays, one)
		failed = append(failed, err)
	}
	var err error
	saved.Sockets, err = s.sockets.freeze()
	saved.Syslog, saved.Addresses = s.forwarder.Freeze(), s.addresses.Added()
	s.closeAll()
	return saved, errors.Join(append(failed, err)...)
}

func (m *managed) freeze(ctx context.Context) (SavedProcess, error) {
	saved := SavedProcess{Obsolete: m.obsolete}
	if m.running != m.spec {
		saved.Logs = &[2]process.LogSpec{m.running.Stdout, m.running.Stderr}
	}
	if m.files != nil {
		saved.Files, saved.FileChanged = m.files.Known(), m.files.End()
	}
	var err error
	saved.Actor, err = m.Freeze(ctx)
	if err != nil {
		return saved, fmt.Errorf("freeze %s: %w", m.namespec(), err)
	}
	saved.Due = m.saveDue(&saved.Actor)
	saved.StopRequested = m.stopRequested.Load()
	saved.NoAutorestart = saved.Actor.Autorestart != m.spec.Autorestart
	return saved, nil
}

// KeepOpen lets all that the saved children and sockets need survive the exec of the next image. No child may be spawned between it and the exec.
func (s *Saved) KeepOpen() error {
	var all []child.Saved
	for _, g := range s.Groups {
		for _, p := range g.Processes {
			all = append(all, p.Actor)
		}
	}
	for _, a := range s.Strays {
		all = append(all, a.Actor)
	}
	sockets := slices.Clone(s.Sockets)
	for _, g := range s.Groups {
		if g.Socket != nil {
			sockets = append(sockets, SavedHeld{SavedSocket: *g.Socket})
		}
	}
	failed := []error{child.KeepOpen(all)}
	for _, socket := range sockets {
		if socket.FD > 0 {
			_, err := unix.FcntlInt(uintptr(socket.FD), unix.F_SETFD, 0)
			failed = append(failed, os.NewSyscallError("fcntl", err))
		}
	}
	return errors.Join(failed...)
}

// takeUp makes the saved groups active.
func (s *Supervisor) takeUp(saved *Saved) error {
	for _, program := range saved.Disabled {
		s.disabled[program] = true
	}
	s.sockets.takeUp(saved.Sockets, s.deps.Log.Logger)
	var fresh []*group
	for _, one := range saved.Groups {
		if len(one.Processes) != len(one.Config.Specs) {
			return fmt.Errorf("take up group %s: %d of %d processes were saved", one.Config.Name, len(one.Processes),
				len(one.Config.Specs))
		}
		g, err := s.build(one.Config, &one)
		if err != nil {
			return fmt.Errorf("take up group %s: %w", one.Config.Name, err)
		}
		if g.pool != nil && one.Pool != nil {
			g.pool.resume(*one.Pool)
		}
		fresh = append(fresh, g)
	}
	s.regroup(s.current.Load().with(fresh...))
	s.sockets.openAll(s.deps.Log.Logger)
	for _, one := range saved.Strays {
		if err := s.addStray(one); err != nil {
			return err
		}
	}
	return nil
}

// resume lets the processes go on that had a child before this Supervisor. All that are told of it are there by now: the groups, the event listeners, the
// parts of the daemon, the cluster.
func (s *Supervisor) resume() {
	for _, m := range s.current.Load().all() {
		m.Begin()
	}
	for _, a := range s.strays {
		a.Begin()
	}
}

// freeze returns the socket as another image of the daemon finds it.
func (s *sharedSocket) freeze() (SavedSocket, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.file == nil {
		return SavedSocket{}, nil
	}
	fd, err := unix.Dup(int(s.file.Fd())) // which exec does not close
	return SavedSocket{FD: fd, Users: s.users}, errors.Join(os.NewSyscallError("dup", err), s.file.Close())
}

// takeUp goes on with a socket that was saved.
func (s *sharedSocket) takeUp(saved SavedSocket) {
	if saved.FD > 0 {
		unix.CloseOnExec(saved.FD)
		s.file = os.NewFile(uintptr(saved.FD), s.config.URL)
		s.users = saved.Users
	}
}
