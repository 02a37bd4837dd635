package api

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/supvisors"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/plan"
	"github.com/supvisors/supvisors/internal/process"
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
			view := o.nodes.View()
			verdicts := doctor.ListVerdicts(view)
			obstacles := view.FindObstacles()
			hasPendingStart := listPendingStarts(view)
			for _, app := range view.Applications {
				if !app.Rules.Managed {
					continue
				}
				isSequenced := view.OrdersStartOf(app.Name) &&
					supvisors.RejectWithoutMajority(o.owners, view, cluster.StartApplication{Name: app.Name}) == nil
				acceptsSequences := view.CheckRequest(cluster.RunSequence{}) == nil
				isRuled := acceptsSequences && !slices.ContainsFunc(app.Processes, app.InConflict)
				for _, p := range app.Processes {
					if !p.IsReplica { // ops.replicas has their locations.
						location := o.locateProcess(view, p)
						location.IsRuled = isRuled && location.Doubt == ""
						addStartRules(&location, view, p, obstacles[p.Namespec])
						location.IsSequenced = isSequenced
						location.IsPending = doctor.IsStartPending(verdicts[p.Namespec])
						location.IsDesired = p.Desired && acceptsSequences
						location.IsInterrupted = location.IsDesired && (hasPendingStart[p.Namespec] || isInterrupted(p))
						location.IsStoppedByUser = p.StoppedByUser
						location.NoMajority = o.explainMissingMajority(p)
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
	return location
}

// addStartRules adds to a location what the rules say about a user's start of the process.
func addStartRules(l *ops.ProcessLocation, view *cluster.View, p *cluster.ProcessView, obstacles []plan.Obstacle) {
	l.IsManualTask = view.SkipsTask(p.Namespec)
	l.StartsWithApplication = !l.IsManualTask && !view.Application(l.Group).KeepsForUsers(p)
	l.IsJob = p.RunsOnSchedule()
	l.IsStep = p.IsStep()
	l.IsRequiredStep = l.IsStep && p.Rules.Required
	l.StepScope = p.Rules.Scope.String()
	isOnCall := (l.IsJob || !l.StartsWithApplication) && p.Shown == process.Stopped && !p.Desired
	l.IsAtRest = isOnCall || p.HasFinished()
	if l.IsJob {
		return // Each node runs its own jobs.
	}
	for _, nick := range slices.Compact([]string{l.Node, l.Last}) {
		if node := view.Instance(identifierOfNick(view, nick)); node != nil && !view.AllowsStartOn(p, node) {
			l.Forbidden = append(l.Forbidden, nick)
		}
	}
	for _, obstacle := range obstacles {
		// Omit a node that runs the process but would refuse to start it. Otherwise a restart would stop the process,
		// fail to start it, and leave it down.
		if !obstacle.IsBarred() || !slices.Contains(l.Running, obstacle.Node.Nick) {
			l.Unprepared = append(l.Unprepared, obstacle.Node.Nick)
		}
	}
	l.NeedsPlacement = l.Last == "" && len(l.Forbidden) > 0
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

// listPendingStarts returns the processes that some node starts after other starts or stops have finished.
func listPendingStarts(view *cluster.View) map[process.Namespec]bool {
	isPending := map[process.Namespec]bool{}
	for _, node := range view.Instances {
		for _, name := range node.Modes.PendingStarts {
			isPending[name] = true
		}
	}
	return isPending
}

// isInterrupted reports whether a process that should run is stopping, or is down without a failure of its own.
func isInterrupted(p *cluster.ProcessView) bool {
	return p.State == process.Stopping || p.IsStranded()
}

// explainMissingMajority returns the value of [ops.ProcessLocation.NoMajority].
func (o *operations) explainMissingMajority(p *cluster.ProcessView) string {
	if o.owners == nil || !p.HoldsUpSequence() || !o.owners.Ownership(p.Namespec).Leased {
		return ""
	}
	return o.owners.NoMajority()
}
