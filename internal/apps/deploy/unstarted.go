package deploy

import (
	"slices"

	"github.com/supvisors/supvisors/internal/api/ops/progress"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// adviseOnUnstarted adds advice to the error of a roll-out if new programs of the set have not started yet, because the
// failed process may need them.
func (d *driver) adviseOnUnstarted(r *rollout.Rollout, err error) error {
	unstarted := slices.DeleteFunc(slices.Clone(r.Additions), d.hasStarted)
	for _, advice := range describeUnstarted(&r.Request, unstarted, d.deps.NodeName) {
		err = progress.WithAdvice(err, advice)
	}
	return err
}

// hasStarted reports whether any node has tried to start a new program. It checks this node's processes first, because
// the cluster view may not yet show a start that has just failed here.
func (d *driver) hasStarted(a rollout.Addition) bool {
	name := process.ParseNamespec(a.Name)
	for _, p := range d.deps.Supervisor.Processes() {
		isItsReplica := a.IsReplicated && p.Spec.Group == name.Group && p.Spec.Program == name.Process
		wasStarted := p.Info.State != process.Stopped || !p.Info.Start.IsZero()
		if (p.Info.Namespec() == name || isItsReplica) && wasStarted {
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

// describeUnstarted returns the sentences that name the unstarted programs, and say how to start them earlier. node is
// the node on which the roll-out has failed.
func describeUnstarted(r *rollout.Request, unstarted []rollout.Addition, node string) []string {
	if len(unstarted) == 0 {
		return nil
	}
	var names []string
	for _, a := range unstarted {
		names = append(names, process.ParseNamespec(a.Name).String())
	}
	summary := "The set adds " + listNames(names) + ", which had not started yet"
	switch {
	case !slices.ContainsFunc(unstarted, func(a rollout.Addition) bool { return !a.IsDependency }):
		summary += ", and which other programs name in depends_on"
	case r.To.Restores != 0: // The user cannot edit the files of an earlier set.
		summary += ". A new program starts early only if another program lists it in depends_on"
	default:
		summary += ". If the failed program needs a new program, list that program in its depends_on"
	}
	advice, predecessors := []string{summary}, r.Predecessors
	if len(predecessors) > 0 {
		advice = append(advice, "Even with depends_on, no new dependency starts early, because the set removes "+
			listNames(predecessors)+", which may be the same program under an old name. "+
			"Remove the old programs in a separate set first")
	}
	for i, a := range unstarted {
		mayStartEarly := !a.IsReplicated && len(predecessors) == 0
		if a.FirstNode != "" && a.FirstNode != node && !mayStartEarly {
			return append(advice, "To start "+names[i]+" at the beginning of the roll-out, use --first "+a.FirstNode)
		}
	}
	return advice
}
