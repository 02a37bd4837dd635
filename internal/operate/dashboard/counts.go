package dashboard

import (
	"maps"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// CountByProgram holds the count of each program with replicas, by namespec. A published map is never changed.
//
// The pages take every count of replicas from this map, including the count in the impact of a problem. The list of
// problems and the API's responses are seconds older than the event stream, so their counts would disagree with it
// during a crash loop.
type CountByProgram map[string]ProgramCount

// ProgramCount counts the replicas of a program.
type ProgramCount struct {
	doctor.ReplicaCount
	Running int `json:"running"` // the desired replicas that are RUNNING, even if they do not serve well
	Stopped int `json:"stopped"` // the replicas of a service that stay down until a user starts them
}

func countPrograms(scheduler *cluster.View) CountByProgram {
	counts := CountByProgram{}
	for _, p := range scheduler.Programs {
		count := ProgramCount{ReplicaCount: doctor.CountReplicas(p), Running: p.Running}
		if p.IsService() {
			count.Stopped = len(p.RegularReplicas()) - p.Desired
		}
		counts[p.Name.String()] = count
	}
	return counts
}

// filterCounts returns the counts of the programs whose problems the user may see.
func (o accessFilter) filterCounts(all CountByProgram) CountByProgram {
	kept := maps.Clone(all)
	maps.DeleteFunc(kept, func(name string, _ ProgramCount) bool {
		subject := doctor.Problem{Name: name, App: process.ParseNamespec(name).Group}
		return !subject.IsVisibleTo(o.Caller)
	})
	return kept
}
