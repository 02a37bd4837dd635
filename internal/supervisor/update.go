package supervisor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/supervisor/event"
)

// UpdateGroup adds, changes or removes a group so that it matches the most recently read configuration. It
// touches only the processes that are new, changed or removed. It stops the old processes together, calls
// stopped, and then starts the new processes that have autostart or that the cluster had started. A process that
// another request stops during the update stays stopped.
//
// If ctx ends before the old processes have stopped, the group keeps its configuration, and they start again. After
// that point, ctx is ignored. UpdateGroup returns the errors of AddGroup and RemoveGroup, or the configuration errors
// of the group.
func (s *Supervisor) UpdateGroup(ctx context.Context, name string, stopped func()) error {
	u, err := s.newFileUpdate(name)
	if err != nil {
		return err
	}
	u.keepGroupForRuns()
	defer s.removeEmptyGroup(name)
	end, err := u.begin(ctx)
	defer end()
	if err != nil {
		return err
	}
	defer u.reserved.release(ctx)
	u.recreate = u.recreate || len(u.unchanged) == 0 && !u.hasReplicas
	fresh, err := u.replace(ctx, u.stale())
	stopped()
	s.startMatching(fresh, u.shouldStart)
	if err != nil {
		return err
	}
	late, err := u.lateReplicas()
	if len(late) > 0 {
		fresh, err = u.replace(context.WithoutCancel(ctx), late)
		s.startMatching(fresh, u.shouldStart)
	}
	return err
}

// update holds the state of the update of one group.
type update struct {
	*Supervisor
	name string
	// configured is the new configuration of the group, or nil if the group is to be removed. It does not change
	// after begin.
	configured *config.Group
	// target is configured with the replicas that this node holds.
	target *config.Group
	// unchanged holds the names of the processes that the update leaves alone.
	unchanged map[string]bool
	// spared lists the replicas that the budget has not let this update stop.
	spared []string
	// recreate is true if the whole group is added, removed or replaced.
	recreate bool
	// ran maps the names of the cluster-managed processes that were running to their extra arguments.
	ran map[string]string
	// hasReplicas is true if the active or the configured group has a replicated program.
	hasReplicas bool
	// successors caches the new specs of the held replicas.
	successors map[*proc]*process.Spec
	// reserved has the replicas that replace has stopped. Its caller releases them once it has started the successors.
	reserved reservation
	// earlierStops maps process names to their latest stop requests from before the update, which it overrides.
	earlierStops map[string]*stopRequest
	// isSuperseded is true if a later update has taken over. Supervisor.mu guards it.
	isSuperseded bool
	// replaced is closed when the latest call of replace ends, and is nil before the first. Supervisor.mu guards it.
	replaced chan struct{}
}

// newUpdate prepares the update of a group to a configuration.
func (s *Supervisor) newUpdate(cfg *loadedConfig, name string) (*update, error) {
	// An invalid group is missing from cfg, which must not be mistaken for a removal.
	if err := cfg.GroupError(name); err != nil {
		return nil, err
	}
	u := &update{
		Supervisor:   s,
		name:         name,
		ran:          map[string]string{},
		earlierStops: map[string]*stopRequest{},
		successors:   map[*proc]*process.Spec{},
	}
	now, configured := cfg.Group(name)
	if configured {
		u.configured = &now
		u.target = &now
	}
	g := s.current.Load().named(name)
	if g == nil && !configured {
		return nil, fmt.Errorf("update group %s: %w", name, ErrBadName)
	}
	if g != nil {
		for _, m := range g.procs {
			u.earlierStops[m.spec.Name] = m.lastStop.Load()
		}
	}
	return u, u.compare()
}

// compare determines which parts of the active group the update has to replace.
func (u *update) compare() error {
	g := u.current.Load().named(u.name)
	if g != nil && u.configured != nil {
		u.unchanged, u.recreate = config.Unchanged(g.config, *u.configured)
		u.keepSurvivors(g)
	} else {
		u.unchanged, u.recreate = nil, true
	}
	u.hasReplicas = u.configured != nil && len(u.configured.Replicated) > 0 ||
		g != nil && (len(g.config.Replicated) > 0 || slices.ContainsFunc(g.procs, (*proc).isReplica))
	return u.followReplicas()
}

// stale returns the names of the processes that are to be replaced, added or removed, in this order.
func (u *update) stale() (names []string) {
	add := func(specs []*process.Spec) {
		specs = slices.Clone(specs)
		slices.SortStableFunc(specs, func(a, b *process.Spec) int { return cmp.Compare(a.Priority, b.Priority) })
		for _, spec := range specs {
			if !u.unchanged[spec.Name] && !slices.Contains(names, spec.Name) {
				names = append(names, spec.Name)
			}
		}
	}
	if u.target != nil {
		add(u.target.Specs)
	}
	if g := u.current.Load().named(u.name); g != nil {
		add(g.config.Specs)
	}
	return names
}

// spec returns the new configuration of a process, or nil if the process is not configured any more.
func (u *update) spec(name string) *process.Spec {
	if u.target == nil {
		return nil
	}
	i := slices.IndexFunc(u.target.Specs, func(spec *process.Spec) bool { return spec.Name == name })
	if i < 0 {
		return nil
	}
	return u.target.Specs[i]
}

// keepsDependencies reports whether a process has a successor with the same dependencies.
func (u *update) keepsDependencies(m *proc) bool {
	next := u.spec(m.spec.Name)
	return next != nil && slices.Equal(next.Dependencies, m.spec.Dependencies)
}

// replace stops the named processes and replaces them according to the new configuration. It returns the new
// processes in start order, without starting them.
func (u *update) replace(ctx context.Context, names []string) (fresh []*proc, err error) {
	end, err := u.beginReplacement()
	if err != nil {
		return nil, err
	}
	defer end()
	names, err = u.updateJobs(ctx, names)
	if err != nil {
		return nil, err
	}
	clustered := u.isManagedByMaster(u.name)
	for _, m := range u.active(names) {
		if info := m.Info(); clustered && info.State.IsRunning() {
			u.ran[m.spec.Name] = info.ExtraArgs
		}
	}
	cmd, done := forReplacement(ctx)
	defer done()
	// The replacement is retried, because another caller may start a process again before it is replaced.
	for range 3 {
		fresh, err = u.stopAndReplace(ctx, cmd, names)
		if !errors.Is(err, ErrStillRunning) {
			break
		}
	}
	if err != nil {
		u.resumeStopped(ctx, cmd, names)
	}
	ctx = context.WithoutCancel(ctx)
	for _, m := range fresh {
		if args := u.ran[m.spec.Name]; args != "" {
			_ = m.SetExtraArgs(ctx, args) // The call cannot fail while the process is active.
		}
	}
	if clustered {
		slices.SortStableFunc(fresh, func(a, b *proc) int { return cmp.Compare(u.sequence(a), u.sequence(b)) })
	}
	return fresh, err
}

// active returns the active processes of the group whose names are in names.
func (u *update) active(names []string) []*proc {
	g := u.current.Load().named(u.name)
	if g == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(g.byPriority), func(m *proc) bool {
		return !slices.Contains(names, m.spec.Name)
	})
}

// stopAndReplace makes one attempt of replace. It returns ErrStillRunning if another caller has started a
// process again.
func (u *update) stopAndReplace(ctx context.Context, cmd intent.Command, names []string) (fresh []*proc, err error) {
	old := u.active(names)
	u.reserve(&u.reserved, old...)
	for _, m := range old {
		m.retiring.Add(1)
		defer m.retiring.Add(-1)
	}
	u.releaseLeftovers(ctx, old)
	if err = checkResponsive(ctx, old); err == nil {
		err = u.stopOld(ctx, cmd, old)
	}
	// An orphan from a killed daemon may have the name of a new process, so the orphans must stop first.
	if err == nil {
		err = u.waitOrphans(ctx, u.name)
	}
	if err != nil {
		return nil, fmt.Errorf("update group %s: %w", u.name, err)
	}
	ctx = context.WithoutCancel(ctx)
	if u.recreate {
		fresh, err = u.recreateGroup(ctx)
	} else {
		fresh, err = u.exchange(ctx, old, names)
	}
	u.inheritLaterStops(old, fresh)
	return fresh, err
}

// stopOld stops the processes that are to be replaced, and waits until each has stopped or has been started
// again.
func (u *update) stopOld(ctx context.Context, cmd intent.Command, old []*proc) error {
	stop := forCommand(cmd, u.Supervisor.stop)
	results, err := applyToMany(caller.WithUpdateReason(ctx), u.dependentsFirst(old), canStop, stop, false, nil)
	for _, result := range results {
		_, isDenied := errors.AsType[*child.SignalError](result.Err)
		// Any other error means that the process has already stopped.
		if isDenied || errors.Is(result.Err, child.ErrUnresponsive) {
			return result.Err
		}
	}
	if err != nil {
		return err
	}
	for _, m := range old {
		if _, err := m.Wait(ctx, func(i process.Info) bool {
			return isFullyStopped(i) || i.State.IsRunning()
		}); err != nil {
			return err
		}
	}
	return nil
}

// shouldStart reports whether the update starts the new process m.
func (u *update) shouldStart(m *proc) bool {
	_, ran := u.ran[m.spec.Name]
	return (ran || u.Autostarts(m.spec) || m.isReplica()) && !m.stopRequested.Load()
}

// sequence returns the position of m in its application's start sequence. A process without a position sorts
// last.
func (u *update) sequence(m *proc) int {
	return cmp.Or(u.deps.Remote.Sequence(m.namespec()), math.MaxInt)
}

// recreateGroup removes the active group, if any, and adds the configured group, if any.
func (u *update) recreateGroup(ctx context.Context) ([]*proc, error) {
	if u.current.Load().named(u.name) != nil {
		// The group may have been removed with its last obsolete process. An update pauses no job on the other nodes, so
		// unlike RemoveGroup it has no pause to withdraw.
		if err := u.removeGroup(ctx, u.name, func([]*proc) {}); err != nil && !errors.Is(err, ErrBadName) {
			return nil, err
		}
	}
	if u.target == nil {
		return nil, nil
	}
	g, err := u.addGroup(ctx, u.name)
	if err != nil || g == nil {
		return nil, err
	}
	return g.byPriority, nil
}

// exchange replaces the stopped processes in old with new processes. It does not touch the rest of the group.
func (u *update) exchange(ctx context.Context, old []*proc, names []string) (fresh []*proc, err error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.State() != Running || u.ended {
		return nil, fmt.Errorf("update group %s: %w", u.name, ErrShuttingDown)
	}
	g, err := u.current.Load().group(u.name)
	// An obsolete process may have been removed in the meantime.
	old = slices.DeleteFunc(slices.Clone(old), func(m *proc) bool {
		_, gone := u.current.Load().find(m.namespec())
		return gone != nil || m.isReplica() && !u.current.Load().has(m)
	})
	if err == nil {
		err = u.followReplicas()
	}
	if err == nil && slices.ContainsFunc(old, func(m *proc) bool { return !u.current.Load().has(m) }) {
		err = errors.New("another request has changed it meanwhile: run the update again")
	}
	if err == nil {
		err = holdStopped(ctx, old)
	}
	if err != nil {
		return nil, fmt.Errorf("update group %s: %w", u.name, err)
	}
	known := map[string]*proc{}
	for _, m := range g.procs {
		known[m.spec.Name] = m
	}
	for _, m := range old {
		delete(known, m.spec.Name)
	}
	var procs []*proc
	for _, spec := range u.target.Specs {
		m := known[spec.Name]
		switch {
		case m != nil:
			delete(known, spec.Name)
			if !m.isRetired.Load() { // Only passOnJob ends a retirement.
				u.cancelRemoval(m)
			}
		case !slices.Contains(names, spec.Name) && !u.unchanged[spec.Name]: // A later batch adds this process.
			continue
		default:
			m, err = u.newProc(g, spec, nil)
			if err != nil {
				for _, made := range fresh {
					g.drop(made)
				}
				releaseHolds(old)
				return nil, fmt.Errorf("update group %s: %w", u.name, err)
			}
			fresh = append(fresh, m)
		}
		procs = append(procs, m)
	}
	for _, m := range g.procs {
		// This process is not configured any more, but stays until a later batch removes it.
		if known[m.spec.Name] == m {
			procs = append(procs, m)
		}
	}
	// The old job state is dropped before planRuns plans the new processes under the same names.
	u.markRemoved(old...)
	u.forgetNumprocs(u.target.Specs)
	u.planRuns(fresh)
	u.advanceSurvivors(procs)
	next := *g
	next.config = *u.target
	next.config.Replicated = u.templatesAfter(g, old)
	// The old actors are closed before clients can start the new processes, so that old and new children never
	// overlap.
	for _, m := range old {
		u.discard(g, m)
	}
	u.replaceGroups(u.current.Load().replacing(next.withProcs(procs)))
	u.offerPrograms(u.name)
	for _, m := range fresh {
		u.publish(event.ProcessAdded{Info: m.Info(), Spec: m.spec, By: caller.From(ctx)})
	}
	u.notify(event.Regrouped{})
	u.syncSockets()
	if !u.started.Load() { // Start has not run yet, and will start the new processes.
		return nil, nil
	}
	slices.SortStableFunc(fresh, func(a, b *proc) int { return cmp.Compare(a.spec.Priority, b.spec.Priority) })
	return fresh, nil
}

// StartupProcesses returns the processes that a restarted daemon would start without any client request.
func (s *Supervisor) StartupProcesses() (all []process.Namespec) {
	for _, m := range s.current.Load().all() {
		if s.startsWithDaemon(m.spec) {
			all = append(all, m.namespec())
		}
	}
	return all
}

// Stale returns the processes that an update of all groups would stop, because they were changed in or removed
// from the most recently read configuration.
func (s *Supervisor) Stale() []process.Namespec { return s.staleIn(s.OwnedByFiles(s.Loaded())) }

// staleIn is like Stale, but covers only the wanted groups.
func (s *Supervisor) staleIn(wanted func(group string) bool) (all []process.Namespec) {
	for _, g := range s.current.Load().added() {
		if !wanted(g.config.Name) {
			continue
		}
		u, err := s.newUpdate(s.loaded.Load(), g.config.Name)
		if err != nil { // An update does not touch a group with an invalid configuration.
			continue
		}
		for _, m := range g.byPriority {
			if !u.unchanged[m.spec.Name] {
				all = append(all, m.namespec())
			}
		}
	}
	return all
}
