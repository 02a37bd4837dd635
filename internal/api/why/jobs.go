package why

import (
	"cmp"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/api/clusterjobs"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// explainStoppedSchedule returns a line for ops.why if the schedule of a job is stopped on any node. It leaves out
// jobs under QUORUM, whose schedule belongs to the whole cluster.
func (x *Explainer) explainStoppedSchedule(ns process.Namespec) []string {
	if x.deps.Owners != nil && x.deps.Owners.Ownership(ns).Leased {
		return nil
	}
	p, err := x.deps.Supervisor.Process(ns)
	isStoppedHere := err == nil && p.Spec.RunsOnSchedule() && !p.Info.Disabled && p.Info.NextRun.IsZero()
	nodes := findPeersWithStoppedSchedule(x.deps.Nodes.View(), ns)
	if isStoppedHere && len(x.deps.Nodes.View().Instances) <= 1 {
		return []string{"its schedule is stopped: supervisorctl start " + ns.String() + " runs it and resumes the schedule"}
	}
	if isStoppedHere {
		nodes = append(nodes, x.deps.History.Node())
	}
	if len(nodes) == 0 {
		return nil
	}
	slices.Sort(nodes)
	return []string{"its schedule is stopped on " + strings.Join(nodes, ", ") +
		": supervisorctl start_process CONFIG " + ns.String() + " runs it and resumes the schedule on all nodes"}
}

// findPeersWithStoppedSchedule returns the nicks of the other nodes on which the schedule of a job is stopped.
func findPeersWithStoppedSchedule(view *cluster.View, ns process.Namespec) (nicks []string) {
	job := view.Process(ns)
	if job == nil || !job.RunsOnSchedule() {
		return nil
	}
	for _, node := range clusterjobs.Nodes(view, job) {
		if node != view.Self && job.At(node.Identifier).NextRun == 0 {
			nicks = append(nicks, cmp.Or(node.Nick, node.Identifier))
		}
	}
	return nicks
}
