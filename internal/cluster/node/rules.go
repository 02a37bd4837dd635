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

// ReadRules makes all running nodes reload their rules files. The error names each node that failed and the
// reason. Those nodes keep their old rules.
func (n *Node) ReadRules(ctx context.Context) error {
	v := n.View()
	refused := make([]string, len(v.Instances))
	var requests sync.WaitGroup
	for i, to := range v.Instances {
		deliver := n.deliverOrder
		switch {
		case to.Identifier == v.Self.Identifier:
			deliver = func(_ context.Context, o cluster.Order) error { return n.execute(o) }
		case to.State != cluster.InstanceRunning && to.State != cluster.InstanceChecked:
			continue
		}
		requests.Go(func() {
			o := cluster.Order{
				From:   v.Self.Identifier,
				To:     to.Identifier,
				Term:   v.Self.Modes.Term,
				Action: cluster.ReadRules,
			}
			if err := deliver(ctx, o); err != nil {
				refused[i] = to.Nick + ": " + strings.TrimPrefix(err.Error(), rpc.FaultName(rpc.Failed)+": ")
			}
		})
	}
	requests.Wait()
	refused = slices.DeleteFunc(refused, func(reason string) bool { return reason == "" })
	if len(refused) == 0 {
		return nil
	}
	return errors.New(strings.Join(refused, "; "))
}
