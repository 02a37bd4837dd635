package doctor

import (
	"slices"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// IsStartingNormally reports whether all that an application lacks is starting, restarting or waiting for its turn, and
// nothing has failed. It separates a normal start from other causes of [AppDegraded] and [AppDown]. The view should
// come from [WithNeededVerdicts].
func IsStartingNormally(v *cluster.View, m Members, problems []Problem) bool {
	isManagedTroubled := func(p *cluster.ProcessView) bool { return isTroubledManaged(v, p) }
	return len(m.Programs)+len(m.Managed)+len(m.Unmanaged) > 0 &&
		!slices.ContainsFunc(problems, Problem.IsFailure) &&
		!slices.ContainsFunc(m.Programs, hasTroubledReplica) &&
		!slices.ContainsFunc(m.Managed, isManagedTroubled) &&
		(len(m.Programs) > 0 || !slices.ContainsFunc(m.Unmanaged, hasTroubledCopy))
}

func hasTroubledReplica(p *cluster.ProgramView) bool {
	return slices.ContainsFunc(p.Replicas, func(r cluster.ReplicaView) bool {
		hasFailed := IsMissing(r) && r.Info != nil && followsFailure(r.Info)
		return hasFailed || isStuck(r) || isFailingToStart(r) || ExplainReplicaFault(r) != ""
	})
}

func isTroubledManaged(v *cluster.View, p *cluster.ProcessView) bool {
	if IsUnhealthy(p) {
		return true
	}
	if !p.Desired || p.State == process.Running {
		return false
	}
	isRetried := func(at cluster.ProcessAt) bool { return at.Info.State.IsRunning() && followsFailure(at.Info) }
	missing, isMissing := v.MissingProcess(v.Application(p.Namespec.Group), p)
	return Failed(p.DiagnosedState(), p.Expected) || slices.ContainsFunc(p.Infos, isRetried) ||
		isMissing && !missing.Repairing
}

func hasTroubledCopy(p *cluster.ProcessView) bool {
	return slices.ContainsFunc(p.Infos, func(at cluster.ProcessAt) bool {
		isLacking := JudgeCopy(at.Info) == AppDown && !at.Info.HasEndedWithNode()
		return isLacking && (at.Info.State != process.Starting || followsFailure(at.Info))
	})
}

// followsFailure reports whether a process that is not RUNNING has failed, is starting again after a failure, or waits
// for a dependency that has failed.
func followsFailure(info *cluster.ProcessInfo) bool {
	isRetry := info.State == process.Starting && (info.Restarts > 0 || info.BlockedBy != "")
	return isRetry || info.State == process.Backoff || info.WillRestart || Failed(info.State, info.Expected)
}
