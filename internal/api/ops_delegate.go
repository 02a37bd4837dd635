package api

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/rpc"
)

// A node that has lost its link to another node cannot give it orders, nor see what becomes of its replicas. If the
// Master still reaches that node, the Master carries out the commands about replicas.

// hasHiddenNodes reports whether the Master reaches a node that the local node does not.
func (o *operations) hasHiddenNodes() bool {
	v := o.view()
	return slices.ContainsFunc(v.Instances, v.IsHidden)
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
