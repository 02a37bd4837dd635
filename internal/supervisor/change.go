package supervisor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/supervisor/event"
)

// loaded is the configuration that was read last.
type loaded struct {
	*config.Config
	groups func() map[string]config.Group
}

func load(cfg *config.Config) *loaded {
	return &loaded{
		Config: cfg,
		groups: sync.OnceValue(func() map[string]config.Group {
			groups := make(map[string]config.Group, len(cfg.Groups))
			for _, g := range cfg.Groups {
				groups[g.Name] = g
			}
			return groups
		}),
	}
}

// Group returns the group of that name, at the same cost however many there are.
func (l *loaded) Group(name string) (config.Group, bool) {
	g, ok := l.groups()[name]
	return g, ok
}

// Reread reads the configuration again and returns how its groups differ from the active ones. Nothing is applied: the new
// configuration is what AddGroup and Configured use from now on. If it cannot be read, or a group has a mistake, a *config.Error tells
// why and all stays as it was.
func (s *Supervisor) Reread() (config.Changes, error) { return s.reread((*config.Config).Mistakes) }

// RereadGroup is Reread for one group: mistakes in others do not count, and their changes are not returned.
func (s *Supervisor) RereadGroup(name string) (config.Changes, error) {
	c, err := s.reread(func(cfg *config.Config) error { return cfg.MistakesOf(name) })
	for _, names := range []*[]string{&c.Added, &c.Changed, &c.Removed} {
		*names = slices.DeleteFunc(*names, func(other string) bool { return other != name })
	}
	return c, err
}

func (s *Supervisor) reread(mistakes func(*config.Config) error) (config.Changes, error) {
	cfg, err := s.deps.Reload()
	if err == nil {
		err = mistakes(cfg)
	}
	if err != nil {
		return config.Changes{}, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.loaded.Store(load(cfg))
	if s.deps.Reloaded != nil {
		s.deps.Reloaded(cfg)
	}
	s.dropSockets()
	return s.changes(cfg), nil
}

// Changes returns how the groups of a configuration differ from the active ones.
func (s *Supervisor) Changes(cfg *config.Config) config.Changes {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.changes(cfg)
}

// changes is Changes for a caller that holds mu.
func (s *Supervisor) changes(cfg *config.Config) config.Changes {
	active := &config.Config{}
	for _, g := range s.current.Load().byPriority() {
		now := g.config
		now.Specs = nil
		for _, m := range g.procs {
			if !m.obsolete { // else it is about to be removed
				now.Specs = append(now.Specs, m.spec)
			}
		}
		active.Groups = append(active.Groups, now)
	}
	return config.Diff(active, cfg)
}

// AddGroup makes a group of the configuration active and starts its processes that want it. Errors: ErrBadName,
// ErrAlreadyAdded, ErrEnding, and what keeps its log files or its socket from being made.
func (s *Supervisor) AddGroup(ctx context.Context, name string) error {
	g, err := s.addGroup(ctx, name)
	if err == nil && g != nil {
		s.autostart(g.byPriority)
	}
	return err
}

// addGroup returns the group when it is to be started.
func (s *Supervisor) addGroup(ctx context.Context, name string) (*group, error) {
	if err := s.waitStrays(ctx, name); err != nil {
		return nil, fmt.Errorf("add group %s: what a daemon that was killed has left of it is being stopped: %w", name,
			err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	cfg, ok := s.loaded.Load().Group(name)
	switch {
	case s.State() != Running:
		return nil, fmt.Errorf("add group %s: %w", name, ErrEnding)
	case !ok:
		return nil, fmt.Errorf("add group %s: %w", name, ErrBadName)
	case s.current.Load().named(name) != nil:
		return nil, fmt.Errorf("add group %s: %w", name, ErrAlreadyAdded)
	}
	if err := s.add(ctx, cfg); err != nil {
		return nil, err
	}
	s.sockets.openAll(s.deps.Log.Logger)
	if !s.started.Load() {
		return nil, nil
	}
	return s.current.Load().named(name), nil
}

// RemoveGroup makes a group inactive. Errors: ErrBadName, ErrStillRunning, ErrEnding. Once begun, it ends, whatever becomes of ctx; the same is
// true of all that changes more than one thing.
func (s *Supervisor) RemoveGroup(ctx context.Context, name string) error {
	var procs []*managed
	if g := s.current.Load().named(name); g != nil {
		procs = g.procs
	}
	for _, m := range procs {
		_, _ = m.Wait(ctx, func(i process.Info) bool { return !i.PostStop }) // an error is that of ctx, or somebody else has removed it
	}
	if err := answering(ctx, procs); err != nil {
		return fmt.Errorf("remove group %s: %w", name, err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.State() != Running {
		return fmt.Errorf("remove group %s: %w", name, ErrEnding)
	}
	g, err := s.current.Load().group(name)
	if err != nil {
		return fmt.Errorf("remove group %w", err)
	}
	// Nobody can start a process that is held, so those that have stopped then stay stopped.
	if err := retire(context.WithoutCancel(ctx), g.procs); err != nil {
		return fmt.Errorf("remove group %s: %w", name, err)
	}
	s.regroup(s.current.Load().without(g))
	g.close()
	s.dropSockets()
	s.dismiss(g.procs...)
	s.resumeRemovedJobs(g.procs)
	s.forgetNumprocs(nil)
	s.publish(event.GroupRemoved{Group: name, By: caller.From(ctx)})
	return nil
}

// retire holds stopped processes for good; if one has not stopped it releases all and returns ErrStillRunning.
func retire(ctx context.Context, list []*managed) error {
	if slices.ContainsFunc(list, unstopped) {
		return ErrStillRunning
	}
	failed := each(ctx, list, func(m *managed, ctx context.Context) error { return m.Hold(ctx, true) })
	switch {
	case slices.ContainsFunc(list, unstopped):
		release(list)
		return ErrStillRunning
	case len(failed) > 0:
		release(list)
		return failed[0]
	}
	return nil
}

// release undoes retire.
func release(list []*managed) {
	for _, m := range list {
		if !m.obsolete { // that one is held anyway
			m.HoldSoon(false)
		}
	}
}

func unstopped(m *managed) bool { return !m.Info().State.IsStopped() }

// SetDisabled forbids the starts of a program's processes, or allows them again and then starts those with autostart that are
// stopped (Supvisors' disable and enable). Running children go on. It holds for groups that become active later too. The error is
// ErrBadName when no active group has processes of the program.
func (s *Supervisor) SetDisabled(ctx context.Context, program string, on bool) error {
	if err := ctx.Err(); err != nil {
		return fmt.Errorf("program %s: %w", program, err)
	}
	s.switching.Lock() // and not mu: a process may not answer
	defer s.switching.Unlock()
	procs, err := s.setDisabled(program, on)
	if err != nil {
		return err
	}
	ctx = context.WithoutCancel(ctx)
	var failed []error
	for i, err := range answers(ctx, procs, func(m *managed, _ context.Context) error {
		return m.SetDisabled(ctx,
			on)
	}) { // be it later
		m := procs[i]
		switch {
		case errors.Is(err, child.ErrClosed): // it was removed meanwhile
		case err != nil:
			failed = append(failed, fmt.Errorf("program %s: %w", program, err))
		case on:
			s.publish(event.ProcessDisabled{Info: m.Info(), Spec: m.spec})
		default:
			s.publish(event.ProcessEnabled{Info: m.Info(), Spec: m.spec})
			if m.spec.Autostart && m.Info().State == process.Stopped && !s.leaveStart(ctx, m) {
				_ = m.Actor.Start(ctx) // trouble is told by the state
			}
		}
	}
	return errors.Join(failed...)
}

// setDisabled notes it for processes to come, and returns those that there are.
func (s *Supervisor) setDisabled(program string, on bool) (procs []*managed, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, m := range s.current.Load().all() {
		if m.spec.Program == program {
			procs = append(procs, m)
		}
	}
	if len(procs) == 0 {
		return nil, fmt.Errorf("program %s: %w", program, ErrBadName)
	}
	s.disabled[program] = on
	if !on {
		s.forget(procs...) // it is because of disable that they are stopped
	}
	return procs, nil
}
