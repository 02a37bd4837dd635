package api

import (
	"context"
	"iter"
	"slices"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node"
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
		o.appsMethod(), o.waitMethod(), o.scaleMethod(), o.rebalanceMethod(), o.replicasMethod(),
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
		return param.Option[string](args, "app")
	case appsMethod, ops.WaitMethod, rebalanceMethod, replicasMethod:
		for _, name := range applicationNames(args) {
			names = append(names, process.Namespec{Group: name})
		}
	default:
		for _, name := range param.OptionTexts(args, replicaNamesMember.Name) {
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
