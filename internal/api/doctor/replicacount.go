package doctor

import (
	"fmt"

	"github.com/supvisors/supvisors/internal/cluster"
)

// A ReplicaCount says how many replicas of a program serve, and how many should.
type ReplicaCount struct {
	Serving int `json:"serving"`
	Desired int `json:"desired"`
}

func (c ReplicaCount) String() string {
	return fmt.Sprintf("%d of %d replicas serve", c.Serving, c.Desired)
}

// CountReplicas counts the desired replicas that serve well, or have a surplus copy that stands in for them.
func CountReplicas(p *cluster.ProgramView) ReplicaCount {
	count := ReplicaCount{Serving: p.Running - p.Unhealthy, Desired: p.Desired}
	for _, r := range p.RegularReplicas() {
		if r.Progress == cluster.ReplicaReady && !r.IsUnhealthy() && r.Gate().FailsVisitors() {
			count.Serving--
		}
	}
	for _, r := range p.Surplus {
		if r.IsStandIn && count.Serving < p.Desired {
			count.Serving++
		}
	}
	return count
}

// IsImpactCount reports whether Impact only states Count. A front end that has a newer count may then show that count.
func (p Problem) IsImpactCount() bool { return p.Impact == p.Count.String() }
