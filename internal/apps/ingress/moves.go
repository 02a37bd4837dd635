package ingress

import (
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/sticky"
	"github.com/supvisors/supvisors/internal/lib/timespec"
	"github.com/supvisors/supvisors/internal/process"
)

// arrivalTimeout is how long requests may wait for a replica after the data of a move has arrived. They wait even if
// the replica is FATAL, because the app then moves back to its previous node.
const arrivalTimeout = 2 * time.Minute

// moves has the programs whose visitors wait for a move or a restore of the app's data. The value is the end of that
// wait. It is zero until the data has arrived.
type moves map[process.Namespec]time.Time

// next returns the moves that begin or continue with the given state of the programs.
func (m moves) next(programs []*cluster.ProgramView, now time.Time) moves {
	next := moves{}
	for _, p := range programs {
		switch end, wasMoving := m[p.Name]; {
		case isStoppedByUser(p):
		case p.Data.State == sticky.Moving:
			next[p.Name] = time.Time{}
		case !wasMoving, p.Data.State != sticky.Ready, len(runningReplicas(p)) > 0:
		case end.IsZero():
			next[p.Name] = now.Add(arrivalTimeout)
		case now.Before(end):
			next[p.Name] = end
		}
	}
	return next
}

// firstEnd returns the earliest time at which a wait ends, or zero.
func (m moves) firstEnd() (first time.Time) {
	for _, end := range m {
		first = timespec.Earlier(first, end)
	}
	return first
}

func isStoppedByUser(p *cluster.ProgramView) bool {
	if len(p.Replicas) == 0 {
		return !p.Options.IsOnAllNodes
	}
	return !slices.ContainsFunc(p.Replicas, func(r cluster.ReplicaView) bool { return !r.IsStopped })
}
