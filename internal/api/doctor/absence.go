package doctor

import (
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// RestsOnAbsence reports whether a node has inferred the problem because it cannot see another node or a running
// process. A node that is cut off finds such problems even if the cluster is healthy. All other problems, such as a
// crash or a full disk, were observed directly.
func (p Problem) RestsOnAbsence() bool {
	switch {
	case p.LacksNode, p.IsNodeLost:
		return true
	case p.Check == Degraded:
		return !p.HasFailures || p.IsLeaseLost
	case p.Check == Missed: // Only a job of the whole cluster has no node.
		return p.At == ""
	case p.Check == Data:
		return p.Shared
	case p.Instance == FlappingInstance: // Several nodes have seen those losses.
		return false
	}
	return p.Check.Traits().restsOnAbsence
}

// markPlannedWork sets AwaitsPlannedReturn in the problems of a process. It skips the missed run of a job, because the
// return of the node does not make up for that run.
func markPlannedWork(v *cluster.View, name process.Namespec, found []Problem) {
	for i := range found {
		p := &found[i]
		isExcusable := p.RestsOnAbsence() && p.Check != Missed
		p.AwaitsPlannedReturn = isExcusable && v.AwaitsPlannedReturn(name)
	}
}

// AsOutOfReach rewords a problem for a node that has lost most of its cluster. Such a node cannot tell dead peers from a
// cut link, so it must neither call their programs down, nor advise starting them. absent has the nicks of those peers.
func AsOutOfReach(p Problem, v *cluster.View, absent []string) Problem {
	switch {
	case !p.RestsOnAbsence():
	case p.Instance == AbsentInstance:
		p.Impact = describeUnreachableProcesses(v, p)
	case p.AlertPolicy().Subject == ProgramSubject, p.LacksNode:
		condition, count := "is out of reach", ""
		if program := v.Program(process.ParseNamespec(p.Name)); program != nil && program.Running > 0 {
			condition = "is partly out of reach"
			count = fmt.Sprintf("%d of %d replicas are known to run", program.Running, program.Desired)
		}
		cause := v.Self.Nick + " has no contact with " + abbreviateNames(absent)
		p.Summary = formatHeadline(p.Name+" "+condition, count, cause)
		p.Replica, p.Problem = "", fmt.Sprintf("it %s, because %s", condition, cause)
		p.Impact = "it may be down, or run on a node that " + v.Self.Nick + " cannot reach"
		p.Hint = "find out whether those nodes are down, or whether only the link of " + v.Self.Nick + " is cut"
		p.Command = "supervisorctl nodes"
		p.Evidence, p.Advice, p.Change = nil, nil, nil
	}
	return p
}

// describeUnreachableProcesses returns the impact of an absent node as a node that is cut off can know it.
func describeUnreachableProcesses(v *cluster.View, absence Problem) string {
	names := process.Names(v.DownReasonOf(absence.Name).WasRunning)
	slices.Sort(names)
	switch len(names) {
	case 0:
		return absence.Impact
	case 1:
		return "its process is out of reach (" + names[0] + ")"
	}
	return fmt.Sprintf("its %d processes are out of reach (%s)", len(names), abbreviateNames(names))
}
