package doctor

import (
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// MisplacedProcesses warns about the managed processes that run where their rules forbid it. It omits conflicts, which
// have their own problem, and the runs that end by themselves, which a move would only interrupt.
func MisplacedProcesses(v *cluster.View) (found []Problem) {
	for _, app := range v.Applications {
		if !app.Rules.Managed {
			continue
		}
		for _, p := range app.Processes {
			isService := p.FollowsSequence() && !p.Rules.WaitExit && !p.IsManualTask
			if isService && !app.InConflict(p) {
				found = append(found, misplacedCopies(v, app, p)...)
			}
		}
	}
	return found
}

func misplacedCopies(v *cluster.View, app *cluster.ApplicationView, p *cluster.ProcessView) (found []Problem) {
	for _, identifier := range p.Running {
		n, info := v.Instance(identifier), p.At(identifier)
		if !isNodeRunning(v, identifier) || info == nil || info.State != process.Running {
			continue
		}
		rule := v.ExplainMisplacement(p, n)
		if rule == "" || rule == "distribution" && mayBeMoving(v, app) {
			continue
		}
		found = append(found, Problem{
			Severity: Warning,
			Name:     p.Namespec.String(),
			App:      app.Name,
			Check:    Rules,
			Problem:  fmt.Sprintf("it runs on %s, which its rule %s forbids", nick(v, identifier), rule),
			Hint:     adviseMove(v, p),
			At:       identifier,
			Instance: "misplaced " + identifier,
		})
	}
	return found
}

// mayBeMoving reports whether the processes of an application may be on different nodes only temporarily, until the
// cluster has finished a start, a stop, a drain or a conciliation.
func mayBeMoving(v *cluster.View, app *cluster.ApplicationView) bool {
	if app.State != cluster.ApplicationRunning || slices.ContainsFunc(app.Processes, app.InConflict) {
		return true
	}
	return slices.ContainsFunc(v.Instances, func(n *cluster.InstanceView) bool {
		runsHere := func(p *cluster.ProcessView) bool { return slices.Contains(p.Running, n.Identifier) }
		hasJobs := n.State == cluster.InstanceRunning && slices.Contains(n.Modes.Jobs, app.Name)
		return hasJobs || !acceptsProcesses(n) && slices.ContainsFunc(app.Processes, runsHere)
	})
}

// acceptsProcesses reports whether a node runs, and is neither drained nor about to leave.
func acceptsProcesses(n *cluster.InstanceView) bool {
	return n.State == cluster.InstanceRunning && n.Availability == cluster.Serving && n.Shutdown == nil
}

// adviseMove returns the hint for a misplaced process. It advises a stop only if another node could start the process.
func adviseMove(v *cluster.View, p *cluster.ProcessView) string {
	mayTake := func(n *cluster.InstanceView) bool {
		info := p.At(n.Identifier)
		return info != nil && !info.Disabled && acceptsProcesses(n) && v.AllowsStartOn(p, n)
	}
	if !slices.ContainsFunc(v.Instances, mayTake) {
		return "leave it running, because no allowed node could start it now; change the rules, or bring such a node back"
	}
	return fmt.Sprintf("supervisorctl stop %s and then supervisorctl start %[1]s move it to an allowed node; "+
		"if it should stay, change the rules", p.Namespec)
}
