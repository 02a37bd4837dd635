package api

import (
	"slices"

	"github.com/supvisors/supvisors/internal/api/listing"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// ListedProcesses returns the processes that supervisor.getAllProcessInfo lists on a node of a cluster. It leaves out
// the idle jobs that another node lists.
func ListedProcesses(sup *supervisor.Supervisor, view *cluster.View) []supervisor.Process {
	standby := listing.LocalStandbyJobs(view)
	return slices.DeleteFunc(sup.Processes(), func(p supervisor.Process) bool {
		return standby.Hides(p.Info.Namespec(), p.Info.State)
	})
}
