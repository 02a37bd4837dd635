package api

import (
	"cmp"
	"context"
	"iter"
	"slices"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/pattern"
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
	return []rpc.Method{
		o.appsMethod(), o.scaleMethod(), o.rebalanceMethod(), o.replicasMethod(),
		o.controlMethod(startReplicasMethod, cluster.VerbStart,
			"Start replicas on any node, and wait until they are RUNNING. Of a job, only resume the schedule."),
		o.controlMethod(stopReplicasMethod, cluster.VerbStop,
			"Stop replicas on any node. They stay stopped until a user starts them."),
		o.controlMethod(restartReplicasMethod, cluster.VerbRestart,
			"Restart replicas on any node, and start those that are stopped. Of a job, only end the current run."),
	}
}

// ReplicaTarget returns the name under which the history records a call about replicas: its only name, or "group:*"
// for several names of one group. It returns "" for any other call. args may be invalid.
func ReplicaTarget(m *rpc.Method, args rpc.Args) string {
	if ops.TraitsOf(m.Name).Scope != ops.ScopeHandler {
		return ""
	}
	args, err := m.Bind(args...)
	if err != nil {
		return ""
	}
	var names []process.Namespec
	switch m.Name {
	case scaleMethod:
		counts, _ := parseCounts(args)
		for _, count := range counts {
			names = append(names, count.Program)
		}
	case dataMethod:
		return optionValue[string](args, "app")
	case appsMethod, rebalanceMethod, replicasMethod:
		for _, name := range applicationNames(args) {
			names = append(names, process.Namespec{Group: name})
		}
	default:
		for _, name := range optionTexts(args, replicaNamesMember.Name) {
			names = append(names, process.ParseNamespec(name))
		}
	}
	switch {
	case len(names) == 0, slices.ContainsFunc(names, func(n process.Namespec) bool { return n.Group != names[0].Group }):
		return ""
	case len(names) > 1:
		return names[0].Group + ":*"
	}
	return names[0].String()
}

// findReplicas is like cluster.View.FindReplicas, and also works on a standalone daemon.
func (o *operations) findReplicas(name process.Namespec) (*cluster.ProgramView, []cluster.ReplicaView) {
	return o.scheduler.View().FindReplicas(name)
}

// replicasNamed yields the replicas that the name of a replica, a program or a whole group selects, with their programs.
func replicasNamed(view *cluster.View, name process.Namespec) iter.Seq2[*cluster.ProgramView, cluster.ReplicaView] {
	return func(yield func(*cluster.ProgramView, cluster.ReplicaView) bool) {
		for _, p := range view.ProgramsOf(name.Group) {
			for _, r := range slices.Concat(p.Replicas, p.Lingering) {
				if (name.WholeGroup() || name == p.Name || name == r.Name) && !yield(p, r) {
					return
				}
			}
		}
	}
}

// replicaPatterns returns the patterns for a name that concerns replicas but no process of any node, or nil. For a
// program, they also match the replicas that it had before or gets later.
func (o *operations) replicaPatterns(name process.Namespec) pattern.List {
	p, replicas := o.findReplicas(name)
	if p == nil || p.Name != name && replicas[0].Info != nil {
		return nil
	}
	list := pattern.List{pattern.Quote(name.String())}
	if p.Name == name && !p.Options.IsOnAllNodes {
		list = append(list, numberedPatterns(name)...)
	}
	return list
}

// numberedPatterns returns the patterns that match all numbered replicas of a program.
func numberedPatterns(program process.Namespec) (list pattern.List) {
	for digits := range len(strconv.Itoa(process.MaxReplicas - 1)) {
		list = append(list, pattern.Quote(program.Group+":"+program.Process)+"_"+strings.Repeat("[0-9]", digits+1))
	}
	return list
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
	all := append(slices.Clip(p.Replicas), p.Lingering...)
	if !isSingleJob(p) || len(all) < 2 {
		return all
	}
	return []cluster.ReplicaView{slices.MaxFunc(all, compareRuns)}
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
