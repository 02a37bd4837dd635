package deploy

import (
	"context"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/rollout"
	"github.com/supvisors/supvisors/internal/ingress/route"
	"github.com/supvisors/supvisors/internal/process"
)

// Traffic has the counts of the requests to the programs with a domain.
type Traffic interface {
	// LocalReplicas returns the sums for each replica of a version that has had requests on this node.
	LocalReplicas(ctx context.Context, program process.Namespec, version int) []route.ReplicaCounts
	// OldShare returns the cluster-wide failure rate of a version's requests. It returns the higher of two rates: over
	// the version's last five minutes, and since the given time.
	OldShare(ctx context.Context, program process.Namespec, version int, since time.Time) float64
}

// rolloutRequests implements requestSource for the new version of a roll-out.
type rolloutRequests struct {
	driver  *driver
	rollout *rollout.Rollout
	// before is the view from the start of the node's task.
	before *cluster.View
}

func (d *driver) newRequestJudge(r *rollout.Rollout) requestJudge {
	source := rolloutRequests{driver: d, rollout: r, before: d.deps.Scheduler.View()}
	return requestJudge{programs: r.JudgedByRequests, source: source, reported: map[process.Namespec]uint64{}}
}

// findTimeout also considers the old version, because the ingress applies the longer timeout while both serve.
func (s rolloutRequests) findTimeout(program process.Namespec) (timeout time.Duration, isHere bool) {
	if p := s.before.Program(program); p != nil {
		for _, offer := range p.Offers {
			timeout = max(timeout, offer.RequestTimeout)
		}
	}
	for _, p := range s.driver.deps.Supervisor.Processes() {
		if p.Spec.Group == program.Group && p.Spec.Program == program.Process {
			timeout = max(timeout, p.Spec.RequestTimeout)
			isHere = isHere || p.Spec.App.Version == s.rollout.To.Number
		}
	}
	return timeout, isHere
}

// countRequests counts the requests to the new version on this node, except for spares that the roll-out has dropped.
func (s rolloutRequests) countRequests(ctx context.Context, program process.Namespec) rollout.RequestTally {
	dropped := rolloutFor(s.driver.snapshot().Rollouts, s.rollout.Subject).DroppedSpares
	tally := rollout.RequestTally{Program: program}
	for _, c := range s.driver.deps.Traffic.LocalReplicas(ctx, program, s.rollout.To.Number) {
		if slices.Contains(dropped, c.Replica) {
			continue
		}
		tally.Ended += c.Requests
		tally.Failed += c.Failed
		tally.Timeouts += c.Timeouts
		tally.Open += c.Open
	}
	return tally
}

func (s rolloutRequests) fetchOldShare(ctx context.Context, program process.Namespec) float64 {
	return s.driver.deps.Traffic.OldShare(ctx, program, s.rollout.From.Number, time.UnixMilli(s.rollout.ID.StartedAt))
}
