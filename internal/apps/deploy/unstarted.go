package deploy

import (
	"slices"

	"github.com/supvisors/supvisors/internal/api/ops/progress"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// adviseOnUnstarted extends a failure with the new programs of a set that have not started, because the failed process
// may need them.
func (d *driver) adviseOnUnstarted(r *rollout.Rollout, err error) error {
	unstarted := slices.DeleteFunc(slices.Clone(r.Additions), d.hasStarted)
	for _, advice := range describeUnstarted(unstarted, r.Predecessors, d.deps.NodeName) {
		err = progress.WithAdvice(err, advice)
	}
	return err
}

// hasStarted reports whether any node has tried to start a new program. It asks this node first, because the view may
// lag behind a failure here.
func (d *driver) hasStarted(a rollout.Addition) bool {
	name := process.ParseNamespec(a.Name)
	for _, p := range d.deps.Supervisor.Processes() {
		isMeant := p.Info.Namespec() == name || a.IsReplicated && p.Spec.Group == name.Group && p.Spec.Program == name.Process
		if isMeant && (p.Info.State != process.Stopped || !p.Info.Start.IsZero()) {
			return true
		}
	}
	v := d.deps.Scheduler.View()
	if a.IsReplicated {
		p := v.Program(name)
		return p != nil && p.Running > 0
	}
	p := v.Process(name)
	return p != nil && slices.ContainsFunc(p.Infos, func(at cluster.ProcessAt) bool {
		return at.Info.State != process.Stopped || at.Info.Start > 0
	})
}

// describeUnstarted returns the advice for a failure on a node.
func describeUnstarted(unstarted []rollout.Addition, predecessors []string, node string) []string {
	if len(unstarted) == 0 {
		return nil
	}
	var names []string
	for _, a := range unstarted {
		names = append(names, process.ParseNamespec(a.Name).String())
	}
	advice := []string{"The set adds " + listNames(names) + ", which had not started yet. " +
		"If a program needs a new one, name the new one in its depends_on"}
	if len(predecessors) > 0 {
		advice = append(advice, "depends_on starts nothing early here, because the set removes "+listNames(predecessors)+
			", which a new program may replace. Remove the old programs in a set of their own")
	}
	for i, a := range unstarted {
		mayStartEarly := !a.IsReplicated && len(predecessors) == 0
		if a.FirstNode != "" && a.FirstNode != node && !mayStartEarly {
			return append(advice, "To start "+names[i]+" in the first turn, use --first "+a.FirstNode)
		}
	}
	return advice
}
