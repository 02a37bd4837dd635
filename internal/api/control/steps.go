package control

import (
	"cmp"
	"slices"

	"github.com/supvisors/supvisors/internal/api/ops"
)

// "all" repeats no finished step while its application runs on another node, because the step may be a migration. The
// exception is a step that a program needs on its host, such as a mount, if "all" starts that program. A step
// without a step_scope may be such a step, so it runs before a later program that is down.

func (l Location) isFinishedStep() bool { return l.IsAtRest && l.StartSequence > 0 && !l.IsJob }

// isStepOfRemoteApplication reports whether a process is a finished step of an application that runs on another node
// than that of the operation.
func (o *operation) isStepOfRemoteApplication(step Location) bool {
	if !step.isFinishedStep() {
		return false
	}
	isOtherNode := func(node string) bool { return node != cmp.Or(o.node, step.Node) }
	processes := o.locations.Names(func(l Location) bool {
		return l.Group == step.Group && slices.ContainsFunc(l.Running, isOtherNode)
	})
	replicas := o.replicas.Matching(func(r Replica) bool {
		return r.Program.Group == step.Group && r.PID != 0 && isOtherNode(r.Node)
	})
	return len(processes)+len(replicas) > 0
}

// skipNeedlessSteps rejects the routes of those steps that no starting program needs on its host. local names the
// processes of the node, and managed has the routes of the managed processes.
func (o *operation) skipNeedlessSteps(a action, steps, local []string, managed map[string]route) {
	for _, name := range steps {
		step := o.locations[name]
		isOfHost := step.StepScope == ops.HostScope
		needsStep := func(other string) bool {
			l, isManaged := o.locations[other]
			isLater := l.Group == step.Group && (l.StartSequence <= 0 || l.StartSequence > step.StartSequence)
			isStarting := len(l.Running) == 0 || a.followsStop && isOfHost
			return isManaged && isLater && isStarting && managed[other].rejection == "" && !l.isFinishedStep() && !l.IsJob
		}
		replicas := o.replicas.Matching(func(r Replica) bool {
			return r.Program.Group == step.Group && r.IsLocal() && !r.isTask() && (a.followsStop || r.PID == 0)
		})
		isNeeded := step.StepScope != ops.ClusterScope && slices.ContainsFunc(local, needsStep) ||
			isOfHost && len(replicas) > 0
		if !isNeeded {
			const reason = "it has finished, and its application runs on another node"
			managed[name] = route{name: name, rejection: reason, isOptional: true}
		}
	}
}
