package doctor

import (
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// ForgottenStops warns of the jobs and replicas that "stop all" on a node keeps stopped, although the other programs
// have returned with its daemon. node is "" for a standalone daemon.
func ForgottenStops(v *cluster.View, node string, names []process.Namespec) (found []Problem) {
	for _, name := range names {
		program, _ := v.FindReplicas(name)
		isClusterWide := program != nil && !program.Options.IsOnAllNodes
		target, origin := name.String(), "stop all"
		switch {
		case node == "":
		case isClusterWide: // The list itself names the node of any other problem.
			origin += " on " + node
		default:
			target = "--nodes " + node + " " + target
		}
		start := "supervisorctl start " + target
		confirm := "if it should stay stopped, supervisorctl stop " + target + " ends this warning"
		p := Problem{
			Severity: Warning,
			Name:     name.String(),
			App:      name.Group,
			Check:    Stopped,
			Problem:  origin + " has stopped it, and it is still stopped after a new start of that daemon",
			Hint:     start + " starts it; " + confirm,
			Command:  start,
			Shared:   isClusterWide,
		}
		if program == nil || program.Options.IsJob {
			// A start runs a job at once, which is not safe to advise without an explanation.
			p.Command = WhyCommand(p.Name)
			p.Hint = start + " runs it at once and resumes its schedule; " + confirm
			p.Impact = "the job does not run on its schedule"
		}
		found = append(found, p)
	}
	return found
}
