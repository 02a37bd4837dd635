package rollout

import (
	"slices"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// Affected returns the processes and nodes that the running roll-outs affect, as an event for the cluster core.
func Affected(rollouts []Rollout) cluster.LocalRollouts {
	affected := cluster.LocalRollouts{Participants: map[string][]string{}}
	for i := range rollouts {
		r := &rollouts[i]
		if r.Phase.Ended() {
			continue
		}
		affected.Scope = append(affected.Scope, r.Scope...)
		if r.Phase == RollingBack {
			// A rollback does not restrict placement, because the nodes outside the roll-out still have the old version.
			continue
		}
		nodes := slices.DeleteFunc(slices.Clone(r.Nodes), func(node string) bool { return !r.TakesPart(node) })
		applications := map[string]bool{}
		for _, name := range r.Scope {
			applications[process.ParseNamespec(name).Group] = true
		}
		for application := range applications {
			affected.Participants[application] = append(affected.Participants[application], nodes...)
		}
	}
	return affected
}
