package api

import (
	"slices"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// standbyJobs holds the names of the jobs that a node leaves out of its lists of processes.
//
// A job with one replica has a process on each eligible node. If all of them were listed, a tool that starts whatever
// a host shows as stopped would run the job once for each host.
type standbyJobs []process.Namespec

// findStandbyJobs returns the jobs that listedReplicas shows on a node other than n.
func findStandbyJobs(view *cluster.View, n *cluster.InstanceView) (jobs standbyJobs) {
	for _, p := range view.Programs {
		if !isSingleJob(p) {
			continue
		}
		for _, r := range listedReplicas(p) {
			if r.Info != nil && r.Identifier != n.Identifier {
				jobs = append(jobs, r.Name)
			}
		}
	}
	return jobs
}

// localStandbyJobs returns the standbyJobs of this node. A standalone daemon has none.
func localStandbyJobs(view *cluster.View) standbyJobs { return findStandbyJobs(view, view.Self) }

// hides reports whether a process is left out. A run is always listed, even before the cluster knows of it.
func (jobs standbyJobs) hides(name process.Namespec, state process.State) bool {
	return state.IsStopped() && slices.Contains(jobs, name)
}
