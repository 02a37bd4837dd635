package why

import (
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/lib/shellword"
	"github.com/supvisors/supvisors/internal/process"
)

// explainStoppedSchedule returns a line for ops.why if the schedule of a job is paused on any node. It leaves out
// exclusive jobs without replicas, which describeLease explains.
func (x *Explainer) explainStoppedSchedule(ns process.Namespec) []string {
	paused := []string{"its schedule is paused: supervisorctl start " + shellword.Quote(ns.String()) +
		" runs it and resumes the schedule"}
	view := x.deps.Scheduler.View()
	if job := view.Process(ns); job != nil && job.IsReplica && view.IsPaused(job) {
		return paused
	}
	if x.deps.Owners != nil && x.deps.Owners.Ownership(ns).Leased {
		return nil
	}
	p, err := x.deps.Supervisor.Process(ns)
	isStoppedHere := err == nil && p.Spec.RunsOnSchedule() && !p.Info.Disabled && p.Info.NextRun.IsZero()
	var nodes []string
	if job := x.deps.Nodes.View().Process(ns); job != nil && job.RunsOnSchedule() {
		nodes = x.deps.Supervisor.Book(ns).StoppedNodes()
	}
	if isStoppedHere && len(x.deps.Nodes.View().Instances) <= 1 {
		return paused
	}
	if isStoppedHere {
		nodes = append(nodes, x.deps.History.Node())
	}
	if len(nodes) == 0 {
		return nil
	}
	slices.Sort(nodes)
	return []string{"its schedule is paused on " + strings.Join(slices.Compact(nodes), ", ") +
		": supervisorctl start_process CONFIG " + ns.String() + " runs it and resumes the schedule on all nodes"}
}
