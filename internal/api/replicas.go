package api

import (
	"cmp"
	"context"
	"slices"

	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/node"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// Scheduler gives access to the replicas of a cluster or of a standalone daemon.
type Scheduler interface {
	View() *cluster.View
	Watch(size int) *node.Watch
	Ask(context.Context, cluster.Request) (any, error)
}

// replicaMethods returns the ops.* methods that show and control replicas.
func (o *operations) replicaMethods() []rpc.Method {
	return []rpc.Method{o.appsMethod(), o.scaleMethod(), o.rebalanceMethod()}
}

// pendingState is the state of a replica that has no node.
const pendingState = "PENDING"

func replicaState(r cluster.ReplicaView) string {
	switch {
	case r.Info != nil && r.Info.State == process.Running && r.Progress == cluster.ReplicaStuck:
		return process.Unknown.String() // The node has stopped responding.
	case r.Info != nil:
		return r.Info.State.String()
	case r.Nick != "", r.IsStopped:
		return process.Stopped.String()
	}
	return pendingState
}

// isSingleJob reports whether a program is a job that runs once in the cluster.
func isSingleJob(p *cluster.ProgramView) bool { return p.Options.IsJob && !p.Options.IsOnAllNodes }

// listedReplicas returns the replicas of a program as users see them. A job with one replica has a process on each
// eligible node. It is listed once, on the node of its current or last run.
func listedReplicas(p *cluster.ProgramView) []cluster.ReplicaView {
	if !isSingleJob(p) || len(p.Replicas) < 2 {
		return p.Replicas
	}
	return []cluster.ReplicaView{slices.MaxFunc(p.Replicas, compareRuns)}
}

// compareRuns orders the processes of a job, so that the one with the current or latest run is the greatest.
func compareRuns(a, b cluster.ReplicaView) int {
	x, y := cmp.Or(a.Info, &cluster.ProcessInfo{}), cmp.Or(b.Info, &cluster.ProcessInfo{})
	return cmp.Or(cmp.Compare(min(x.PID, 1), min(y.PID, 1)), cmp.Compare(x.Start, y.Start))
}

// visibleReplicas returns the listed replicas that the caller may access, and whether the caller may know the program.
func visibleReplicas(client caller.Caller, p *cluster.ProgramView) (replicas []cluster.ReplicaView, isVisible bool) {
	if client.MayAccessAll(p.Name.Group) {
		return listedReplicas(p), true
	}
	for _, r := range listedReplicas(p) {
		if client.MayAccess(r.Name.String()) {
			replicas = append(replicas, r)
		}
	}
	return replicas, len(replicas) > 0
}

// optionTexts returns an array in the options of a call. An element that is no string becomes "", which is no valid name.
func optionTexts(a rpc.Args, name string) (texts []string) {
	for _, value := range optionValue[[]any](a, name) {
		texts = append(texts, asText(value))
	}
	return texts
}
