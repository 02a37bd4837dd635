package supervisor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/supervisor/event"
)

// loadedConfig is the most recently read configuration, with a lazily built index of its groups by name.
type loadedConfig struct {
	*config.Config
	groups func() map[string]config.Group
}

func newLoadedConfig(cfg *config.Config) *loadedConfig {
	return &loadedConfig{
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

// Group looks up a configured group by name in constant time.
func (l *loadedConfig) Group(name string) (config.Group, bool) {
	g, ok := l.groups()[name]
	return g, ok
}

// Reread reads the configuration again and returns how its groups differ from the active groups. It does not
// change the active groups, but later calls of AddGroup and Configured use the new configuration. If the
// configuration cannot be read or a group is invalid, Reread returns a *config.Error and keeps the old
// configuration. Otherwise it waits for Deps.AwaitReloaded, so that the caller can start programs at once.
// The result leaves out the groups that [Rollouts] own.
func (s *Supervisor) Reread() (config.Changes, error) {
	return s.reread(s.Stage, anyGroup)
}

// RereadGroup is like Reread for a single group. It ignores errors and changes in other groups.
func (s *Supervisor) RereadGroup(name string) (config.Changes, error) {
	return s.reread(func() error { return s.StageGroup(name) }, func(group string) bool { return group == name })
}

func (s *Supervisor) reread(stage func() error, wanted func(group string) bool) (config.Changes, error) {
	// Block version changes, so that a slow read cannot overwrite a newly staged version with the previous version.
	release := sync.OnceFunc(s.holdVersions())
	defer release()
	if err := stage(); err != nil {
		return config.Changes{}, err
	}
	cfg := s.Loaded()
	isOwned := s.OwnedByFiles(cfg)
	changes := s.changesOf(cfg, func(group string) bool { return wanted(group) && isOwned(group) })
	release()
	if s.deps.AwaitReloaded != nil {
		s.deps.AwaitReloaded()
	}
	return changes, nil
}

// Stage reads the configuration like Reread, but neither compares nor waits. It is for a roll-out, which writes the
// templates in a step of its own.
func (s *Supervisor) Stage() error { return s.stage((*config.Config).BrokenError) }

// StageGroup is like Stage, but ignores errors in other groups.
func (s *Supervisor) StageGroup(name string) error {
	return s.stage(func(cfg *config.Config) error { return cfg.GroupError(name) })
}

func anyGroup(string) bool { return true }

func (s *Supervisor) stage(validate func(*config.Config) error) error {
	defer s.configRevision.Add(1)
	cfg, err := s.deps.Reload()
	if err == nil {
		err = validate(cfg)
	}
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.loaded.Store(newLoadedConfig(cfg))
	s.forgetUnconfigured()
	s.followReadTimes()
	s.followOptOuts()
	if s.deps.Reloaded != nil {
		s.deps.Reloaded(cfg)
	}
	s.syncSockets()
	return nil
}

// Changes returns how the groups of a configuration differ from the active ones, apart from those of roll-outs.
func (s *Supervisor) Changes(cfg *config.Config) config.Changes {
	return s.changesOf(cfg, s.OwnedByFiles(cfg))
}

// changesOf is like Changes, but compares only the wanted groups. A comparison builds the spec of each replica, so the
// deploy of one app must not compare all others.
func (s *Supervisor) changesOf(cfg *config.Config, wanted func(group string) bool) config.Changes {
	target := &config.Config{Broken: cfg.Broken}
	for _, g := range cfg.Groups {
		if wanted(g.Name) {
			target.Groups = append(target.Groups, g)
		}
	}
	active, replicas := s.snapshotGroups(wanted, target.Groups)
	for i, g := range target.Groups {
		// After an error, the group lacks a replica. It then counts as changed, and its update reports the error.
		target.Groups[i], _ = withSuccessors(g, replicas[i], map[*proc]*process.Spec{})
	}
	return config.Diff(&config.Config{Groups: active}, target)
}

// snapshotGroups returns the wanted active groups, and the result of replicasWithSuccessor for each of the configured
// groups. It reads both under one hold of mu, so that the removal of a replica does not appear as a change. It calls
// wanted with mu held.
func (s *Supervisor) snapshotGroups(
	wanted func(group string) bool, configured []config.Group,
) (active []config.Group, replicas [][]*proc) {
	s.mu.Lock()
	defer s.mu.Unlock()
	set := s.current.Load()
	for _, g := range set.byPriority() {
		if !wanted(g.config.Name) {
			continue
		}
		now := g.config
		now.Specs = nil
		for _, m := range g.procs {
			// An obsolete process is about to be removed, so the comparison treats it as absent.
			if !m.obsolete {
				now.Specs = append(now.Specs, m.configuredSpec())
			}
		}
		now.Specs = withReplicasLast(now.Specs)
		active = append(active, now)
	}
	for _, g := range configured {
		replicas = append(replicas, replicasWithSuccessor(g, set.named(g.Name)))
	}
	return active, replicas
}

// AddGroup activates a configured group and starts its processes that have autostart. It returns ErrBadName,
// ErrAlreadyAdded, ErrOwnedByRollout, ErrShuttingDown, or the error from creating the group's log files or socket.
func (s *Supervisor) AddGroup(ctx context.Context, name string) error {
	// An active group gets ErrAlreadyAdded, even if a roll-out owns the group.
	if err := s.CheckOwnedByFiles(name); err != nil && s.current.Load().named(name) == nil {
		return err
	}
	end := s.announceUpdate(name)
	g, err := s.addGroup(ctx, name)
	if err == nil && g != nil {
		s.autostart(g.byPriority)
	}
	end()
	// The announcement may undo a stop of the group, which the caller must not find in force afterwards.
	if err == nil && s.deps.Remote != nil && s.deps.Remote.Managed(name) {
		s.deps.Remote.AwaitDesiredState(ctx)
	}
	return err
}

// announceUpdate tells the cluster, if there is one, that processes of a group are about to be added or replaced. The
// caller must call end once it has started the processes that it starts itself.
func (s *Supervisor) announceUpdate(group string) (end func()) {
	if s.deps.Remote == nil {
		return func() {}
	}
	return s.deps.Remote.UpdatingGroup(group)
}

// addGroup activates a group and returns it for the caller to start. Before Start it returns nil, because Start
// will start the group.
func (s *Supervisor) addGroup(ctx context.Context, name string) (*group, error) {
	if err := s.waitOrphans(ctx, name); err != nil {
		return nil, fmt.Errorf("add group %s: wait for the orphans of a killed daemon to stop: %w", name, err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	cfg, ok := s.loaded.Load().Group(name)
	switch {
	case s.State() != Running:
		return nil, fmt.Errorf("add group %s: %w", name, ErrShuttingDown)
	case !ok:
		return nil, fmt.Errorf("add group %s: %w", name, ErrBadName)
	case s.current.Load().named(name) != nil:
		return nil, fmt.Errorf("add group %s: %w", name, ErrAlreadyAdded)
	}
	if err := s.add(ctx, cfg); err != nil {
		return nil, err
	}
	s.configRevision.Add(1)
	s.sockets.openAll(s.deps.Log.Logger)
	if !s.started.Load() {
		return nil, nil
	}
	return s.current.Load().named(name), nil
}

// RemoveGroup deactivates a group. It returns ErrBadName, ErrStillRunning or ErrShuttingDown. Like every change
// with several steps, the removal runs to completion once it has begun, even if ctx is canceled.
func (s *Supervisor) RemoveGroup(ctx context.Context, name string) error {
	return s.removeGroup(ctx, name, s.resumeRemovedJobs)
}

// removeGroup deactivates a group, and passes its processes to removed, which runs with s.mu held.
func (s *Supervisor) removeGroup(ctx context.Context, name string, removed func([]*proc)) error {
	var procs []*proc
	if g := s.current.Load().named(name); g != nil {
		procs = g.procs
	}
	for _, m := range procs {
		// Wait fails only if ctx has ended or the process was removed. The checks below detect both cases.
		_, _ = m.Wait(ctx, func(i process.Info) bool { return !i.PostStop })
	}
	if err := checkResponsive(ctx, procs); err != nil {
		return fmt.Errorf("remove group %s: %w", name, err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.State() != Running {
		return fmt.Errorf("remove group %s: %w", name, ErrShuttingDown)
	}
	g, err := s.current.Load().group(name)
	if err != nil {
		return fmt.Errorf("remove group %w", err)
	}
	// A held process cannot be started, so the processes stay stopped until they are removed.
	if err := holdStopped(context.WithoutCancel(ctx), g.procs); err != nil {
		return fmt.Errorf("remove group %s: %w", name, err)
	}
	s.replaceGroups(s.current.Load().without(g))
	g.close()
	s.releaseLogs(g.procs...)
	s.syncSockets()
	s.markRemoved(g.procs...)
	removed(g.procs)
	s.forgetNumprocs(nil)
	s.configRevision.Add(1)
	s.publish(event.GroupRemoved{Group: name, By: caller.From(ctx)})
	s.offerPrograms(name)
	return nil
}

// holdStopped puts stopped processes on hold, which forbids any start. If a process is not stopped, it releases
// the holds and returns ErrStillRunning.
func holdStopped(ctx context.Context, list []*proc) error {
	if slices.ContainsFunc(list, isNotStopped) {
		return ErrStillRunning
	}
	failed := callAll(ctx, list, func(m *proc, ctx context.Context) error { return m.Hold(ctx, true) })
	switch {
	case slices.ContainsFunc(list, isNotStopped):
		releaseHolds(list)
		return ErrStillRunning
	case len(failed) > 0:
		releaseHolds(list)
		return failed[0]
	}
	return nil
}

// releaseHolds undoes holdStopped, so that the processes can be started again.
func releaseHolds(list []*proc) {
	for _, m := range list {
		// An obsolete process stays on hold until it is removed.
		if !m.obsolete {
			m.HoldSoon(false)
		}
	}
}

func isNotStopped(m *proc) bool { return !m.Info().State.IsStopped() }

// SetDisabled disables or enables a program, like the Supvisors commands of the same names. Disabling forbids
// new starts but leaves running children alone. Enabling also starts the stopped processes that have autostart.
// The setting applies to groups that are activated later, too. SetDisabled returns ErrBadName if no active
// group has the program.
func (s *Supervisor) SetDisabled(ctx context.Context, program string, on bool) error {
	if err := ctx.Err(); err != nil {
		return fmt.Errorf("program %s: %w", program, err)
	}
	// mu is not held during the calls below, because an actor may be unresponsive.
	s.disableMu.Lock()
	defer s.disableMu.Unlock()
	procs, err := s.recordDisabled(program, on)
	if err != nil {
		return err
	}
	ctx = context.WithoutCancel(ctx)
	var failed []error
	// The call ignores the timeout of callAllIndexed, so that an unresponsive actor still applies it later.
	apply := func(m *proc, _ context.Context) error { return m.SetDisabled(ctx, on) }
	for i, err := range callAllIndexed(ctx, procs, apply) {
		m := procs[i]
		switch {
		case errors.Is(err, child.ErrClosed): // The process was removed in the meantime.
		case err != nil:
			failed = append(failed, fmt.Errorf("program %s: %w", program, err))
		case on:
			s.publish(event.ProcessDisabled{Info: m.Info(), Spec: m.startedSpec()})
		default:
			s.publish(event.ProcessEnabled{Info: m.Info(), Spec: m.startedSpec()})
			if s.Autostarts(m.spec) && m.Info().State == process.Stopped && !s.deferStart(ctx, m) {
				_ = m.Actor.Start(ctx) // A failed start shows in the process state.
			}
		}
	}
	if !on { // The Master may start replicas only now that their actors are enabled.
		s.mu.Lock()
		s.offerAllPrograms()
		s.mu.Unlock()
	}
	return errors.Join(failed...)
}

// recordDisabled stores the setting for future processes of the program, and returns its current processes.
func (s *Supervisor) recordDisabled(program string, on bool) (procs []*proc, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, m := range s.current.Load().all() {
		if m.spec.QualifiedProgram() == program {
			procs = append(procs, m)
		}
	}
	if !slices.Contains(s.Programs(), program) {
		return nil, fmt.Errorf("program %s: %w", program, ErrBadName)
	}
	s.disabled[program] = on
	if on {
		s.offerAllPrograms()
	} else {
		// Disabling the program stopped these processes, so their recorded stops are dropped.
		s.forgetDesired(procs...)
	}
	return procs, nil
}
