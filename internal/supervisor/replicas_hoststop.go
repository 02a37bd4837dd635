package supervisor

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
)

// startWithAbsentReplicas starts the processes in list, which are those of a group, or of all groups if group is "".
// It also starts the replicas that were stopped on this node, and that the node has not got back since its reboot.
func (s *Supervisor) startWithAbsentReplicas(
	ctx context.Context, cmd intent.Command, group string, list []*proc, wait bool,
) ([]Result, error) {
	if cmd.Restart == nil { // A later "stop all" may have canceled a restart.
		s.noteStart(ctx, cmd)
	}
	var absent []process.Namespec
	if s.deps.Replicas != nil && !cmd.IsFromCluster && ctx.Err() == nil {
		held := namespecsOf(list)
		refusals, _ := ctx.Value(refusalsKey{}).(map[process.Namespec]error)
		absent = slices.DeleteFunc(s.deps.Replicas.StoppedHere(), func(name process.Namespec) bool {
			isSelected := (group == "" || name.Group == group) && caller.From(ctx).MayAccess(name.String())
			isSkippedTask := group == "" && s.current.Load().isTaskName(name)
			return !isSelected || isSkippedTask || slices.Contains(held, name) || refusals[name] != nil
		})
	}
	// Both kinds start side by side, because either may depend on the other.
	var request sync.WaitGroup
	var failures []error
	if len(absent) > 0 {
		request.Go(func() { failures = s.deps.Replicas.Start(ctx, cmd.ForHeldReplicas(), absent, wait) })
	}
	results, err := applyUnlessRefused(ctx, cmd, s.startMany, list, wait)
	request.Wait()
	for i, failure := range failures {
		if !errors.Is(failure, process.ErrAlreadyStarted) {
			results = append(results, Result{Group: absent[i].Group, Name: absent[i].Process, Err: failure})
		}
	}
	return results, err
}

// isTaskName reports whether a replica of an active manual task would have that name.
func (gs *groupSet) isTaskName(name process.Namespec) bool {
	return gs.isReplicaName(name) && gs.named(name.Group).config.Template(name.Process).First.IsTask
}
