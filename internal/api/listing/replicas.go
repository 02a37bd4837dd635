package listing

import (
	"cmp"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
)

// ExpandAppName returns "name:*" for the name of an app, and any other name unchanged.
func ExpandAppName(view *cluster.View, name string) string {
	if view.NamesApp(name) {
		return name + ":*"
	}
	return name
}

// ReplicatedApplications returns the sorted names of the applications that have a program with replicas.
func ReplicatedApplications(view *cluster.View) (names []string) {
	for _, p := range view.Programs {
		names = append(names, p.Name.Group)
	}
	return slices.Compact(names)
}

// pendingState is the state of a replica that has no node.
const pendingState = "PENDING"

// ReplicaState returns the name of the state in which users see a replica.
func ReplicaState(r cluster.ReplicaView) string {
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

// IsSingleJob reports whether a program is a job that runs once in the cluster.
func IsSingleJob(p *cluster.ProgramView) bool { return p.Options.IsJob && !p.Options.IsOnAllNodes }

// Replicas returns the replicas of a program as users see them. A job with one replica has a process on each
// eligible node. It is listed once, on the node of its current or last run.
func Replicas(p *cluster.ProgramView) []cluster.ReplicaView {
	all := append(slices.Clip(p.Replicas), p.Lingering...)
	if !IsSingleJob(p) || len(all) < 2 {
		return all
	}
	return []cluster.ReplicaView{slices.MaxFunc(all, compareRuns)}
}

// compareRuns orders the processes of a job, so that the one with the current or latest run is the greatest.
func compareRuns(a, b cluster.ReplicaView) int {
	x, y := cmp.Or(a.Info, &cluster.ProcessInfo{}), cmp.Or(b.Info, &cluster.ProcessInfo{})
	return cmp.Or(cmp.Compare(min(x.PID, 1), min(y.PID, 1)), cmp.Compare(x.Start, y.Start))
}

// VisibleReplicas returns the listed replicas that the caller may access, and whether the caller may know the program.
func VisibleReplicas(client caller.Caller, p *cluster.ProgramView) (replicas []cluster.ReplicaView, isVisible bool) {
	if client.MayAccessAll(p.Name.Group) {
		return Replicas(p), true
	}
	for _, r := range Replicas(p) {
		if client.MayAccess(r.Name.String()) {
			replicas = append(replicas, r)
		}
	}
	return replicas, len(replicas) > 0
}

// NextRun returns the Unix time at which the first of the replicas runs on its schedule, or 0 if none will.
func NextRun(replicas []cluster.ReplicaView) (next int64) {
	for _, r := range replicas {
		if r.Info != nil && r.Info.NextRun != 0 && (next == 0 || int64(r.Info.NextRun) < next) {
			next = int64(r.Info.NextRun)
		}
	}
	return next
}
