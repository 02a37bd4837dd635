package fallback

import (
	"context"
	"errors"
	"sync"

	"github.com/supvisors/supvisors/internal/api/control"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/rpc"
)

const nodeRunning = "RUNNING"

// ListNodes puts the result of ops.nodes together for a daemon that lacks that method. The free memory and disk
// space stay unknown.
func ListNodes(ctx context.Context, call control.CallFunc) ([]ops.Node, error) {
	nodes, err := listMembers(ctx, call)
	if fault, ok := errors.AsType[*rpc.Fault](err); ok && fault.Code == rpc.UnknownMethod {
		nodes, err = listStandalone(ctx, call)
	}
	if err != nil {
		return nil, err
	}
	programs, err := control.FetchPrograms(ctx, call, "", nil)
	if err != nil {
		return nil, err
	}
	replicas := map[string]int{}
	for _, p := range programs {
		for _, r := range p.Replicas {
			if !p.IsJob && r.PID != 0 {
				replicas[r.Node]++
			}
		}
	}
	var surveys sync.WaitGroup
	for i := range nodes {
		n := &nodes[i]
		if n.State != nodeRunning {
			continue
		}
		n.Replicas = new(replicas[n.Name])
		surveys.Go(func() {
			n.Survey(ctx, func(ctx context.Context) error { return call(ctx, n.Name, "ops.info", &n.HostInfo) })
		})
	}
	surveys.Wait()
	return nodes, ctx.Err()
}

func listMembers(ctx context.Context, call control.CallFunc) (nodes []ops.Node, err error) {
	// Each of the three methods returns some of these members.
	type instance struct {
		Nick      string `xmlrpc:"nick_identifier"`
		State     string `xmlrpc:"statename"`
		Reason    string `xmlrpc:"reason"`
		IsRevoked bool   `xmlrpc:"revoked"`
		IsDrained bool   `xmlrpc:"drained"`
	}
	var all, reasons []instance
	var master instance
	if err := call(ctx, "", "supvisors.get_all_instances_info", &all); err != nil {
		return nil, err
	}
	if err := call(ctx, "", "supvisors.get_master_identifier", &master); err != nil {
		return nil, err
	}
	_ = call(ctx, "", "supvisors.get_instance_reasons", &reasons) // A user who is limited to some programs is refused.
	isDrained := map[string]bool{}
	for _, r := range reasons {
		isDrained[r.Nick] = isDrained[r.Nick] || r.IsDrained
	}
	for _, i := range all {
		if !i.IsRevoked {
			nodes = append(nodes, ops.Node{
				Name: i.Nick, State: i.State, Reason: i.Reason, IsMaster: i.Nick == master.Nick, IsDrained: isDrained[i.Nick],
			})
		}
	}
	return nodes, nil
}

func listStandalone(ctx context.Context, call control.CallFunc) (nodes []ops.Node, err error) {
	var responses []ops.NodeAnswer
	err = call(ctx, "", "ops.on", &responses, "all", "supervisor.getState")
	for _, r := range responses {
		nodes = append(nodes, ops.Node{Name: r.Node, State: nodeRunning})
	}
	return nodes, err
}
