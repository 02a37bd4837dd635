package supervisor

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/event"
)

// SetNumprocs changes how many processes a program has, in all active groups that have it (Supvisors' update_numprocs). New
// processes are added, and started if they want it. Of those that are too many, the stopped ones are removed at once; the others
// are returned in obsolete: they are not started again, and removed when they have stopped. Errors are ErrBadName, ErrEnding and
// the *config.Error of a configuration that does not allow n processes.
func (s *Supervisor) SetNumprocs(
	ctx context.Context, program string, n int,
) (added, obsolete []process.Namespec, err error) {
	if err := ctx.Err(); err != nil {
		return nil, nil, fmt.Errorf("numprocs of %s: %w", program, err)
	}
	for _, g := range s.current.Load().added() { // what a killed daemon has left may have the name of a new process
		if !slices.ContainsFunc(g.procs, func(m *managed) bool { return m.spec.Program == program }) {
			continue
		}
		if err := s.waitStrays(ctx, g.config.Name); err != nil {
			return nil, nil, fmt.Errorf("numprocs of %s: %w", program, err)
		}
	}
	fresh, obsolete, err := s.setNumprocs(context.WithoutCancel(ctx), program, n)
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

func (s *Supervisor) setNumprocs(
	ctx context.Context, program string, n int,
) (fresh []*managed, obsolete []process.Namespec, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.State() != Running {
		return nil, nil, ErrEnding
	}
	if !slices.Contains(s.Programs(), program) {
		return nil, nil, ErrBadName
	}
	cfg, err := s.loaded.Load().WithNumprocs(program, n)
	if err != nil {
		return nil, nil, err
	}
	before := s.loaded.Load().Config
	s.loaded.Store(load(cfg))
	s.wishNumprocs(program, n, before)
	var failed []error
	for _, g := range s.current.Load().byPriority() {
		wanted, ok := s.loaded.Load().Group(g.config.Name)
		if !ok {
			continue // no longer configured; it keeps what it has
		}
		made, err := s.grow(ctx, g, wanted, program)
		fresh = append(fresh, made...)
		failed = append(failed, err)
		obsolete = append(obsolete, s.shrink(ctx, s.current.Load().named(g.config.Name), wanted, program)...)
	}
	return fresh, obsolete, errors.Join(failed...)
}

// grow adds the processes of the program that the group does not have. One that was about to be removed stays.
func (s *Supervisor) grow(
	ctx context.Context, g *group, wanted config.Group, program string,
) (fresh []*managed, err error) {
	var procs []*managed
	var failed []error
	for _, spec := range wanted.Specs {
		m, _ := s.current.Load().find(spec.Namespec()) // nil when there is none
		switch {
		case m == nil && spec.Program == program:
			var err error
			m, err = s.manage(g, spec, nil)
			if err != nil {
				failed = append(failed, err)
				continue
			}
			fresh = append(fresh, m)
		case m == nil:
			continue // of a program that was changed in the file; not this one's business
		case spec.Program == program:
			s.keep(m)
		}
		procs = append(procs, m)
	}
	if len(fresh) == 0 {
		return nil, errors.Join(failed...)
	}
	known := make(map[*managed]bool, len(procs))
	for _, m := range procs {
		known[m] = true
	}
	for _, m := range g.procs {
		if !known[m] {
			procs = append(procs, m)
		}
	}
	s.planRuns(fresh)
	s.regroup(s.current.Load().replacing(g.withProcs(procs)))
	s.sockets.openAll(s.deps.Log.Logger)
	for _, m := range fresh {
		s.publish(event.ProcessAdded{Info: m.Info(), Spec: m.spec, By: caller.From(ctx)})
	}
	return fresh, errors.Join(failed...)
}

// shrink removes the processes of the program that the group should not have, and returns those that have to stop before.
func (s *Supervisor) shrink(
	ctx context.Context, g *group, wanted config.Group, program string,
) (obsolete []process.Namespec) {
	stay := make(map[string]bool, len(wanted.Specs))
	for _, spec := range wanted.Specs {
		stay[spec.Name] = true
	}
	extra := slices.DeleteFunc(slices.Clone(g.procs), func(m *managed) bool {
		return m.spec.Program != program || stay[m.spec.Name]
	})
	each(ctx, extra, func(m *managed, ctx context.Context) error { // one that does not answer stays until it does
		_ = m.Hold(context.WithoutCancel(ctx), true) // nobody else closes it
		stopTrying(ctx, m)
		return nil
	})
	for _, m := range extra {
		if over(m.Info()) {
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

// tries reports whether a process is about to be started, and would be so for ever if it is held: in BACKOFF, or waiting for something.
func tries(i process.Info) bool {
	return i.State == process.Backoff || i.State == process.Starting && i.PID == 0 && i.Waiting != ""
}

// stopTrying ends the attempts to start a process that is held.
func stopTrying(ctx context.Context, m *managed) {
	if tries(m.Info()) {
		_ = m.Stop(caller.Updating(ctx), false) // a refusal means that it has stopped by itself
	}
}

// removeStopped removes an obsolete process once it has no child any more, unless it was wanted again by then.
func (s *Supervisor) removeStopped(m *managed) {
	defer recovered(s.deps.Log.Logger, "remove obsolete process "+m.namespec().String())
	for {
		if _, err := m.Wait(s.work, func(i process.Info) bool { return over(i) || tries(i) }); err != nil {
			return
		}
		if m.Answers(s.work) != nil || s.removeObsolete(m) {
			return
		}
	}
}

// removeObsolete reports whether there is nothing left to wait for.
func (s *Supervisor) removeObsolete(m *managed) (done bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !m.obsolete || !s.current.Load().has(m) || s.work.Err() != nil {
		return true
	}
	each(s.work, []*managed{m}, func(m *managed, ctx context.Context) error { stopTrying(ctx, m); return nil })
	if !over(m.Info()) {
		return false // it was started again, wanted for a moment
	}
	s.remove(m)
	return true
}

// remove takes a stopped process out of its group. The caller holds mu, and m is active.
func (s *Supervisor) remove(m *managed) {
	g := s.current.Load().named(m.spec.Group)
	s.regroup(s.current.Load().replacing(g.without(m)))
	s.dismiss(m)
	s.discard(g, m)
	s.dropSockets()
}

// discard ends what there is for a process that is not one of its group any more.
func (s *Supervisor) discard(g *group, m *managed) {
	m.obsolete = false
	g.drop(m)
	s.publish(event.ProcessRemoved{Info: m.Info()})
}

// keep has a process stay that may have been about to be removed.
func (s *Supervisor) keep(m *managed) {
	if m.obsolete {
		m.obsolete = false
		m.HoldSoon(false)
	}
}
