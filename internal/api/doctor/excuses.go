package doctor

import (
	"fmt"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/plan"
	"github.com/supvisors/supvisors/internal/process"
)

// DefaultGrace is how long a temporary state is excused if it has no timeout of its own.
const DefaultGrace = 10 * time.Minute

// EndExcuses turns the problems whose grace period has expired into errors. It omits problems that are still in their
// grace period, unless they have a Severity, or are waits that have lasted for QuietWait. The starts that wait for the
// same thing become one problem. isPending reports whether any problem has a Grace. The caller must have set Since in
// all problems.
func EndExcuses(problems []Problem, now time.Time) (listed []Problem, isPending bool) {
	for _, p := range problems {
		isPending = isPending || p.Grace != 0
		switch {
		case p.Grace == 0:
		case now.Sub(p.Since) >= p.Grace:
			p.Severity, p.Urgent = Error, true
			p.Problem += fmt.Sprintf("; this has lasted for over %d minutes", int(p.Grace.Minutes()))
		case p.Wait != Wait{} && now.Sub(p.Since) >= QuietWait:
			p.Severity = Warning
		case p.Severity == "":
			continue
		}
		listed = append(listed, p)
	}
	return foldWaits(listed), isPending
}

// excuse returns a Problem for a temporary state of a process. The problem is listed only after its grace period.
func excuse(check Check, name process.Namespec, text string) Problem {
	return Problem{
		Check:    check,
		Name:     name.String(),
		App:      name.Group,
		Instance: OverdueInstance,
		Problem:  text,
		Hint:     WhyCommand(name.String()) + " tells more",
		Command:  WhyCommand(name.String()),
		Grace:    DefaultGrace,
	}
}

// PendingRepairs returns the excused states of a cluster: the lack of a Master, or else the managed processes that the
// cluster is still trying to start.
func PendingRepairs(v *cluster.View, now time.Time) (found []Problem) {
	if !v.Self.Availability.IsMember() {
		return nil
	}
	if v.Master() == nil {
		return []Problem{{
			Check:    Majority,
			Instance: OverdueInstance,
			Shared:   true,
			Problem:  "the cluster has no Master",
			Impact:   "no program is placed or failed over",
			Hint:     "start the nodes that synchro_options waits for, and let all nodes reach each other",
			Command:  "supervisorctl nodes",
			Grace:    DefaultGrace,
		}}
	}
	v = WithNeededVerdicts(v)
	for _, app := range v.Applications {
		for _, p := range app.Processes {
			m, _ := v.MissingProcess(app, p)
			if !m.Repairing || p.IsReplica {
				continue
			}
			// A wait has its own deadlines, even if the process has another problem, such as the loss of its node.
			if m.Verdict.Act == plan.Wait && p.State.IsStopped() {
				wait := describeWait(m)
				wait.IsBehindStep = AdviseOnSteps(v, app, p) != ""
				found = append(found, wait)
				continue
			}
			if len(ClusterProcess(v, app, p, now)) > 0 {
				continue
			}
			// Each node reports the waits for dependencies and for a majority itself.
			isWaiting := func(at cluster.ProcessAt) bool { return at.Info.Awaited != "" || at.Info.BlockedBy != "" }
			if !slices.ContainsFunc(p.Infos, isWaiting) {
				repair := excuse(Missing, p.Namespec, "it should run, but "+m.Reason)
				repair.IsBehindStep = AdviseOnSteps(v, app, p) != ""
				found = append(found, repair)
			}
		}
	}
	return found
}

// PendingReplicas returns the replicas whose absence a roll-out or a restart excuses.
func PendingReplicas(v *cluster.View) (found []Problem) {
	for _, program := range v.Programs {
		isExcused := program.IsRollingOut || program.IsRestarting
		if !isExcused || !program.IsDegraded() {
			continue
		}
		cause := "a restart"
		if program.IsRollingOut {
			cause = "a roll-out"
		}
		for _, r := range program.Replicas {
			if !IsMissing(r) || r.IsBehindCut {
				continue
			}
			p := excuse(Degraded, r.Name, "it is down during "+cause+": "+r.Reason)
			if program.Options.IsOnAllNodes {
				p.Instance += " " + r.Nick
			}
			if r.Info != nil && program.IsRestarting {
				p.Grace += process.Seconds(max(r.Info.StopWaitSecs, int(r.Info.StopTime)))
			}
			if r.Info != nil && r.Info.State == process.Starting {
				p.Grace += process.Seconds(max(r.Info.StartSecs, int(r.Info.StartTime)))
			}
			found = append(found, p)
		}
	}
	return found
}

// PendingProcess returns a problem with a grace period if a local process is waiting, and no option sets a timeout for
// that wait. The checks Degraded and Missed cover the starts of replicas and jobs.
func PendingProcess(nick string, i *process.Info, spec *process.Spec) []Problem {
	var p Problem
	switch {
	case i.Killing && i.PID != 0:
		p = excuse(Outlived, i.Namespec(), fmt.Sprintf("SIGKILL has not ended the process %d", i.PID))
		p.Hint = "look for a disk or a file server that hangs, or reboot the host"
	case i.Awaited != "" && i.Culprit == "" && spec.Replica == nil && !spec.RunsOnSchedule():
		p = excuse(Needs, i.Namespec(), "it waits on "+nick+" for "+i.Waiting)
	default:
		return nil
	}
	p.Instance += " " + nick
	return []Problem{p}
}
