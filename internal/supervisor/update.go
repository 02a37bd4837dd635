package supervisor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/supervisor/event"
)

// UpdateGroup makes a group what the configuration says that was read last, be it active or not. Only processes that are new, changed or gone are touched:
// they are stopped, all at once, and those start that have autostart, or that the cluster had started. stopped is called in between. If ctx ends before all
// have stopped, the group stays as it is; after that it does not count any more. Errors are those of AddGroup and RemoveGroup, and the mistakes of the group.
func (s *Supervisor) UpdateGroup(ctx context.Context, name string, stopped func()) error {
	u, err := s.newUpdate(s.loaded.Load(), name)
	if err != nil {
		return err
	}
	u.anew = u.anew || len(u.same) == 0
	fresh, err := u.replace(ctx, u.stale())
	stopped()
	s.startThose(fresh, u.starts)
	return err
}

// update is what an update does with one group.
type update struct {
	*Supervisor
	name string
	now  *config.Group     // nil when it is not configured any more
	same map[string]bool   // the processes that go on
	anew bool              // the group has nothing of the active one
	ran  map[string]string // the extra arguments of the processes that were up for the cluster, by name
}

// newUpdate prepares the update of a group to a configuration.
func (s *Supervisor) newUpdate(cfg *loaded, name string) (*update, error) {
	if err := cfg.MistakesOf(name); err != nil { // it is missing for that reason alone
		return nil, err
	}
	u := &update{Supervisor: s, name: name, ran: map[string]string{}}
	now, configured := cfg.Group(name)
	if configured {
		u.now = &now
	}
	g := s.current.Load().named(name)
	if g == nil && !configured {
		return nil, fmt.Errorf("update group %s: %w", name, ErrBadName)
	}
	if g != nil && configured {
		u.same, u.anew = config.Unchanged(g.config, now)
	} else {
		u.anew = true
	}
	return u, nil
}

// stale returns the names of the processes that are to be replaced, added or removed, in this order.
func (u *update) stale() (names []string) {
	add := func(specs []*process.Spec) {
		specs = slices.Clone(specs)
		slices.SortStableFunc(specs, func(a, b *process.Spec) int { return cmp.Compare(a.Priority, b.Priority) })
		for _, spec := range specs {
			if !u.same[spec.Name] && !slices.Contains(names, spec.Name) {
				names = append(names, spec.Name)
			}
		}
	}
	if u.now != nil {
		add(u.now.Specs)
	}
	if g := u.current.Load().named(u.name); g != nil {
		add(g.config.Specs)
	}
	return names
}

// spec returns the new configuration of a process, or nil if the process is not configured any more.
func (u *update) spec(name string) *process.Spec {
	if u.now == nil {
		return nil
	}
	i := slices.IndexFunc(u.now.Specs, func(spec *process.Spec) bool { return spec.Name == name })
	if i < 0 {
		return nil
	}
	return u.now.Specs[i]
}

// keepsDependencies reports whether a process has a successor with the same dependencies.
func (u *update) keepsDependencies(m *managed) bool {
	next := u.spec(m.spec.Name)
	return next != nil && slices.Equal(next.Needs, m.spec.Needs)
}

// replace stops some processes and puts in their place what the configuration says. It returns those that are new, in the order of their start.
func (u *update) replace(ctx context.Context, names []string) (fresh []*managed, err error) {
	clustered := u.deps.Elsewhere != nil && u.deps.Elsewhere.Managed(u.name)
	for _, m := range u.active(names) {
		if info := m.Info(); clustered && info.State.IsRunning() {
			u.ran[m.spec.Name] = info.ExtraArgs
		}
	}
	ctx, done := ForRestart(ctx)
	defer done()
	for range 3 { // others may start a process again before it is replaced
		fresh, err = u.stopAndReplace(ctx, names)
		if !errors.Is(err, ErrStillRunning) {
			break
		}
	}
	ctx = context.WithoutCancel(ctx)
	for _, m := range fresh {
		if args := u.ran[m.spec.Name]; args != "" {
			_ = m.SetExtraArgs(ctx, args) // an active process answers
		}
	}
	if clustered {
		slices.SortStableFunc(fresh, func(a, b *managed) int { return cmp.Compare(u.sequence(a), u.sequence(b)) })
	}
	return fresh, err
}

// active returns those processes of the group that have one of the names.
func (u *update) active(names []string) []*managed {
	g := u.current.Load().named(u.name)
	if g == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(g.byPriority), func(m *managed) bool {
		return !slices.Contains(names, m.spec.Name)
	})
}

// stopAndReplace is one try of replace. ErrStillRunning means that a process was started again.
func (u *update) stopAndReplace(ctx context.Context, names []string) (fresh []*managed, err error) {
	old := u.active(names)
	for _, m := range old {
		m.retiring.Add(1)
		defer m.retiring.Add(-1)
	}
	u.releaseLeft(ctx, old)
	if err = answering(ctx, old); err == nil {
		err = u.stopOld(ctx, old)
	}
	if err == nil { // what a daemon that was killed has left may have the name of a new process
		err = u.waitStrays(ctx, u.name)
	}
	if err != nil {
		return nil, fmt.Errorf("update group %s: %w", u.name, err)
	}
	ctx = context.WithoutCancel(ctx)
	if u.anew {
		return u.remake(ctx)
	}
	return u.exchange(ctx, old, names)
}

// stopOld stops processes that are to be replaced, and returns when each has stopped, or runs again.
func (u *update) stopOld(ctx context.Context, old []*managed) error {
	results, err := many(caller.Updating(ctx), u.usersFirst(old), canStop, u.Supervisor.stop, false, nil)
	for _, result := range results {
		_, isDenied := errors.AsType[*child.SignalError](result.Err)
		if isDenied || errors.Is(result.Err, child.ErrSilent) { // any other refusal means that it has stopped by itself
			return result.Err
		}
	}
	if err != nil {
		return err
	}
	for _, m := range old {
		if _, err := m.Wait(ctx, func(i process.Info) bool { return over(i) || i.State.IsRunning() }); err != nil {
			return err
		}
	}
	return nil
}

// starts reports whether a new process is started.
func (u *update) starts(m *managed) bool {
	_, ran := u.ran[m.spec.Name]
	return ran || m.spec.Autostart
}

// sequence returns the place of a process in the start of its application, where the rules give it one.
func (u *update) sequence(m *managed) int {
	return cmp.Or(u.deps.Elsewhere.Sequence(m.namespec()), math.MaxInt)
}

// remake makes the whole group anew.
func (u *update) remake(ctx context.Context) ([]*managed, error) {
	if u.current.Load().named(u.name) != nil {
		if err := u.RemoveGroup(ctx, u.name); err != nil {
			return nil, err
		}
	}
	if u.now == nil {
		return nil, nil
	}
	g, err := u.addGroup(ctx, u.name)
	if err != nil || g == nil {
		return nil, err
	}
	return g.byPriority, nil
}

// exchange puts new processes in place of old ones, which have stopped, and leaves the others of the group alone.
func (u *update) exchange(ctx context.Context, old []*managed, names []string) (fresh []*managed, err error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.State() != Running || u.ended {
		return nil, fmt.Errorf("update group %s: %w", u.name, ErrEnding)
	}
	g, err := u.current.Load().group(u.name)
	old = slices.DeleteFunc(old, func(m *managed) bool { // one that was obsolete may have been removed by now
		_, gone := u.current.Load().find(m.namespec())
		return gone != nil
	})
	if err == nil && slices.ContainsFunc(old, func(m *managed) bool { return !u.current.Load().has(m) }) {
		err = errors.New("another request has changed it meanwhile")
	}
	if err == nil {
		err = retire(ctx, old)
	}
	if err != nil {
		return nil, fmt.Errorf("update group %s: %w", u.name, err)
	}
	known := map[string]*managed{}
	for _, m := range g.procs {
		known[m.spec.Name] = m
	}
	for _, m := range old {
		delete(known, m.spec.Name)
	}
	var procs []*managed
	for _, spec := range u.now.Specs {
		m := known[spec.Name]
		switch {
		case m != nil:
			delete(known, spec.Name)
			u.keep(m)
		case !slices.Contains(names, spec.Name) && !u.same[spec.Name]: // its time is still to come
			continue
		default:
			m, err = u.manage(g, spec, nil)
			if err != nil {
				for _, made := range fresh {
					g.drop(made)
				}
				release(old)
				return nil, fmt.Errorf("update group %s: %w", u.name, err)
			}
			fresh = append(fresh, m)
		}
		procs = append(procs, m)
	}
	for _, m := range g.procs {
		if known[m.spec.Name] == m { // likewise
			procs = append(procs, m)
		}
	}
	u.dismiss(old...) // before the new ones have a plan of their own
	u.forgetNumprocs(u.now.Specs)
	u.planRuns(fresh)
	next := *g
	next.config = *u.now
	for _, m := range old { // before clients can start the new ones, which must not run beside the last children of these
		u.discard(g, m)
	}
	u.regroup(u.current.Load().replacing(next.withProcs(procs)))
	for _, m := range fresh {
		u.publish(event.ProcessAdded{Info: m.Info(), Spec: m.spec, By: caller.From(ctx)})
	}
	u.notify(event.Regrouped{})
	u.dropSockets()
	if !u.started.Load() { // Start is still to come
		return nil, nil
	}
	slices.SortStableFunc(fresh, func(a, b *managed) int { return cmp.Compare(a.spec.Priority, b.spec.Priority) })
	return fresh, nil
}

// Begins returns the processes that would run after a restart of the daemon, before a client asks for others.
func (s *Supervisor) Begins() (all []process.Namespec) {
	for _, m := range s.current.Load().all() {
		if s.wanted(m.spec) {
			all = append(all, m.namespec())
		}
	}
	return all
}

// Stale returns the processes that an update of all groups would stop: the configuration that was read last has not got them, or otherwise.
func (s *Supervisor) Stale() (all []process.Namespec) {
	for _, g := range s.current.Load().added() {
		u, err := s.newUpdate(s.loaded.Load(), g.config.Name)
		if err != nil { // with a mistake in it, it stays as it is
			continue
		}
		for _, m := range g.byPriority {
			if !u.same[m.spec.Name] {
				all = append(all, m.namespec())
			}
		}
	}
	return all
}
