package doctor

import (
	"slices"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// JudgeManaged is like [JudgeApp] for the managed processes of an application. An application that only runs steps is
// ok after the steps have succeeded, unless a user has stopped one of its processes.
func JudgeManaged(processes []*cluster.ProcessView, problems []Problem) AppHealth {
	has := func(test func(*cluster.ProcessView) bool) bool { return slices.ContainsFunc(processes, test) }
	isError := func(p Problem) bool { return p.Severity == Error }
	isStoppedByUser := func(p *cluster.ProcessView) bool { return p.StoppedByUser }
	isScheduled := func(p *cluster.ProcessView) bool { return NextRunOf(p) != 0 }
	isLacking := func(p *cluster.ProcessView) bool { return (p.Desired || IsUnhealthy(p)) && !isServing(p) }
	isUp := func(p *cluster.ProcessView) bool { return len(p.Running) > 0 }
	switch {
	case has(isLacking) && !has(isServing):
		return AppDown
	case has(isLacking), slices.ContainsFunc(problems, isError):
		return AppDegraded
	case has(isUp), has(isScheduled), has((*cluster.ProcessView).HasFinished) && !has(isStoppedByUser):
		return AppOK
	}
	return AppStopped
}

// JudgeCopy returns the health of a process on one node, for a program that each node starts itself. Such a process has
// no desired state, so it should run if its node has started it, and no user has stopped it. The runs of a job or of a
// manual task do not count. The result is ok, down or stopped.
func JudgeCopy(info *cluster.ProcessInfo) AppHealth {
	switch {
	case info.IsJobOrTask() && (info.State.IsRunning() || info.NextRun != 0):
		return AppOK
	case info.IsJobOrTask():
		return AppStopped
	case info.State == process.Running && info.Unhealthy == "":
		return AppOK
	case info.State.IsRunning(), info.WillRestart, Failed(info.State, info.Expected) && !info.IsStoppedAfterFailure:
		return AppDown
	}
	return AppStopped
}

// judgeUnmanaged is like [JudgeManaged] for processes that each node starts itself. It combines [JudgeCopy] for all
// their copies. A copy that has ended with its node counts only if no other node runs the process, and problems
// contains an error.
func judgeUnmanaged(processes []*cluster.ProcessView, problems []Problem) AppHealth {
	hasError := slices.ContainsFunc(problems, func(p Problem) bool { return p.Severity == Error })
	var isLacking, isActive, serves bool
	for _, p := range processes {
		for _, at := range p.Infos {
			if at.Info.HasEndedWithNode() && (!hasError || len(p.Running) > 0) {
				continue
			}
			health := JudgeCopy(at.Info)
			isLacking = isLacking || health == AppDown
			isActive = isActive || health == AppOK
			serves = serves || health == AppOK && at.Info.State == process.Running
		}
	}
	switch {
	case isLacking && !serves:
		return AppDown
	case isLacking, hasError:
		return AppDegraded
	case isActive:
		return AppOK
	}
	return AppStopped
}

// ManagedHealth is like [List.Health] for a managed process.
func (l List) ManagedHealth(view *cluster.View, p *cluster.ProcessView) (health, problemKey string) {
	if problems := l.OfProcess(p.Namespec.String()); len(problems) > 0 {
		return problems[0].health(), problems[0].Key()
	}
	isUnknown := func(identifier string) bool { return slices.Contains(l.Unknown, view.Instance(identifier).Nick) }
	switch verdict := JudgeManaged([]*cluster.ProcessView{p}, nil); {
	case verdict != AppOK:
		return verdict.State(), ""
	case l.Time.IsZero(), slices.ContainsFunc(p.Running, isUnknown):
		return "unknown", ""
	case len(p.Running) > 0 && (p.RunsOnSchedule() || p.Rules.WaitExit):
		return "running", ""
	case len(p.Running) > 0:
		return "healthy", ""
	case NextRunOf(p) != 0:
		return "scheduled", ""
	}
	return "finished", ""
}

// IsUnhealthy reports whether a running copy of a process fails a health check.
func IsUnhealthy(p *cluster.ProcessView) bool {
	return slices.ContainsFunc(p.Infos, func(at cluster.ProcessAt) bool {
		return at.Info.State == process.Running && at.Info.Unhealthy != ""
	})
}

// NextRunOf returns the Unix time at which a schedule next starts a process, or 0 if none will.
func NextRunOf(p *cluster.ProcessView) (next int64) {
	for _, at := range p.Infos {
		if run := int64(at.Info.NextRun); run != 0 && (next == 0 || run < next) {
			next = run
		}
	}
	return next
}

func isServing(p *cluster.ProcessView) bool { return p.State == process.Running && !IsUnhealthy(p) }
