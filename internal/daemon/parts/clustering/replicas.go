package clustering

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/dependency"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// replicaScheduler passes the process manager's requests about replicas to the cluster core.
type replicaScheduler struct{ local *localNode }

// ProgramChanged implements supervisor.ReplicaScheduler.
func (s replicaScheduler) ProgramChanged(p process.ReplicatedProgram) {
	if n := s.local.node.Load(); n != nil {
		n.ProgramChanged(p)
	}
}

// ProgramRemoved implements supervisor.ReplicaScheduler.
func (s replicaScheduler) ProgramRemoved(name process.Namespec) {
	if n := s.local.node.Load(); n != nil {
		n.ProgramRemoved(name)
	}
}

// Knows implements supervisor.ReplicaScheduler.
func (s replicaScheduler) Knows(name process.Namespec) bool {
	n := s.local.node.Load()
	if n == nil {
		return false
	}
	view := n.View()
	program, _ := view.FindReplicas(name)
	if program == nil || !program.Options.IsOnAllNodes {
		return program != nil
	}
	isHere := func(r cluster.ReplicaView) bool { return r.IsMeantFor(view.Self.Nick) }
	return slices.ContainsFunc(program.Replicas, isHere) || slices.ContainsFunc(program.Lingering, isHere)
}

// StoppedHere implements supervisor.ReplicaScheduler.
func (s replicaScheduler) StoppedHere() []process.Namespec {
	n := s.local.node.Load()
	if n == nil {
		return nil
	}
	return n.View().StoppedHere()
}

// Book implements supervisor.ReplicaScheduler.
func (s replicaScheduler) Book(name process.Namespec) intent.Book { return s.local.Book(name) }

// StopOfAllChanged implements supervisor.ReplicaScheduler.
func (s replicaScheduler) StopOfAllChanged(holds bool) {
	if n := s.local.node.Load(); n != nil {
		n.SetStopOfAll(holds)
	}
}

// AddMissing implements supervisor.ReplicaScheduler.
func (s replicaScheduler) AddMissing(missing *dependency.Missing, need process.Dependency) bool {
	n := s.local.node.Load()
	return n != nil && n.View().AddMissingReplicas(missing, need)
}

// WatchDependents implements supervisor.ReplicaScheduler.
func (s replicaScheduler) WatchDependents(name process.Namespec, due []dependency.Run) func(context.Context) {
	n := s.local.node.Load()
	if n == nil {
		return nil
	}
	w := n.View().NewDependentWait(name, due, time.Now())
	if w == nil {
		return nil
	}
	return func(ctx context.Context) {
		views := n.Watch(1)
		defer views.Close()
		for {
			now := time.Now()
			left := w.Until(n.View(), now).Sub(now)
			if left <= 0 {
				return
			}
			select {
			case <-views.C:
			case <-time.After(left):
			case <-ctx.Done():
				return
			}
		}
	}
}

// Start implements supervisor.ReplicaScheduler.
func (s replicaScheduler) Start(ctx context.Context, cmd intent.Command, names []process.Namespec, wait bool) []error {
	return s.control(ctx, cmd, cluster.VerbStart, names, wait)
}

// Stop implements supervisor.ReplicaScheduler.
func (s replicaScheduler) Stop(ctx context.Context, cmd intent.Command, names []process.Namespec, wait bool) []error {
	return s.control(ctx, cmd, cluster.VerbStop, names, wait)
}

// ClaimStops implements supervisor.ReplicaScheduler.
func (s replicaScheduler) ClaimStops(
	ctx context.Context, names []process.Namespec, terms process.BatchTerms, onWait func(process.Namespec, string),
) (granted []process.Namespec, release func(), err error) {
	n := s.local.node.Load()
	if n == nil {
		return nil, nil, supervisor.ErrShuttingDown
	}
	return n.ClaimStops(ctx, names, terms, onWait)
}

// control sends one request for all names, and returns one error for each.
func (s replicaScheduler) control(
	ctx context.Context, cmd intent.Command, verb cluster.ReplicaVerb, names []process.Namespec, wait bool,
) []error {
	n := s.local.node.Load()
	if n == nil {
		return slices.Repeat([]error{supervisor.ErrShuttingDown}, len(names))
	}
	// The node may still hold a replica that a scale has dropped. Its name must not fail the whole request.
	known := slices.DeleteFunc(slices.Clone(names), func(name process.Namespec) bool { return !s.Knows(name) })
	isOnAllNodes := func(name process.Namespec) bool {
		program := n.View().Program(name)
		return program != nil && program.Options.IsOnAllNodes
	}
	result, err := n.Ask(ctx, cluster.ControlReplicas{
		Verb:           verb,
		Names:          known,
		IsLocal:        cmd.IsForHeldReplicas || slices.ContainsFunc(known, isOnAllNodes),
		IsStopOfAll:    cmd.IsStopOfAll(),
		Wait:           wait,
		AcceptsUnsaved: !cmd.FailsIfUnsaved,
		OutlastsRun:    s.local.deps.Config.Supervisord.RestoreState,
	})
	outcomes, _ := result.([]cluster.ReplicaOutcome) // A rejected request has no result.
	byName := map[process.Namespec][]cluster.ReplicaOutcome{}
	for _, o := range outcomes {
		byName[o.Name] = append(byName[o.Name], o)
		byName[o.Program] = append(byName[o.Program], o)
	}
	errs := make([]error, len(names))
	for i, name := range names {
		errs[i] = managerError(verb, cmp.Or(err, combinedError(verb, name, byName[name])))
	}
	return errs
}

// combinedError returns one error for the replicas that a name has selected.
func combinedError(verb cluster.ReplicaVerb, name process.Namespec, outcomes []cluster.ReplicaOutcome) error {
	switch {
	case len(outcomes) > 0:
		return cluster.CombineOutcomes(outcomes)
	case verb == cluster.VerbStop:
		return process.ErrNotRunning
	}
	text := name.String() + ": there is no replica to start, see supervisorctl apps"
	return &cluster.RequestError{Reason: cluster.AbnormalTermination, Text: text}
}

// managerError converts the error of a request to one whose fault Supervisor's own client expects from a start or a
// stop. The text keeps the reason.
func managerError(verb cluster.ReplicaVerb, err error) error {
	failure, ok := errors.AsType[*cluster.RequestError](err)
	switch {
	case errors.Is(err, node.ErrShuttingDown):
		return supervisor.ErrShuttingDown
	case !ok:
		return err
	case failure.Reason == cluster.AlreadyStarted:
		return process.ErrAlreadyStarted
	case failure.Reason == cluster.NotRunning:
		return process.ErrNotRunning
	case failure.Reason == cluster.BadName:
		return supervisor.ErrBadName
	case verb == cluster.VerbStop:
		return &cluster.RequestError{Reason: cluster.Failed, Text: failure.Text}
	}
	return &cluster.RequestError{Reason: cluster.AbnormalTermination, Text: failure.Text}
}
