package doctor

import (
	"slices"

	"github.com/supvisors/supvisors/internal/cluster"
)

// AppHealth is the one word that all front ends show for the condition of an application.
type AppHealth string

// An application has the first of these values that applies.
const (
	AppDeploying AppHealth = "deploying"
	AppDown      AppHealth = "down"
	AppDegraded  AppHealth = "degraded"
	AppStopped   AppHealth = "stopped"
	AppOK        AppHealth = "ok"
)

// State returns the value for the JSON field "state" and for piped output. Both report "down" as "degraded".
func (h AppHealth) State() string {
	if h == AppDown {
		return string(AppDegraded)
	}
	return string(h)
}

// Members holds the programs and processes of an application, grouped by how their nodes are chosen.
type Members struct {
	Programs []*cluster.ProgramView // the programs with replicas
	Managed  []*cluster.ProcessView // the processes that rules place
	// Unmanaged are the processes that each node starts itself. Their states count only if the other fields are empty.
	Unmanaged []*cluster.ProcessView
	// HasMajorFailure is true if the rules count the application as not working, as when a required program is down.
	// It turns degraded into down, and counts only if Managed is not empty.
	HasMajorFailure bool
}

// JudgeApplication returns the health of an application of any kind, for `supervisorctl apps` and the dashboard. An
// application without members is down, as after a failed first deploy.
func JudgeApplication(m Members, problems []Problem) AppHealth {
	switch {
	case len(m.Managed) > 0:
		health := JudgeManaged(m.Managed, problems)
		if len(m.Programs) > 0 {
			health = health.combine(JudgeApp(m.Programs, problems))
		}
		if health == AppDegraded && m.HasMajorFailure {
			return AppDown
		}
		return health
	case len(m.Programs) == 0 && len(m.Unmanaged) > 0:
		return judgeUnmanaged(m.Unmanaged, problems)
	}
	return JudgeApp(m.Programs, problems)
}

// combine returns the overall health of an application, given the health h of one part and the health other of the
// rest.
func (h AppHealth) combine(other AppHealth) AppHealth {
	switch {
	case h == other, other == AppStopped:
		return h
	case h == AppStopped:
		return other
	case h == AppDeploying, other == AppDeploying:
		return AppDeploying
	}
	return AppDegraded
}

// JudgeApp returns the health of an app with the given programs and problems. A missing replica counts at once,
// although it becomes an error only later. An app has no programs if its first deploy has failed.
func JudgeApp(programs []*cluster.ProgramView, problems []Problem) AppHealth {
	isDegraded := slices.ContainsFunc(problems, func(p Problem) bool { return p.Severity == Error })
	shouldRun := false
	for _, p := range programs {
		if p.IsRollingOut {
			return AppDeploying
		}
		isDegraded = isDegraded || p.IsDegraded() || p.Unhealthy > 0
		for _, r := range p.Replicas {
			shouldRun = shouldRun || !r.IsStopped
			isDegraded = isDegraded || ExplainReplicaFault(r) != ""
		}
	}
	switch {
	case len(programs) == 0, isDegraded && isDown(programs):
		return AppDown
	case isDegraded:
		return AppDegraded
	case !shouldRun:
		return AppStopped
	}
	return AppOK
}

// ExplainReplicaFault returns a clause that says why a replica degrades its app even while it runs, or "".
func ExplainReplicaFault(r cluster.ReplicaView) string {
	switch {
	case r.IsUnhealthy() && !r.IsSpare:
		return "it is unhealthy: " + r.Info.Unhealthy
	case r.IsSpared:
		return cluster.SparedReason
	case r.HasMissedRestart:
		return cluster.MissedRestartReason
	case r.Gate().FailsVisitors():
		return "it fails its visitors: " + r.Gate().Reason
	}
	return ""
}

// isDown reports whether none of an app's main programs serves. Among the programs that should run, these are the ones
// with a domain, or else the services, or else the jobs. A running worker thus does not hide a dead site.
func isDown(programs []*cluster.ProgramView) bool {
	var sites, services, jobs []*cluster.ProgramView
	for _, p := range programs {
		shouldRun := slices.ContainsFunc(p.Replicas, func(r cluster.ReplicaView) bool { return !r.IsStopped })
		switch {
		case !shouldRun, p.IsManualTask:
		case p.Options.IsJob:
			jobs = append(jobs, p)
		case p.Options.HasDomain:
			sites = append(sites, p)
		default:
			services = append(services, p)
		}
	}
	for _, main := range [][]*cluster.ProgramView{sites, services, jobs} {
		if len(main) > 0 {
			return !slices.ContainsFunc(main, mayServe)
		}
	}
	return false
}

// mayServe reports whether any copy of a program serves, including a spare, or may do so behind a cut link.
func mayServe(p *cluster.ProgramView) bool {
	serves := func(r cluster.ReplicaView) bool {
		isWell := r.Progress == cluster.ReplicaReady && !r.IsUnhealthy() && !r.Gate().FailsVisitors()
		return isWell || r.IsStandIn || r.IsBehindCut && !r.IsStopped
	}
	return slices.ContainsFunc(p.Replicas, serves) || slices.ContainsFunc(p.Surplus, serves) || len(p.Lingering) > 0
}
