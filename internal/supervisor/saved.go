package supervisor

import (
	"cmp"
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
	"github.com/supvisors/supvisors/internal/supervisor/listeners"
)

// Saved is the state of a frozen Supervisor. An in-place upgrade encodes it as JSON and passes it to New in the
// new binary.
type Saved struct {
	// Loaded is the most recently read configuration, from which later groups are created.
	Loaded   config.Saved      `json:"loaded"`
	Disabled []string          `json:"disabled,omitempty"`
	Groups   []SavedGroup      `json:"groups"` // Groups is in order of activation.
	Strays   []SavedOrphan     `json:"strays,omitempty"`
	Sockets  []SavedHeldSocket `json:"sockets,omitempty"`
	// Syslog holds the messages that have not yet been sent to remote syslog servers.
	Syslog map[string][][]byte `json:"syslog,omitempty"`
	// ReplicaLogs has the paths of the AUTO log files that later processes continue, by autoLogKey.
	ReplicaLogs map[string]string `json:"replica_logs,omitempty"`
	// HoldsStopOfAll is the result of Supervisor.HoldsStopOfAll.
	HoldsStopOfAll bool `json:"stop_of_all,omitempty"`

	// Addresses are the virtual IP addresses that the daemon has added to the host.
	Addresses []process.Address `json:"addresses,omitempty"`
}

func (s *Saved) syslog() map[string][][]byte {
	if s == nil {
		return nil
	}
	return s.Syslog
}

// SavedGroup is the state of an active group during an in-place upgrade.
type SavedGroup struct {
	Config    config.Group         `json:"config"`
	Processes []SavedProcess       `json:"processes"` // Processes has one entry for each of Config.Specs.
	Pool      *listeners.SavedPool `json:"pool,omitempty"`
	Socket    *SavedSocket         `json:"socket,omitempty"`
}

// SavedProcess is the state of one process during an in-place upgrade.
type SavedProcess struct {
	// StartedSpec is the spec of the latest start, if restart_on_deploy=false has kept the process through a deploy.
	StartedSpec *process.Spec `json:"started_spec,omitempty"`
	// AppDefaults belongs to the spec of the latest start, whose program may have been changed or removed since. It is
	// nil outside an app.
	AppDefaults *process.AppDefaults `json:"app_defaults,omitempty"`
	// Logs holds the effective stdout and stderr settings if the configuration says AUTO. Otherwise it is nil.
	Logs *[2]process.LogSpec `json:"logs,omitempty"`
	// NoAutorestart is true if autorestart is turned off because the cluster restarts the process.
	NoAutorestart bool `json:"no_autorestart,omitempty"`
	Obsolete      bool `json:"obsolete,omitempty"`
	// StopRequested is true if a user or the cluster has stopped the process and it has not started since.
	StopRequested bool `json:"stop_requested,omitempty"`
	// Sparing is nil unless the process is a spared replica.
	Sparing *Sparing `json:"sparing,omitempty"`
	// Due is the cause of a pending start that the new binary must carry out, or nil.
	Due *process.Cause `json:"due,omitempty"`
	// Files is the state of the restart_on_change files when a change was last handled.
	Files filewatch.Files `json:"files,omitzero"`
	Actor child.Saved     `json:"actor"`
	release07Process
}

// SavedSocket is the state of a listening socket during an in-place upgrade.
type SavedSocket struct {
	FD    int `json:"fd"` // FD is 0 if the socket is not open.
	Users int `json:"users,omitempty"`
}

// Freeze closes the Supervisor for an in-place upgrade and returns its state. The children keep running. The
// caller must have stopped reaping children (see child.Actor.Freeze), and must not call other methods
// concurrently.
func (s *Supervisor) Freeze(ctx context.Context) (Saved, error) {
	s.stopWork()
	s.background.Wait()
	s.mu.Lock()
	defer s.mu.Unlock()
	saved := Saved{Loaded: s.loaded.Load().Save(), ReplicaLogs: s.earlierLogs.Snapshot()}
	saved.HoldsStopOfAll = s.HoldsStopOfAll()
	for program, on := range s.disabled {
		if on {
			saved.Disabled = append(saved.Disabled, program)
		}
	}
	slices.Sort(saved.Disabled)
	groups := s.current.Load().added()
	for _, g := range groups {
		if g.pool != nil {
			g.pool.Pause()
		}
	}
	var failed []error
	var frozen []*proc
	for _, g := range groups {
		one := SavedGroup{Config: g.config}
		for _, m := range g.procs {
			if m.cancelClusterWait() { // The next binary would not continue the wait, and so never end it.
				s.releaseStop(m)
			}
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
	// Canceling a start can take time. Waiting only after all actors are frozen lets those delays overlap.
	for _, m := range frozen {
		<-m.Done()
	}
	// The pools are frozen last, when no actor can publish further events.
	for i, g := range groups {
		if g.pool != nil {
			pool := g.pool.Freeze()
			saved.Groups[i].Pool = &pool
		}
	}
	s.current.Store(newGroups())
	for _, a := range s.orphans {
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

func (m *proc) freeze(ctx context.Context) (SavedProcess, error) {
	saved := SavedProcess{Obsolete: m.obsolete, Sparing: m.sparing.Load()}
	if m.effectiveSpec != m.spec {
		saved.Logs = &[2]process.LogSpec{m.effectiveSpec.Stdout, m.effectiveSpec.Stderr}
	}
	saved.Files = m.stopWatchingFiles()
	var err error
	saved.Actor, err = m.Freeze(ctx)
	if m.NextSpec() != nil {
		saved.StartedSpec = m.startedSpec()
	}
	if started := cmp.Or(saved.StartedSpec, m.spec); started.IsInApp() {
		saved.AppDefaults = &started.AppDefaults
	}
	if err != nil {
		return saved, fmt.Errorf("freeze %s: %w", m.namespec(), err)
	}
	saved.Due = m.savePendingStart(&saved.Actor)
	saved.StopRequested = m.stopRequested.Load()
	saved.NoAutorestart = saved.Actor.Autorestart != m.spec.Autorestart
	return saved, nil
}

// KeepOpen clears close-on-exec on the file descriptors of the saved children and sockets, so that the new
// binary inherits them. No child may be spawned between this call and the exec.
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
			sockets = append(sockets, SavedHeldSocket{SavedSocket: *g.Socket})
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

// restore activates the groups, sockets and orphans that were saved for an in-place upgrade.
func (s *Supervisor) restore(saved *Saved) error {
	for _, program := range saved.Disabled {
		s.disabled[program] = true
	}
	for key, path := range saved.ReplicaLogs {
		s.earlierLogs.Store(key, path)
	}
	s.sockets.restore(saved.Sockets, s.deps.Log.Logger)
	var fresh []*group
	for _, one := range saved.Groups {
		if len(one.Processes) != len(one.Config.Specs) {
			return fmt.Errorf("cannot take over group %s after the upgrade: "+
				"%d of %d processes were saved", one.Config.Name, len(one.Processes),
				len(one.Config.Specs))
		}
		s.restoreOptOuts(&one)
		one.restoreAppDefaults()
		one.restoreTasks()
		g, err := s.buildGroup(one.Config, &one)
		if err != nil {
			return fmt.Errorf("cannot take over group %s: %w", one.Config.Name, err)
		}
		s.restoreSparing(g, one.Processes)
		if g.pool != nil && one.Pool != nil {
			g.pool.Resume(*one.Pool)
		}
		fresh = append(fresh, g)
	}
	s.replaceGroups(s.current.Load().with(fresh...))
	for _, g := range fresh {
		s.offerPrograms(g.config.Name)
	}
	s.sockets.openAll(s.deps.Log.Logger)
	for _, one := range saved.Strays {
		if err := s.addOrphan(one); err != nil {
			return err
		}
	}
	return nil
}

// restoreTasks sets Spec.IsTask, which JSON omits. A retired task has no template any more.
func (g *SavedGroup) restoreTasks() {
	restore := func(spec *process.Spec) {
		if spec != nil && isReplica(spec) {
			t := findTemplate(g.Config.Replicated, spec.Program)
			spec.IsTask = spec.IsManualTask() && (t == nil || t.BeginsStopped)
		}
	}
	for _, t := range g.Config.Replicated {
		restore(t.First)
	}
	for i, spec := range g.Config.Specs {
		restore(spec)
		restore(g.Processes[i].StartedSpec)
	}
}

// beginActors resumes the actors that were created from saved or leftover state. They stay paused until Start,
// so that all receivers of their events exist: the groups, the event listeners, the parts of the daemon and the
// cluster.
func (s *Supervisor) beginActors() {
	for _, m := range s.current.Load().all() {
		m.Begin()
	}
	for _, a := range s.orphans {
		a.Begin()
	}
}

// freeze closes the socket and returns a duplicate of its file descriptor for the new binary.
func (s *sharedSocket) freeze() (SavedSocket, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.file == nil {
		return SavedSocket{}, nil
	}
	fd, err := unix.Dup(int(s.file.Fd())) // The duplicate does not have close-on-exec set.
	return SavedSocket{FD: fd, Users: s.users}, errors.Join(os.NewSyscallError("dup", err), s.file.Close())
}

// restore takes over the file descriptor that was saved for an in-place upgrade.
func (s *sharedSocket) restore(saved SavedSocket) {
	if saved.FD > 0 {
		unix.CloseOnExec(saved.FD)
		s.file = os.NewFile(uintptr(saved.FD), s.config.URL)
		s.users = saved.Users
	}
}
