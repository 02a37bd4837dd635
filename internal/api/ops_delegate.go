package api

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/rpc"
)

// A node that has lost its link to another node cannot give it orders, nor see what becomes of its replicas. If the
// Master still reaches that node, the Master carries out the commands about replicas.

// handoverTimeout limits the wait for a Master that reaches both ends of a cut link.
const handoverTimeout = 30 * time.Second

// awaitHandover returns the current view. If the cluster has to elect another Master because of a cut link,
// awaitHandover first waits for that election. A command that began before the election would run on the local node,
// which cannot finish the command.
func (o *operations) awaitHandover(ctx context.Context) *cluster.View {
	if v := o.view(); !v.AwaitsHandover() {
		return v
	}
	ctx, cancel := context.WithTimeout(ctx, handoverTimeout)
	defer cancel()
	watch := o.scheduler.Watch(1)
	defer watch.Close()
	for o.view().AwaitsHandover() && ctx.Err() == nil {
		select {
		case <-watch.C:
		case <-ctx.Done():
		}
	}
	return o.view()
}

// hasHiddenNodes reports whether the Master reaches a node that the local node does not.
func (o *operations) hasHiddenNodes(ctx context.Context) bool {
	v := o.awaitHandover(ctx)
	return slices.ContainsFunc(v.Instances, v.IsHidden)
}

// isRepeatable reports whether a request is a rolling restart that failed only because of a cut link. Such a restart
// causes no outage, so the Master can repeat it, unless it includes a manual task, which must not run twice.
func isRepeatable(v *cluster.View, request cluster.ControlReplicas, outcomes []cluster.ReplicaOutcome) bool {
	isCutShort := false
	for _, outcome := range outcomes {
		failure, hasFailed := errors.AsType[*cluster.RequestError](outcome.Err)
		switch p := v.Program(outcome.Program); {
		case p == nil || p.IsManualTask:
			return false
		case !hasFailed:
		case outcome.IsBehindCut:
			isCutShort = true
		case failure.Reason != cluster.StillRunning:
			return false
		}
	}
	return isCutShort && request.InTurn && !request.IsLocal
}

// selectsHiddenNode reports whether a selection has a node that only the Master reaches.
func (o *operations) selectsHiddenNode(selection string) bool {
	nodes, _ := o.selectNodes(selection) // The method itself reports an invalid selection.
	v := o.view()
	return slices.ContainsFunc(nodes, func(t target) bool {
		n := v.Instance(t.identifier)
		return n != nil && v.IsHidden(n)
	})
}

// delegate calls a method on the Master, and ends when the Master is lost.
func delegate[T any](ctx context.Context, o *operations, method string, args ...any) (result T, err error) {
	master := o.view().Master()
	if master == nil {
		return result, rpc.NewFault(rpc.Failed, "the cluster has no Master: try again when it has elected one")
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	watch := o.scheduler.Watch(1)
	defer watch.Close()
	go func() {
		for ctx.Err() == nil {
			select {
			case v := <-watch.C:
				if n := v.Instance(master.Identifier); n == nil || n.State != cluster.InstanceRunning {
					cancel(errors.New("it does not respond"))
				}
			case <-ctx.Done():
			}
		}
	}()
	value, err := o.cluster.Call(ctx, master.Identifier, method, args...)
	if err == nil {
		err = rpc.Assign(&result, value)
		return result, err
	}
	if _, isFault := errors.AsType[*rpc.Fault](err); isFault {
		return result, err
	}
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	return result, rpc.NewFault(rpc.Failed, fmt.Sprintf("the command was passed to the Master %s, "+
		"and its result is unknown: %v; see supervisorctl apps on another node", master.Nick, err))
}
