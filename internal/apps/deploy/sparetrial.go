package deploy

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops/progress"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state/history/crash"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// spareTrial is the step of a Try task in which the spares of this node start and soak, before any replica stops.
type spareTrial struct {
	driver  *driver
	rollout *rollout.Rollout
	// trial is the trial of the task.
	trial *openTrial
	// isProving is true from the start of the step until the spares have passed.
	isProving bool
	// hasOptionalServed is true once a spare has served under a trial of its own.
	hasOptionalServed atomic.Bool
}

// register makes the update of the task's trial carry out the step, if this node has spares.
func (s *spareTrial) register(ctx context.Context) {
	changes := s.rollout.SparesOn(s.driver.deps.NodeName)
	if len(changes) == 0 {
		return
	}
	var programs []process.Namespec
	for _, change := range changes {
		programs = append(programs, change.Program)
	}
	s.trial.ProveSparesFirst(programs, func() error {
		if !s.rollout.ToleratesFailedSpare() {
			s.isProving = true
			err := s.prove(ctx, s.trial, changes...)
			s.isProving = err != nil
			return err
		}
		var proofs sync.WaitGroup
		for _, change := range changes {
			proofs.Go(func() { s.proveOptional(ctx, change) })
		}
		proofs.Wait()
		return ctx.Err()
	})
}

// prove waits until the Master has started the spares of the changes, and soaks them under the given trial.
func (s *spareTrial) prove(ctx context.Context, trial *openTrial, changes ...cluster.ReplicaChange) error {
	d, r := s.driver, s.rollout
	var names []process.Namespec
	for _, change := range changes {
		find := func(v *cluster.View, _ *rollout.Rollout) replicaBacklog { return findUnstartedSpare(v, &change) }
		if err := d.awaitReplicas(ctx, r, assignTimeout, find).err(); err != nil {
			return err
		}
		if v := d.deps.Scheduler.View(); hasStartedSpare(v, &change) {
			names = append(names, change.SpareName())
		} else {
			s.drop(ctx, change, "its program is stopped or disabled, or the node is drained")
		}
	}
	if len(names) == 0 {
		return nil
	}
	isSpare := func(spec *process.Spec) bool { return slices.Contains(names, spec.Namespec()) }
	// The zero time also includes a spare that is STARTING and has no child yet.
	trial.IncludeReplicas(time.Time{}, isSpare, func(*process.Spec) bool { return false })
	return trial.soakAndJudge(ctx, r.Soak, func() {
		d.deps.AwaitResult(ctx) // The soak time begins when every ingress sends requests to the spares.
		if r.Soak > progress.NoticeableWait {
			d.noteWait(r.Subject, newWait(fmt.Sprintf("the spare %s to soak for %v", listProcesses(names), r.Soak)))
		}
	})
}

// proveOptional proves a spare under a trial of its own, so that its failure does not end the task.
func (s *spareTrial) proveOptional(ctx context.Context, change cluster.ReplicaChange) {
	trial := s.driver.newTrial(ctx, s.rollout.Subject, false, nil)
	trial.judges = s.driver.newJudges(s.rollout)
	trial.requests = s.trial.requests.ForProgram(change.Program)
	err := s.prove(ctx, trial, change)
	trial.close()
	if trial.HasServed() {
		s.hasOptionalServed.Store(true)
	}
	if err != nil && ctx.Err() == nil {
		reason, _, _ := strings.Cut(err.Error(), "\n")
		s.drop(ctx, change, reason)
	}
}

// drop continues the roll-out without a spare. It waits for the spare's removal, because a spare that is tried again
// could take the pid file or the fixed port of a replica that has just stopped.
func (s *spareTrial) drop(ctx context.Context, change cluster.ReplicaChange, reason string) {
	d, subject, name := s.driver, s.rollout.Subject, change.SpareName()
	warning := fmt.Sprintf("warning: the roll-out continues without the spare %s: %s",
		name, progress.EscapeControls(reason))
	d.dispatch(func(c *rollout.Core) {
		c.NoteWait(subject, progress.Message(warning))
		c.DropSpare(subject, name.String())
	})
	// If the spare stays, the Master's Launch task reports that.
	d.awaitReplicas(ctx, s.rollout, assignTimeout, func(v *cluster.View, _ *rollout.Rollout) replicaBacklog {
		return findRemainingSpare(v, &change)
	})
}

// advise extends the task's error with advice on deploying without a spare. Such a deploy stops the serving replica, so
// the advice is given only if there is evidence that an address, a pid file or a lock is in use.
func (s *spareTrial) advise(err error) error {
	bad, ok := errors.AsType[*supervisor.UnhealthyError](s.trial.Err())
	if !ok || bad.IsBadPage || !s.hasSpare(&bad.Info) {
		return err
	}
	switch output := progress.FailureOf(err).Output; {
	case bad.Info.SpawnErrKind == process.SpawnErrPortInUse: // The cause says how to free the replica's own port.
	case crash.ShowsConflict(output), len(output) == 0 && s.isRefusedByFlock(&bad.Info):
		err = progress.WithAdvice(err, crash.ConflictAdvice)
	default:
		return err
	}
	if s.isProving {
		err = progress.WithAdvice(err, "To continue without a spare, use --force")
	}
	return err
}

// hasSpare reports whether the program of a process has a spare on this node.
func (s *spareTrial) hasSpare(info *process.Info) bool {
	program := process.Namespec{Group: info.Group, Process: info.Program}
	isOwn := func(change cluster.ReplicaChange) bool { return change.Program == program }
	return slices.ContainsFunc(s.rollout.SparesOn(s.driver.deps.NodeName), isOwn)
}

// isRefusedByFlock reports whether the command of a process is flock(1), and has ended with the status 1. That is all
// that flock says about a lock in use.
func (s *spareTrial) isRefusedByFlock(info *process.Info) bool {
	p, err := s.driver.deps.Supervisor.Process(info.Namespec())
	if err != nil {
		return false
	}
	executable, _, _ := strings.Cut(p.Spec.Command, " ")
	return path.Base(executable) == "flock" && info.ShellStatus == 1
}

// hasStartedSpare reports whether the Master has started the spare of a change. It may have failed since.
func hasStartedSpare(v *cluster.View, change *cluster.ReplicaChange) bool {
	p := v.Program(change.Program)
	if p == nil || p.Spare() == nil {
		return false
	}
	info := p.Spare().Info
	return info != nil && info.Replica.Version == change.Version && info.State != process.Stopped
}

// findUnstartedSpare returns the spare of a change if the Master has yet to start it on the local node.
func findUnstartedSpare(v *cluster.View, change *cluster.ReplicaChange) (b replicaBacklog) {
	isDisabledHere := func(o cluster.Offer) bool { return o.Identifier == v.Self.Identifier && o.IsDisabled }
	switch p := v.Program(change.Program); {
	case p == nil, p.Spare() == nil, hasStartedSpare(v, change):
	case v.Self.AvailabilityFor(p.Data) != cluster.Serving, slices.ContainsFunc(p.Offers, isDisabledHere):
	default:
		b.changing = []string{describeReplica(*p.Spare())}
	}
	return b
}

// findRemainingSpare returns the spare of a change if it is still planned, or still has a process.
func findRemainingSpare(v *cluster.View, change *cluster.ReplicaChange) (b replicaBacklog) {
	if p := v.Program(change.Program); p != nil {
		for _, r := range slices.Concat(p.Replicas, p.Surplus) {
			if r.IsSpare && !r.IsStandIn {
				b.changing = append(b.changing, describeUnstopped(r))
			}
		}
	}
	return b
}
