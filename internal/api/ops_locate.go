package api

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/rpc"
)

// locateMethod returns the RPC method ops.locate. Unlike the supvisors.* methods, it works in every cluster
// state, and also for a user who may access only some programs of an application.
func (o *operations) locateMethod() rpc.Method {
	return rpc.Method{
		Name:   "ops.locate",
		Doc:    "Return the nodes on which the managed processes run.",
		Access: rpc.Read,
		Result: rpc.Result{Kind: rpc.Array, Doc: "the location of each managed process", Type: []ops.ProcessLocation(nil)},
		Fn: func(context.Context, rpc.Args) (any, error) {
			locations := []ops.ProcessLocation{}
			view := o.view()
			verdicts := doctor.ListVerdicts(view)
			for _, app := range view.Applications {
				if !app.Rules.Managed {
					continue
				}
				isSequenced := view.OrdersStartOf(app.Name) &&
					rejectWithoutMajority(o.owners, view, cluster.StartApplication{Name: app.Name}) == nil
				for _, p := range app.Processes {
					if !p.IsReplica { // ops.replicas has their locations.
						location := o.locateProcess(view, p)
						location.IsSequenced = isSequenced
						location.IsPending = doctor.IsStartPending(verdicts[p.Namespec])
						location.Refusal = doctor.DescribeRefusal(verdicts[p.Namespec])
						locations = append(locations, location)
					}
				}
			}
			return locations, nil
		},
	}
}

func (o *operations) locateProcess(view *cluster.View, p *cluster.ProcessView) ops.ProcessLocation {
	location := ops.ProcessLocation{
		Group:         p.Namespec.Group,
		Name:          p.Namespec.Process,
		Node:          cmp.Or(view.Self.Nick, view.Self.Identifier),
		Running:       []string{},
		StartSequence: p.Rules.StartSequence,
		Doubt:         locationDoubt(view, p),
	}
	// The cluster view lags behind the local supervisor, so the state of the local process is read directly.
	if local, err := o.sup.Process(p.Namespec); err == nil && !local.Info.State.IsStopped() {
		location.Running = append(location.Running, location.Node)
	}
	var lastStart float64
	for _, at := range p.Infos {
		node := view.Instance(at.Identifier)
		if node == nil {
			continue
		}
		nick := cmp.Or(node.Nick, node.Identifier)
		if node.Identifier != view.Self.Identifier && slices.Contains(p.Running, node.Identifier) {
			location.Running = append(location.Running, nick)
		}
		if node.State == cluster.InstanceRunning && at.Info.Start > lastStart {
			location.Last = nick
			lastStart = at.Info.Start
		}
	}
	location.NeedsPlacement = location.Last == "" && p.FollowsSequence() && view.NeedsPlacement(p)
	return location
}

// locationDoubt returns the reason why the cluster view may be missing a running copy of a process, or "".
func locationDoubt(view *cluster.View, p *cluster.ProcessView) string {
	if view.CheckFromDistribution() != nil {
		return fmt.Sprintf("the cluster is in the state %s", view.Self.Modes.State)
	}
	for _, node := range []*cluster.InstanceView{view.Self, view.Master()} {
		if node == nil {
			continue
		}
		for _, frozen := range node.Modes.Frozen {
			if frozen.Namespec == p.Namespec {
				return frozen.Nick + " is lost and may still run it"
			}
		}
	}
	return ""
}
