package doctor

import (
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// ForgottenStops returns a warning for each named job or replica. These were stopped by "stop all" on a node, and are
// still stopped although that node's daemon has restarted. node is "" for a standalone daemon.
func ForgottenStops(v *cluster.View, node string, names []process.Namespec) (found []Problem) {
	for _, name := range names {
		program, _ := v.FindReplicas(name)
		isClusterWide := program != nil && !program.Options.IsOnAllNodes
		target, origin := name.String(), "stop all"
		switch {
		case node == "":
		case isClusterWide: // This problem is listed without a node, so its text names the node.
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
			Problem:  origin + " has stopped it, and it is still stopped although the daemon has restarted since",
			Hint:     start + " starts it; " + confirm,
			Command:  start,
			Shared:   isClusterWide,
		}
		if program == nil || program.Options.IsJob {
			// Starting a job runs it at once, so only the hint suggests the start, together with that fact.
			p.Command = WhyCommand(p.Name)
			p.Hint = start + " runs it at once and resumes its schedule; " + confirm
			p.Impact = "the job does not run on its schedule"
		}
		found = append(found, p)
	}
	return found
}
