package topology

import (
	"context"
	"errors"
	"sync"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/rpc"
)

// Scheduler reports the changes of the cluster.
type Scheduler interface {
	Watch(size int) *node.Watch
}

// A Router calls methods on the nodes of its Topology.
type Router struct {
	Topology
	// Cluster is nil for a standalone daemon.
	Cluster   Cluster
	Scheduler Scheduler
	// CallLocal calls a method of this node's table.
	CallLocal func(ctx context.Context, method string, args []any) (any, error)
}

// CallNodes calls a method on several nodes concurrently. The responses are in the same order as targets.
func (r *Router) CallNodes(ctx context.Context, targets []Target, method string, args ...any) []ops.NodeAnswer {
	responses := make([]ops.NodeAnswer, len(targets))
	var all sync.WaitGroup
	for i, t := range targets {
		all.Go(func() {
			value, err := r.CallOn(ctx, t, method, args)
			responses[i] = ops.NodeAnswer{Node: t.Name, Value: value}
			if fault, ok := errors.AsType[*rpc.Fault](err); ok {
				responses[i].Code = fault.Code
				responses[i].Error = fault.Text
			} else if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
				responses[i].Error = "it does not respond"
			} else if err != nil {
				responses[i].Error = err.Error()
			}
		})
	}
	all.Wait()
	return responses
}

// CallOn calls a method on one node. The result of the local node has the same form as that of any other.
func (r *Router) CallOn(ctx context.Context, t Target, method string, args []any) (any, error) {
	if t.Problem != "" {
		return nil, errors.New(t.Problem)
	}
	if t.Identifier != "" {
		return r.Cluster.Call(ctx, t.Identifier, method, args...)
	}
	value, err := r.CallLocal(ctx, method, args)
	if err != nil {
		return nil, err
	}
	return node.NormalizeValue(value)
}
