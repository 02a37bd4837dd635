package node

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/rpc"
)

// ReadRules has all nodes that are up read their rules files again. The error names those that have not applied them, and why: their old rules
// stay in force.
func (n *Node) ReadRules(ctx context.Context) error {
	v := n.View()
	refused := make([]string, len(v.Instances))
	var asked sync.WaitGroup
	for i, to := range v.Instances {
		carry := n.carry
		switch {
		case to.Identifier == v.Self.Identifier:
			carry = func(_ context.Context, o cluster.Order) error { return n.execute(o) }
		case to.State != cluster.InstanceRunning && to.State != cluster.InstanceChecked:
			continue
		}
		asked.Go(func() {
			o := cluster.Order{From: v.Self.Identifier, To: to.Identifier, Term: v.Self.Modes.Term, Action: cluster.ReadRules}
			if err := carry(ctx, o); err != nil {
				refused[i] = to.Nick + ": " + strings.TrimPrefix(err.Error(), rpc.FaultName(rpc.Failed)+": ")
			}
		})
	}
	asked.Wait()
	refused = slices.DeleteFunc(refused, func(reason string) bool { return reason == "" })
	if len(refused) == 0 {
		return nil
	}
	return errors.New(strings.Join(refused, "; "))
}

// AwaitRules waits until the cluster core of this node goes by the rules of the last call of SetRules.
func (n *Node) AwaitRules(ctx context.Context) error {
	return n.call(ctx, func(context.Context) {})
}
