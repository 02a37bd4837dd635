package supervisor

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/dependency"
)

// ReplicaScheduler decides where replicas run. The Supervisor passes it the starts and stops that users request. The
// scheduler stores them, and calls AddReplica, StartReplica, StopReplica and RemoveReplica on the right nodes.
//
// Only Start, Stop and ClaimStops may block or call the Supervisor. The others may be called before New returns.
type ReplicaScheduler interface {
	// ProgramChanged reports a new or changed program, in order with the process events of Deps.Notify.
	ProgramChanged(process.ReplicatedProgram)
	// ProgramRemoved reports that this node does not offer a program any more.
	ProgramRemoved(process.Namespec)
	// Knows reports whether name is a replica or a replicated program anywhere in the cluster. In Knows, Start and Stop,
	// the name of a program with replicas=all stands only for the process of this node.
	Knows(name process.Namespec) bool
	// StoppedHere returns the replicas that a stop of this node's processes has stopped, even before a reboot.
	StoppedHere() []process.Namespec
	// Book returns the last starts and stops of a replica, or of all replicas of a program.
	Book(process.Namespec) intent.Book
	// StopOfAllChanged reports a new result of HoldsStopOfAll.
	StopOfAllChanged(holds bool)
	// Start returns one error for each name: nil, process.ErrAlreadyStarted, or why the replica does not run.
	Start(ctx context.Context, cmd intent.Command, names []process.Namespec, wait bool) []error
	// Stop returns one error for each name: nil, process.ErrNotRunning, or why the stop has failed. It stores the stop
	// of a replica that does not run, too.
	Stop(ctx context.Context, cmd intent.Command, names []process.Namespec, wait bool) []error
	// ClaimStops waits until at least one of the named replicas of this node may be replaced, and returns those that
	// may. They use their program's budget until release is called. onWait receives one of the names and the reason for
	// its wait.
	ClaimStops(
		ctx context.Context, names []process.Namespec, terms process.BatchTerms, onWait func(process.Namespec, string),
	) (granted []process.Namespec, release func(), err error)
	// AddMissing records the replicated programs that match a dependency and have no RUNNING replica. It returns false
	// if no replicated program matches.
	AddMissing(*dependency.Missing, process.Dependency) (known bool)
	// WatchDependents returns a function that waits, for a limited time, for the dependents of a local process that are
	// STOPPING on other nodes or listed in due. The process need not be a replica. The result is nil if there are none.
	WatchDependents(name process.Namespec, due []dependency.Run) (await func(context.Context))
}

// isForScheduler reports whether a request to start (run) or stop the named process belongs to the scheduler.
func (s *Supervisor) isForScheduler(cmd intent.Command, name process.Namespec, run bool) bool {
	if s.deps.Replicas == nil || cmd.IsFromCluster {
		return false
	}
	m, err := s.current.Load().find(name)
	switch {
	case err != nil:
		return s.deps.Replicas.Knows(name)
	case !m.isReplica():
		return false
	case cmd.Restart != nil: // A restart happens in place, unless it starts a replica that was stopped.
		return run && m.stopRequested.Load() && s.admitStart(cmd, m) == nil
	}
	// Disabling a program stops its processes, but applies only to this node.
	return run || !m.Info().Disabled
}

// recordReplicaRequest records a start (run) or stop of a replica that this node has carried out itself.
func (m *proc) recordReplicaRequest(ctx context.Context, cmd intent.Command, run bool) {
	switch {
	case run:
		m.stopRequested.Store(false)
	case cmd.Restart == nil:
		m.recordStopRequest(ctx, cmd)
	}
}

// splitForScheduler separates the replicas whose start (run) or stop belongs to the scheduler from the other processes.
// Replicas that the caller may not access count as local, where applyToMany skips them.
func (s *Supervisor) splitForScheduler(
	ctx context.Context, cmd intent.Command, list []*proc, run bool,
) (replicas, local []*proc) {
	for _, m := range list {
		name := m.namespec()
		if m.isReplica() && s.isForScheduler(cmd, name, run) && caller.From(ctx).MayAccess(name.String()) {
			replicas = append(replicas, m)
		} else {
			local = append(local, m)
		}
	}
	return replicas, local
}

// requestStart asks the scheduler to start a replica or a whole program. A held job then runs at once.
func (s *Supervisor) requestStart(ctx context.Context, cmd intent.Command, name process.Namespec, wait bool) error {
	held := name
	if t := s.current.Load().template(name); t != nil {
		held.Process = t.ReplicaName(t.Program, 0)
	}
	if m, err := s.findReplica(held); err == nil && isJob(m.spec) {
		if err := s.requestSchedule(ctx, cmd, name); err != nil {
			return fmt.Errorf("start %s: %w", name, err)
		}
		return s.applyToOne(ctx, "start", held, s.withDesiredState(cmd, true, s.start), wait)
	}
	if err := s.deps.Replicas.Start(ctx, cmd, []process.Namespec{name}, wait)[0]; err != nil {
		return fmt.Errorf("start %s: %w", name, err)
	}
	return nil
}

// requestSchedule asks the scheduler to resume the schedule of a job, and waits until it has.
func (s *Supervisor) requestSchedule(ctx context.Context, cmd intent.Command, name process.Namespec) error {
	err := s.deps.Replicas.Start(ctx, cmd, []process.Namespec{name}, true)[0]
	if errors.Is(err, process.ErrAlreadyStarted) {
		return nil
	}
	return err
}

// requestStop asks the scheduler to stop a replica or a whole program.
func (s *Supervisor) requestStop(ctx context.Context, cmd intent.Command, name process.Namespec, wait bool) error {
	if err := s.deps.Replicas.Stop(ctx, cmd, []process.Namespec{name}, wait)[0]; err != nil {
		return fmt.Errorf("stop %s: %w", name, err)
	}
	return nil
}

// requestStarts asks the scheduler to start held replicas. Those that were already running get no result.
func (s *Supervisor) requestStarts(
	ctx context.Context, cmd intent.Command, replicas []*proc, wait bool,
) (results []Result) {
	for i, err := range s.deps.Replicas.Start(ctx, cmd.ForHeldReplicas(), namespecsOf(replicas), wait) {
		m := replicas[i]
		result := Result{Group: m.spec.Group, Name: m.spec.Name, Err: err}
		wasStarted := errors.Is(err, process.ErrAlreadyStarted)
		if isJob(m.spec) && (err == nil || wasStarted) {
			result.Err = nil
			result.Resumed = new(m.Info())
		} else if wasStarted {
			continue
		}
		results = append(results, result)
	}
	return results
}

// reserveForStop prepares a user's stop of several processes. The caller stops the replicas among them itself, because
// the scheduler's orders would not keep the order of dependencies. It then calls report, which passes the stops to the
// scheduler and returns those that the scheduler could not store.
func (s *Supervisor) reserveForStop(
	ctx context.Context, cmd intent.Command, list []*proc,
) (report func() (failed []Result)) {
	replicas, _ := s.splitForScheduler(ctx, cmd, list, false)
	// A replica that is leaving this node is stopping anyway, and the request does not cover its next node.
	replicas = slices.DeleteFunc(replicas, func(m *proc) bool { return m.isLeaving.Load() })
	if len(replicas) == 0 {
		return func() []Result { return nil }
	}
	reserved := &reservation{}
	s.reserve(reserved, replicas...)
	return func() (failed []Result) {
		defer reserved.release(ctx)
		if cmd.IsTemporaryForReplicas {
			return nil
		}
		for i, err := range s.deps.Replicas.Stop(ctx, cmd.ForHeldReplicas(), namespecsOf(replicas), false) {
			if err != nil && !errors.Is(err, process.ErrNotRunning) {
				failed = append(failed, Result{Group: replicas[i].spec.Group, Name: replicas[i].spec.Name, Err: err})
			}
		}
		return failed
	}
}
