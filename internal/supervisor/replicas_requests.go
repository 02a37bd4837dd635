package supervisor

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/dependency"
	"github.com/supvisors/supvisors/internal/supervisor/child"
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
	// StoppedByAll returns those of StoppedHere that StopAll has stopped, unless a user has also stopped them by name.
	StoppedByAll() []process.Namespec
	// Start returns one error for each name: nil, process.ErrAlreadyStarted, or why the replica does not run.
	Start(ctx context.Context, names []process.Namespec, wait bool) []error
	// Stop returns one error for each name: nil, process.ErrNotRunning, or why the stop has failed. It stores the stop
	// of a replica that does not run, too.
	Stop(ctx context.Context, names []process.Namespec, wait bool) []error
	// ClaimStops waits until at least one of the named replicas of this node may be replaced, and returns those that
	// may. They use their program's budget until release is called. isAfterFailure says that an earlier replacement has
	// failed. onWait receives one of the names and the reason for its wait.
	ClaimStops(
		ctx context.Context, names []process.Namespec, isAfterFailure bool, onWait func(process.Namespec, string),
	) (granted []process.Namespec, release func(), err error)
	// AddMissing records the replicated programs that match a dependency and have no RUNNING replica. It returns false
	// if no replicated program matches.
	AddMissing(*dependency.Missing, process.Dependency) (known bool)
}

type heldReplicasKey struct{}

// ForHeldReplicas returns a context whose starts and stops concern only the replicas that this node holds.
func ForHeldReplicas(ctx context.Context) context.Context {
	return context.WithValue(ctx, heldReplicasKey{}, true)
}

// IsForHeldReplicas reports whether a request to the ReplicaScheduler comes from an operation on a group or on all
// processes of this node. Such a request must leave the processes of the same name on other nodes alone.
func IsForHeldReplicas(ctx context.Context) bool { return ctx.Value(heldReplicasKey{}) != nil }

type temporaryStopKey struct{}

// WithTemporaryReplicaStops returns a context for a StopList that no user has asked for. The stops of replicas are
// then not stored, so the scheduler starts them again, here or elsewhere, once the whole list has stopped.
func WithTemporaryReplicaStops(ctx context.Context) context.Context {
	return context.WithValue(ctx, temporaryStopKey{}, true)
}

// isForScheduler reports whether a request to start (run) or stop the named process belongs to the scheduler.
func (s *Supervisor) isForScheduler(ctx context.Context, name process.Namespec, run bool) bool {
	if s.deps.Replicas == nil || child.IsForCluster(ctx) {
		return false
	}
	m, err := s.current.Load().find(name)
	switch {
	case err != nil:
		return s.deps.Replicas.Knows(name)
	case !m.isReplica():
		return false
	case pendingRestart(ctx) != nil: // A restart happens in place, unless it starts a replica that was stopped.
		return run && m.stopRequested.Load() && !m.isRestartCanceled(ctx)
	}
	// Disabling a program stops its processes, but applies only to this node.
	return run || !m.Info().Disabled
}

// recordReplicaRequest records a start (run) or stop of a replica that this node has carried out itself.
func (m *proc) recordReplicaRequest(ctx context.Context, run bool) {
	switch restart := pendingRestart(ctx); {
	case run && !m.isRestartCanceled(ctx):
		m.stopRequested.Store(false)
	case restart == nil:
		m.recordStopRequest(ctx)
	case !m.stopRequested.Load():
		restart.covered.Store(m.namespec(), true)
	}
}

// splitForScheduler separates the replicas whose start (run) or stop belongs to the scheduler from the other processes.
// Replicas that the caller may not access count as local, where applyToMany skips them.
func (s *Supervisor) splitForScheduler(ctx context.Context, list []*proc, run bool) (replicas, local []*proc) {
	for _, m := range list {
		name := m.namespec()
		if m.isReplica() && s.isForScheduler(ctx, name, run) && caller.From(ctx).MayAccess(name.String()) {
			replicas = append(replicas, m)
		} else {
			local = append(local, m)
		}
	}
	return replicas, local
}

// requestStart asks the scheduler to start a replica or a whole program. A held job then runs at once.
func (s *Supervisor) requestStart(ctx context.Context, name process.Namespec, wait bool) error {
	held := name
	if t := s.current.Load().template(name); t != nil {
		held.Process = t.ReplicaName(t.Program, 0)
	}
	if m, err := s.findReplica(held); err == nil && isJob(m.spec) {
		if err := s.requestSchedule(ctx, name); err != nil {
			return fmt.Errorf("start %s: %w", name, err)
		}
		return s.applyToOne(ctx, "start", held, s.withDesiredState(true, s.start), wait)
	}
	if err := s.deps.Replicas.Start(ctx, []process.Namespec{name}, wait)[0]; err != nil {
		return fmt.Errorf("start %s: %w", name, err)
	}
	return nil
}

// requestSchedule asks the scheduler to resume the schedule of a job, and waits until it has.
func (s *Supervisor) requestSchedule(ctx context.Context, name process.Namespec) error {
	err := s.deps.Replicas.Start(ctx, []process.Namespec{name}, true)[0]
	if errors.Is(err, process.ErrAlreadyStarted) {
		return nil
	}
	return err
}

// requestStop asks the scheduler to stop a replica or a whole program.
func (s *Supervisor) requestStop(ctx context.Context, name process.Namespec, wait bool) error {
	if err := s.deps.Replicas.Stop(ctx, []process.Namespec{name}, wait)[0]; err != nil {
		return fmt.Errorf("stop %s: %w", name, err)
	}
	return nil
}

// requestStarts asks the scheduler to start held replicas. Those that were already running get no result.
func (s *Supervisor) requestStarts(ctx context.Context, replicas []*proc, wait bool) (results []Result) {
	for i, err := range s.deps.Replicas.Start(ForHeldReplicas(ctx), namespecsOf(replicas), wait) {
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
func (s *Supervisor) reserveForStop(ctx context.Context, list []*proc) (report func() (failed []Result)) {
	replicas, _ := s.splitForScheduler(ctx, list, false)
	// A replica that is leaving this node is stopping anyway, and the request does not cover its next node.
	replicas = slices.DeleteFunc(replicas, func(m *proc) bool { return m.isLeaving.Load() })
	if len(replicas) == 0 {
		return func() []Result { return nil }
	}
	reserved := &reservation{}
	s.reserve(reserved, replicas...)
	return func() (failed []Result) {
		defer reserved.release(ctx)
		if ctx.Value(temporaryStopKey{}) != nil {
			return nil
		}
		for i, err := range s.deps.Replicas.Stop(ForHeldReplicas(ctx), namespecsOf(replicas), false) {
			if err != nil && !errors.Is(err, process.ErrNotRunning) {
				failed = append(failed, Result{Group: replicas[i].spec.Group, Name: replicas[i].spec.Name, Err: err})
			}
		}
		return failed
	}
}
