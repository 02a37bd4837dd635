package doctor

import (
	"fmt"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/sticky"
	"github.com/supvisors/supvisors/internal/lib/shellword"
	"github.com/supvisors/supvisors/internal/process"
)

// DegradedDelay is how long a program must lack replicas before that is an error. It leaves time for a failover.
const DegradedDelay = 30 * time.Second

// DegradedPrograms returns an error for each program that has lacked replicas for DegradedDelay, outside a roll-out.
func DegradedPrograms(v *cluster.View, now time.Time) (found []Problem) {
	for _, p := range v.Programs {
		if due := DegradedErrorTime(p); !due.IsZero() && !due.After(now) {
			found = append(found, DegradedProblem(v, p, Error))
		}
	}
	return found
}

// NextDegraded returns the first time after now at which DegradedPrograms finds another program in the same view, or
// the zero time.
func NextDegraded(v *cluster.View, now time.Time) (next time.Time) {
	for _, p := range v.Programs {
		if due := DegradedErrorTime(p); due.After(now) && (next.IsZero() || due.Before(next)) {
			next = due
		}
	}
	return next
}

// degradedWarnings warns about the degraded programs that are not an error yet, if the cluster is unable to repair them
// or a replica fails to start.
func degradedWarnings(v *cluster.View, now time.Time) (found []Problem) {
	for _, p := range v.Programs {
		if DegradedErrorTime(p).After(now) && findTroubledReplica(p) >= 0 {
			found = append(found, DegradedProblem(v, p, Warning))
		}
	}
	return found
}

// DegradedErrorTime returns when the missing replicas of a program become an error, or the zero time.
func DegradedErrorTime(p *cluster.ProgramView) time.Time {
	if !p.IsDegraded() || p.IsRollingOut || p.Data.State == sticky.Lost { // The check Data reports a lost data node.
		return time.Time{}
	}
	if p.IsRestarting { // PendingReplicas sets the deadline.
		return time.Time{}
	}
	if p.MayBeComplete { // The nodes that see all replicas judge the program, and the check Ports reports the link.
		return time.Time{}
	}
	return p.DegradedSince.Add(DegradedDelay)
}

// IsMissing reports whether a replica should run and does not.
func IsMissing(r cluster.ReplicaView) bool { return !r.IsStopped && r.Progress != cluster.ReplicaReady }

func isStuck(r cluster.ReplicaView) bool { return !r.IsStopped && r.Progress == cluster.ReplicaStuck }

// isFailingToStart reports whether a replica is missing because a start has failed, on its node or on an earlier one.
func isFailingToStart(r cluster.ReplicaView) bool {
	return IsMissing(r) && r.Info != nil && (r.Info.State == process.Backoff || r.Info.Replica.FailedOn != "")
}

// findTroubledReplica returns the index of a replica that is stuck, or else of one that fails to start, or else -1.
func findTroubledReplica(p *cluster.ProgramView) int {
	if i := slices.IndexFunc(p.Replicas, isStuck); i >= 0 {
		return i
	}
	return slices.IndexFunc(p.Replicas, isFailingToStart)
}

// DegradedProblem describes a degraded program by one of its missing replicas, preferably one that is in trouble.
func DegradedProblem(v *cluster.View, p *cluster.ProgramView, severity Severity) Problem {
	i := findTroubledReplica(p)
	if i < 0 {
		i = slices.IndexFunc(p.Replicas, IsMissing)
	}
	r := p.Replicas[i]
	summary := fmt.Sprintf("%d of %d replicas are RUNNING", p.Running, p.Desired)
	if p.Options.IsJob {
		summary = "no node runs the job"
	}
	return Problem{
		Severity: severity,
		Name:     p.Name.String(),
		Check:    Degraded,
		Problem:  fmt.Sprintf("it is degraded, %s; %s: %s", summary, r.Name.Process, r.Reason),
		Hint:     replicaRemedy(p, r) + "; supervisorctl apps " + shellword.Quote(p.Name.Group) + " lists all replicas",
		Urgent:   severity == Error,

		AwaitsPlannedReturn: v.AwaitsPlannedReturn(p.Name),
	}
}

// replicaRemedy returns what a user can do about a replica that should run and does not.
func replicaRemedy(p *cluster.ProgramView, r cluster.ReplicaView) string {
	hasNoNode := isStuck(r) && r.Identifier == ""
	switch {
	case hasNoNode && (p.Options.IsJob || p.Options.IsOnAllNodes):
		return "make a node available that has the program"
	case hasNoNode && p.Options.MaxPerNode > 0:
		return "make another node available, raise max_per_node, or lower the count with supervisorctl scale"
	case hasNoNode:
		return "make a node available that has the program, or lower the count with supervisorctl scale"
	case isStuck(r) && r.Info != nil && r.Info.WillRetry:
		return "remove the cause, then wait for the next retry, or run supervisorctl start " +
			shellword.Quote(r.Name.String())
	case isStuck(r) && r.Info != nil && r.Info.State.IsStopped():
		return "remove the cause, then run supervisorctl start " + shellword.Quote(r.Name.String())
	}
	return "supervisorctl why " + shellword.Quote(r.Name.String()) + " tells more"
}
