package balena

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/frontend/edge/balena/lock"
	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/rest/device"
)

// apply reads the configuration files and applies them. If they cannot be read, nothing changes.
func (u *updater) apply(ctx context.Context, force bool) error {
	d := u.d
	fail := func(err error) error {
		d.report(Note{Code: UpdateFailed, Err: err, Text: "update of the configuration"})
		return err
	}
	cfg, err := d.cfg.Load()
	if err != nil {
		return fail(err)
	}
	var names []string
	for _, g := range cfg.Groups {
		names = append(names, g.Name)
	}
	if err := d.appIDs.check(names); err != nil {
		return fail(err)
	}
	changes, err := d.sup.Reread()
	if err != nil {
		return fail(err)
	}
	// Forget the stopped processes of groups that are not about to be added, so that a later group with the
	// same name does not start them.
	maps.DeleteFunc(u.wasRunning, func(name string, _ []supervisor.Process) bool {
		return !slices.Contains(changes.Added, name)
	})
	u.warnIfDaemonOptionsChanged(cfg)
	var failed []error
	if d.cfg.Rules != nil {
		if err := d.cfg.Rules(); err != nil {
			failed = append(failed, fail(fmt.Errorf("rules: %w", err)))
		}
	}
	u.publishStopTimeout(slices.Concat(changes.Changed, changes.Removed))
	for _, name := range changes.Added {
		failed = append(failed, u.updateGroup(ctx, name, force,
			func(ctx context.Context, _ *operation, _ supervisor.Group) error { return u.add(ctx, name) }))
	}
	for _, name := range changes.Changed {
		failed = append(failed, u.updateGroup(ctx, name, force, u.replace))
	}
	for _, name := range changes.Removed {
		failed = append(failed, u.updateGroup(ctx, name, force, u.remove))
	}
	return errors.Join(failed...)
}

// restartStaleGroups restarts the processes that still have an old API key in their environment.
func (u *updater) restartStaleGroups(ctx context.Context, force bool) error {
	u.mu.Lock()
	names := slices.Sorted(maps.Keys(u.staleGroups))
	u.mu.Unlock()
	var failed []error
	for _, name := range names {
		err := u.updateGroup(ctx, name, force, func(ctx context.Context, op *operation, g supervisor.Group) error {
			return u.restartForNewKey(ctx, op, g.Name)
		})
		// Only a locked group is retried. A process that failed to start would fail again.
		if !u.pending[name] {
			delete(u.pending, name)
			u.mu.Lock()
			delete(u.staleGroups, name)
			u.mu.Unlock()
		}
		failed = append(failed, err)
	}
	return errors.Join(failed...)
}

// restartForNewKey restarts the running processes of a group. Unlike a client's restart, it starts no other process.
func (u *updater) restartForNewKey(ctx context.Context, op *operation, name string) error {
	d := u.d
	g, _ := d.sup.Group(name) // A group that was removed in the meantime has no processes.
	running := filterProcesses(d.withoutTasks(g.Processes), isRunning)
	if len(running) == 0 {
		return nil
	}
	d.reportRestart(name)
	return d.restartRunning(ctx, wholeApp.forStart(), op, d.findSequence(name, wholeApp), running, nil)
}

// errCancelled is the error for a group that is skipped because the update was canceled.
var errCancelled = errors.New("cancelled")

// updateGroup calls do for one group, with the group's update lock if the group is active. If the group is
// locked or do fails, the group is marked for the next update run.
func (u *updater) updateGroup(
	ctx context.Context, name string, force bool, do func(context.Context, *operation, supervisor.Group) error,
) error {
	if u.isCanceled() || ctx.Err() != nil {
		return errCancelled
	}
	d := u.d
	err := d.operations.Do(ctx, func(ctx context.Context) error {
		g, err := d.sup.Group(name)
		active := []supervisor.Group{g}
		// A group that is not active has no update lock.
		if err != nil {
			g.Name = name
			active = nil
		}
		op, err := d.beginOperation(ctx, force, active...)
		if err != nil {
			return err
		}
		defer op.end()
		d.report(Note{Code: UpdateStarted, App: name, Text: "update of " + name})
		return do(ctx, op, g)
	})
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err == nil {
		d.report(Note{Code: UpdateComplete, App: name, Text: name + " is updated"})
		return nil
	}
	var locked *device.Locked
	u.pending[name] = errors.As(err, &locked)
	if !u.pending[name] {
		d.report(Note{Code: UpdateFailed, App: name, Err: err, Text: "update of " + name})
	}
	return err
}

// reloadGroup makes an active group match the configuration, which may remove the group. It calls stopped
// before any process starts. If the processes do not stop in time, the group stays unchanged. If the group is
// removed but cannot be added again, the next update run adds it.
func (u *updater) reloadGroup(ctx context.Context, op *operation, g supervisor.Group, stopped func() error) error {
	// While the update took its lock, a user may have stopped a process or removed the group. UpdateGroup would add a
	// removed group again.
	g, err := u.d.sup.Group(g.Name)
	if err != nil {
		return err
	}
	u.wasRunning[g.Name] = filterProcesses(g.Processes, isRunning)
	stopping, cancel := context.WithTimeout(ctx, supervisor.StopTime(g.Processes)+time.Minute)
	defer cancel()
	var prepared error
	err = u.d.sup.UpdateGroup(stopping, g.Name, func() {
		op.unlock()
		prepared = stopped()
	})
	if _, gone := u.d.sup.Group(g.Name); gone != nil {
		return err
	}
	return errors.Join(err, prepared, u.restoreProcesses(ctx, g.Name))
}

// remove stops and removes a group that is not in the configuration any more.
func (u *updater) remove(ctx context.Context, op *operation, g supervisor.Group) error {
	err := u.reloadGroup(ctx, op, g, func() error { return nil })
	delete(u.wasRunning, g.Name)
	return err
}

// replace restarts those processes of a group that are new or changed.
func (u *updater) replace(ctx context.Context, op *operation, g supervisor.Group) error {
	// Create the lock directory first, because the new processes may take their lock at once.
	return u.reloadGroup(ctx, op, g, func() error { return u.d.locks.Prepare(lock.App{Name: g.Name}) })
}

// add activates a group. If an earlier update stopped the group and failed to restart it, add starts the
// processes that were running then.
func (u *updater) add(ctx context.Context, name string) error {
	// Create the lock directory first, because the new processes may take their lock at once.
	if err := u.d.locks.Prepare(lock.App{Name: name}); err != nil {
		return err
	}
	if err := u.d.sup.AddGroup(ctx, name); err != nil && !errors.Is(err, supervisor.ErrAlreadyAdded) {
		return err
	}
	return u.restoreProcesses(ctx, name)
}

// restoreProcesses prepares the update lock of a replaced group and starts the processes that ran before, with
// their new configuration, unless a request has stopped them since. It does not wait for RUNNING: a process that
// fails to start does not fail the update.
func (u *updater) restoreProcesses(ctx context.Context, name string) error {
	d := u.d
	g, err := d.sup.Group(name)
	if err != nil {
		return err
	}
	// before maps the names of the processes that were running to their extra arguments.
	before := map[string]string{}
	for _, p := range u.wasRunning[name] {
		before[p.Spec.Name] = p.Info.ExtraArgs
	}
	delete(u.wasRunning, name)
	list, _ := d.splitByLocation(filterProcesses(g.Processes, func(p supervisor.Process) bool {
		_, ran := before[p.Spec.Name]
		// Jobs are started by their schedule, and replicas by the scheduler.
		return ran && !isRunning(p) && !p.Spec.RunsOnSchedule() && p.Spec.Replica == nil
	}))
	failed := []error{d.locks.Prepare(lockOf(g))}
	for _, p := range list {
		if d.sup.IsStopRequested(p.Spec.Namespec()) {
			continue
		}
		err := d.sup.StartProcessArgs(ctx, intent.Command{}, p.Spec.Namespec(), before[p.Spec.Name], false)
		if err != nil && !errors.Is(err, process.ErrAlreadyStarted) {
			failed = append(failed, err)
		}
	}
	return errors.Join(failed...)
}

// publishStopTimeout publishes how long stopping the groups may take, for the health check.
func (u *updater) publishStopTimeout(groups []string) {
	s := u.status()
	s.stopTimeout = 0
	for _, name := range groups {
		if g, err := u.d.sup.Group(name); err == nil {
			s.stopTimeout += supervisor.StopTime(g.Processes)
		}
	}
	u.published.Store(&s)
}

// warnIfDaemonOptionsChanged logs a warning if options of the daemon itself have changed, which needs a
// restart.
func (u *updater) warnIfDaemonOptionsChanged(cfg *config.Config) {
	if !reflect.DeepEqual(daemonOptionsOf(u.d.cfg.Started), daemonOptionsOf(cfg)) {
		u.d.log.Warn("options of the daemon have changed; they take effect at its next restart")
	}
}

// daemonOptionsOf returns the options of the daemon itself without their file positions, for comparison.
func daemonOptionsOf(cfg *config.Config) config.Config {
	own := config.Config{
		Supervisord: cfg.Supervisord,
		Inet:        slices.Clone(cfg.Inet),
		Unix:        slices.Clone(cfg.Unix),
		Supvisors:   cfg.Supvisors,
		Rest:        slices.Clone(cfg.Rest),
		Device:      cfg.Device,
		Agent:       cfg.Agent,
	}
	// This environment belongs to the programs, and an update applies it.
	own.Supervisord.Environment = nil
	for i := range own.Inet {
		own.Inet[i].Pos = ini.Position{}
	}
	for i := range own.Unix {
		own.Unix[i].Pos = ini.Position{}
	}
	for i := range own.Rest {
		own.Rest[i].Server.Pos = ini.Position{}
	}
	return own
}
