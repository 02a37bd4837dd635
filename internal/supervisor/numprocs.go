package supervisor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/shellword"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/activitylog"
	"github.com/supvisors/supvisors/internal/supervisor/event"
)

// SetNumprocs changes the number of processes of a program in all active groups, like update_numprocs in
// Supvisors. New processes are added, and started if they have autostart. Surplus processes that are stopped
// are removed at once. The other surplus processes are returned in obsolete; they cannot start again and are
// removed when they stop.
//
// SetNumprocs returns ErrBadName, ErrShuttingDown, or a *config.Error if the configuration does not allow n
// processes. It also fails, and changes nothing, if an orphan of a killed daemon has the name of a new process and
// does not stop within orphanTimeout.
func (s *Supervisor) SetNumprocs(
	ctx context.Context, program string, n int,
) (added, obsolete []process.Namespec, err error) {
	if err := ctx.Err(); err != nil {
		return nil, nil, fmt.Errorf("numprocs of %s: %w", program, err)
	}
	fresh, obsolete, err := s.setNumprocsAfterOrphans(ctx, program, n)
	for _, m := range fresh {
		added = append(added, m.namespec())
	}
	if s.started.Load() {
		s.autostart(fresh)
	}
	if err != nil {
		return added, obsolete, fmt.Errorf("numprocs of %s: %w", program, err)
	}
	return added, obsolete, nil
}

// orphanTimeout is how long SetNumprocs waits for orphans. Their stops can take minutes, and the client may have
// asked not to wait.
const orphanTimeout = 5 * time.Second

// errReloaded means that setNumprocs has changed nothing, because another request has replaced the configuration.
var errReloaded = errors.New("the configuration was replaced meanwhile")

// setNumprocsAfterOrphans calls setNumprocs. It tries again if the result is errReloaded, and whenever an orphan that
// was in the way has stopped.
func (s *Supervisor) setNumprocsAfterOrphans(
	ctx context.Context, program string, n int,
) (fresh []*proc, obsolete []process.Namespec, err error) {
	waiting, cancel := context.WithTimeout(ctx, orphanTimeout)
	defer cancel()
	for {
		fresh, obsolete, err = s.setNumprocs(context.WithoutCancel(ctx), program, n)
		if errors.Is(err, errReloaded) {
			continue
		}
		conflict, isConflict := errors.AsType[*orphanError](err)
		if !isConflict {
			return fresh, obsolete, err
		}
		_, waitErr := conflict.orphan.Wait(waiting, func(i process.Info) bool { return i.State.IsStopped() })
		if waitErr != nil {
			return nil, nil, cmp.Or(ctx.Err(), err)
		}
	}
}

func (s *Supervisor) setNumprocs(
	ctx context.Context, program string, n int,
) (fresh []*proc, obsolete []process.Namespec, err error) {
	before := s.Loaded()
	cfg, invalid := before.WithNumprocs(program, n) // Building all specs is too slow to do with mu held.
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.State() != Running {
		return nil, nil, ErrShuttingDown
	}
	if !slices.Contains(s.Programs(), program) {
		return nil, nil, ErrBadName
	}
	for _, p := range s.ReplicatedPrograms() {
		if p.QualifiedProgram() == program {
			return nil, nil, fmt.Errorf("the program has replicas; use supervisorctl scale %s=%d",
				shellword.Quote(p.Group+":"+p.Program), n)
		}
	}
	if s.Loaded() != before {
		return nil, nil, errReloaded
	}
	if invalid != nil {
		return nil, nil, invalid
	}
	if err := s.checkOrphanNames(cfg, program); err != nil {
		return nil, nil, err
	}
	defer s.configRevision.Add(1)
	s.loaded.Store(newLoadedConfig(cfg))
	s.recordDesiredNumprocs(program, n, before)
	var failed []error
	for _, g := range s.current.Load().byPriority() {
		wanted, ok := s.loaded.Load().Group(g.config.Name)
		if !ok {
			continue // A group that is not configured any more keeps its processes.
		}
		made, err := s.grow(ctx, g, wanted, program)
		fresh = append(fresh, made...)
		failed = append(failed, err)
		obsolete = append(obsolete, s.shrink(ctx, s.current.Load().named(g.config.Name), wanted, program)...)
	}
	return fresh, obsolete, errors.Join(failed...)
}

// grow adds the missing processes of the program to g. It keeps an obsolete process that is wanted again.
func (s *Supervisor) grow(
	ctx context.Context, g *group, wanted config.Group, program string,
) (fresh []*proc, err error) {
	var procs []*proc
	var failed []error
	for _, spec := range wanted.Specs {
		m, _ := s.current.Load().find(spec.Namespec()) // m is nil if the process does not exist yet.
		switch {
		case m == nil && spec.QualifiedProgram() == program:
			var err error
			m, err = s.newProc(g, spec, nil)
			if err != nil {
				failed = append(failed, err)
				continue
			}
			fresh = append(fresh, m)
		case m == nil:
			// This process belongs to another program that was changed in the configuration file.
			continue
		case spec.QualifiedProgram() == program:
			s.cancelRemoval(m)
		}
		procs = append(procs, m)
	}
	if len(fresh) == 0 {
		return nil, errors.Join(failed...)
	}
	known := make(map[*proc]bool, len(procs))
	for _, m := range procs {
		known[m] = true
	}
	for _, m := range g.procs {
		if !known[m] {
			procs = append(procs, m)
		}
	}
	s.planRuns(fresh)
	s.replaceGroups(s.current.Load().replacing(g.withProcs(procs)))
	s.sockets.openAll(s.deps.Log.Logger)
	for _, m := range fresh {
		s.publish(event.ProcessAdded{Info: m.Info(), Spec: m.spec, By: caller.From(ctx)})
	}
	return fresh, errors.Join(failed...)
}

// shrink removes the surplus processes of the program from g. It returns the processes that must stop before
// they can be removed.
func (s *Supervisor) shrink(
	ctx context.Context, g *group, wanted config.Group, program string,
) (obsolete []process.Namespec) {
	stay := make(map[string]bool, len(wanted.Specs))
	for _, spec := range wanted.Specs {
		stay[spec.Name] = true
	}
	extra := slices.DeleteFunc(slices.Clone(g.procs), func(m *proc) bool {
		return m.spec.QualifiedProgram() != program || stay[m.spec.Name]
	})
	// A process with an unresponsive actor stays in the group until the actor responds.
	callAll(ctx, extra, func(m *proc, ctx context.Context) error {
		_ = m.Hold(context.WithoutCancel(ctx), true) // The actor cannot be closed while mu is held.
		cancelStartAttempts(ctx, m)
		return nil
	})
	for _, m := range extra {
		if isFullyStopped(m.Info()) {
			s.remove(m)
			continue
		}
		obsolete = append(obsolete, m.namespec())
		if !m.obsolete {
			m.obsolete = true
			s.background.Go(func() { s.removeStopped(m) })
		}
	}
	return obsolete
}

// isAwaitingStart reports whether a process is in BACKOFF or waits for a precondition of its start. A process
// on hold would stay in that state forever.
func isAwaitingStart(i process.Info) bool {
	return i.State == process.Backoff || i.State == process.Starting && i.PID == 0 && i.Waiting != ""
}

// cancelStartAttempts stops a process on hold that is still waiting to start.
func cancelStartAttempts(ctx context.Context, m *proc) {
	if isAwaitingStart(m.Info()) {
		// An error means that the process has already stopped.
		_ = m.Stop(caller.WithUpdateReason(ctx), intent.Command{}, false)
	}
}

// removeStopped waits until an obsolete process has stopped and then removes it, unless it is wanted again by
// then.
func (s *Supervisor) removeStopped(m *proc) {
	defer activitylog.RecoverPanic(s.deps.Log.Logger, "remove obsolete process "+m.namespec().String())
	if m.spec.KeepsRunInDeploy() {
		defer s.removeEmptyGroup(m.spec.Group)
	}
	for {
		if _, err := m.Wait(s.work, func(i process.Info) bool {
			return isFullyStopped(i) || isAwaitingStart(i)
		}); err != nil {
			return
		}
		if m.Ping(s.work) != nil || s.removeObsolete(m) {
			return
		}
	}
}

// removeObsolete tries to remove an obsolete process. It returns false if the caller has to wait and try again.
func (s *Supervisor) removeObsolete(m *proc) (done bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !m.obsolete || !s.current.Load().has(m) || s.work.Err() != nil {
		return true
	}
	callAll(s.work, []*proc{m}, func(m *proc, ctx context.Context) error { cancelStartAttempts(ctx, m); return nil })
	if !isFullyStopped(m.Info()) {
		return false // The process was briefly wanted again and has been restarted.
	}
	s.remove(m)
	return true
}

// remove takes a stopped process out of its group. The caller must hold mu, and m must be active.
func (s *Supervisor) remove(m *proc) {
	s.rememberJob(m)
	g := s.current.Load().named(m.spec.Group)
	s.replaceGroups(s.current.Load().replacing(g.without(m)))
	s.markRemoved(m)
	s.discard(g, m)
	if m.isRetired.Load() || m.sparing.Load() != nil {
		s.offerPrograms(m.spec.Group)
	}
	s.syncSockets()
}

// discard closes the actor of a process that leaves its group, and publishes the removal.
func (s *Supervisor) discard(g *group, m *proc) {
	m.obsolete = false
	g.drop(m)
	s.releaseLogs(m)
	s.publish(event.ProcessRemoved{Info: m.Info()})
}

// cancelRemoval keeps an obsolete process in its group and allows it to start again. It ignores a replica that
// the Master is removing.
func (s *Supervisor) cancelRemoval(m *proc) {
	if m.obsolete && !m.isLeaving.Load() {
		m.obsolete = false
		m.HoldSoon(false)
	}
}
