package control

import (
	"slices"

	"github.com/supvisors/supvisors/internal/api/ops"
)

// refusesSoak reports whether the request has a soak, and one of the names would be restarted without it. It then also
// reports that name as a failure. Only replicas that are restarted in turn can be soaked.
func (o *operation) refusesSoak(names []string) bool {
	if o.request.Soak == 0 {
		return false
	}
	for _, name := range names {
		found, _ := o.replicas.Find(name)
		isInTurn := o.takesTurns(name) || o.isInNamedApplication(name) || o.request.IsRolling && !IsSelection(name)
		if !isInTurn || !slices.ContainsFunc(found, isService) {
			o.report(startAction, name, ops.StatusIncomplete,
				"nothing was restarted: --soak needs the name of a group with replicas, of such a program, or of a replica")
			return true
		}
	}
	return false
}

func isService(r Replica) bool { return !r.Program.IsJob && !r.isTask() }
