package topology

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

// AwaitHandover returns the current view. If the cluster has to elect another Master because of a cut link,
// AwaitHandover first waits for that election. A command that began before the election would run on the local node,
// which cannot finish the command.
func (r *Router) AwaitHandover(ctx context.Context) *cluster.View {
	if v := r.View(); !v.AwaitsHandover() {
		return v
	}
	ctx, cancel := context.WithTimeout(ctx, handoverTimeout)
	defer cancel()
	watch := r.Scheduler.Watch(1)
	defer watch.Close()
	for r.View().AwaitsHandover() && ctx.Err() == nil {
		select {
		case <-watch.C:
		case <-ctx.Done():
		}
	}
	return r.View()
}

// HasHiddenNodes reports whether the Master reaches a node that the local node does not.
func (r *Router) HasHiddenNodes(ctx context.Context) bool {
	v := r.AwaitHandover(ctx)
	return slices.ContainsFunc(v.Instances, v.IsHidden)
}

// SelectsHiddenNode reports whether a selection has a node that only the Master reaches.
func (r *Router) SelectsHiddenNode(selection string) bool {
	nodes, _ := r.SelectNodes(selection) // The method itself reports an invalid selection.
	v := r.View()
	return slices.ContainsFunc(nodes, func(t Target) bool {
		n := v.Instance(t.Identifier)
		return n != nil && v.IsHidden(n)
	})
}

// Delegate calls a method on the Master, and ends when the Master is lost.
func Delegate[T any](ctx context.Context, r *Router, method string, args ...any) (result T, err error) {
	master := r.View().Master()
	if master == nil {
		return result, rpc.NewFault(rpc.Failed, "the cluster has no Master: try again when it has elected one")
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	watch := r.Scheduler.Watch(1)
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
	value, err := r.Cluster.Call(ctx, master.Identifier, method, args...)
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
