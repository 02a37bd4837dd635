package listing

import (
	"slices"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// StandbyJobs holds the names of the jobs that a node leaves out of its lists of processes.
//
// A job with one replica has a process on each eligible node. If all of them were listed, a tool that starts whatever
// a host shows as stopped would run the job once for each host.
type StandbyJobs []process.Namespec

// FindStandbyJobs returns the jobs that Replicas shows on a node other than n.
func FindStandbyJobs(view *cluster.View, n *cluster.InstanceView) (jobs StandbyJobs) {
	for _, p := range view.Programs {
		if !IsSingleJob(p) {
			continue
		}
		for _, r := range Replicas(p) {
			if r.Info != nil && r.Identifier != n.Identifier {
				jobs = append(jobs, r.Name)
			}
		}
	}
	return jobs
}

// LocalStandbyJobs returns the StandbyJobs of this node. A standalone daemon has none.
func LocalStandbyJobs(view *cluster.View) StandbyJobs { return FindStandbyJobs(view, view.Self) }

// Hides reports whether a process is left out. A run is always listed, even before the cluster knows of it.
func (jobs StandbyJobs) Hides(name process.Namespec, state process.State) bool {
	return state.IsStopped() && slices.Contains(jobs, name)
}
