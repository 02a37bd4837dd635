package cluster

import (
	"cmp"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster/plan"
	"github.com/supvisors/supvisors/internal/process"
)

// Missing is a managed process that should run and does not.
type Missing struct {
	Process process.Namespec
	Kind    MissingKind
	// Reason is a clause for users, such as "it has not been started".
	Reason string
	// Repairing is true if the cluster or a node is working on the process, so that no user has to act yet.
	Repairing bool
	// Verdict says what the cluster does about the process.
	Verdict plan.Verdict
}

// MissingKind classifies why a process does not run.
type MissingKind string

// The values of MissingKind.
const (
	MissingNotStarted MissingKind = "not_started" // The process is new, or its configuration was replaced.
	MissingStopped    MissingKind = "stopped"     // The process was stopped, but not by a user.
	MissingFailed     MissingKind = "failed"      // The process failed to start or has crashed.
	MissingLost       MissingKind = "lost"        // The process ran on a node that was lost or shut down.
	MissingNoNode     MissingKind = "no_node"     // No node is able to run the process.
	MissingFrozen     MissingKind = "frozen"      // A lost node may still be running the process.
	MissingWaiting    MissingKind = "waiting"     // The process waits for a lease, an address or a dependency.
	MissingBlocked    MissingKind = "blocked"     // An earlier required process of the sequence is not ready.
	MissingQueued     MissingKind = "queued"      // The start waits for its turn, or for something that ends by itself.
	MissingStep       MissingKind = "step"        // A required step has not succeeded on the host of the process.
	// MissingFailedEverywhere means that a process with partition_policy QUORUM has failed on every node that
	// may run it.
	MissingFailedEverywhere MissingKind = "failed_everywhere"
)

// Missing returns the processes that should run and do not, sorted by name.
func (v *View) Missing() []Missing {
	var list []Missing
	v = v.WithVerdicts()
	for _, app := range v.Applications {
		for _, p := range app.Processes {
			if m, isMissing := v.MissingProcess(app, p); isMissing {
				list = append(list, m)
			}
		}
	}
	return list
}

// MissingProcess reports whether one process should run and does not, and returns the details if so.
func (v *View) MissingProcess(app *ApplicationView, p *ProcessView) (Missing, bool) {
	if !p.Desired || p.hasChild() {
		return Missing{}, false
	}
	v = v.WithVerdicts()
	m := Missing{Process: p.Namespec, Verdict: v.Verdict(p)}
	m.Kind, m.Reason = v.explainMissing(p, m.Verdict)
	switch m.Kind {
	case MissingFrozen:
	// The user must be alerted even while the cluster keeps retrying a takeover_check.
	case MissingFailedEverywhere:
		m.Repairing = v.rollingOut.has(p.Namespec) && v.isRepairing(p)
	case MissingNotStarted, MissingStopped:
		m.Repairing = v.isRepairing(p) || v.rollingOut.has(p.Namespec) || app.isChanging() || v.isUpdating(app)
	case MissingBlocked:
		awaitsChange := func() bool { return m.Verdict.Act == plan.Keep && app.isChanging() }
		m.Repairing = v.isRepairing(p) || v.rollingOut.has(p.Namespec) || awaitsChange()
	default:
		m.Repairing = v.isRepairing(p)
	}
	return m, true
}

// LacksRequired reports whether an application runs without the required process p, which is meant to stay down.
// MissingProcess covers the processes that should run.
func (v *View) LacksRequired(app *ApplicationView, p *ProcessView) bool {
	isService := !p.Rules.WaitExit && !p.RunsOnSchedule()
	staysDown := p.DiagnosedState() == process.Stopped && !p.Desired && (isService || p.StoppedByUser)
	return p.Rules.Required && staysDown && app.Major && app.State == ApplicationRunning && !v.isRepairing(p)
}

// isChanging reports whether a process of the application is stopping, or is starting other than by an
// automatic restart. This detects configuration updates, which stop and start the processes of a group in order
// without a cluster job.
func (a *ApplicationView) isChanging() bool {
	if a.State != ApplicationStarting && a.State != ApplicationStopping {
		return false
	}
	return slices.ContainsFunc(a.Processes, func(p *ProcessView) bool {
		return slices.ContainsFunc(p.Infos, func(at ProcessAt) bool {
			info := at.Info
			isMoving := info.State == process.Stopping || (info.State == process.Starting && !info.WaitsForOthers)
			return isMoving && !info.Job && info.Restarts == 0
		})
	})
}

// isUpdating reports whether any node is updating the group of an application.
func (v *View) isUpdating(app *ApplicationView) bool {
	return slices.ContainsFunc(v.Instances, func(n *InstanceView) bool {
		return slices.Contains(n.Modes.Updating, app.Name)
	})
}

// hasChild reports whether a copy of the process runs, or starts without waiting for anything.
func (p *ProcessView) hasChild() bool {
	return slices.ContainsFunc(p.Infos, func(at ProcessAt) bool {
		return at.Info.State.IsRunning() && !at.Info.WaitsForOthers
	})
}

// latest returns the report that determines the state of the process.
func (p *ProcessView) latest() ProcessAt {
	var last ProcessAt
	for _, at := range p.Infos {
		if at.Info.State == p.State && (last.Info == nil || at.Info.isNewerThan(last.Info)) {
			last = at
		}
	}
	if last.Info == nil {
		return p.Infos[0]
	}
	return last
}

// explainMissing returns why a process is down. If the verdict names nothing that is in the way, the last run does.
func (v *View) explainMissing(p *ProcessView, verdict plan.Verdict) (MissingKind, string) {
	at := p.latest()
	info := at.Info
	nick := v.Instance(at.Identifier).Nick
	isAbout := func(f Frozen) bool { return f.Namespec == p.Namespec }
	if i := slices.IndexFunc(v.Self.Modes.Frozen, isAbout); i >= 0 {
		return MissingFrozen, "it is " + v.Self.Modes.Frozen[i].reason()
	}
	if reason := v.explainFailover(p); reason != "" {
		return MissingFailedEverywhere, reason
	}
	switch {
	case info.State.IsRunning():
		return MissingWaiting, "it waits on " + nick + " for " + info.Waiting
	case verdict.Reason == plan.StepLapsed || verdict.Reason == plan.StepFailed:
		return MissingStep, verdict.String()
	case verdict.Reason == plan.Halted && (verdict.Act == plan.Wait || p.Shown == process.Stopped):
		return MissingBlocked, verdict.String()
	case verdict.Act == plan.Wait:
		return MissingQueued, verdict.String()
	case p.LacksNode():
		return MissingNoNode, "no node can take it (" + p.Detail + ")"
	case p.Shown == process.Fatal && p.Reason != "":
		return MissingFailed, "it did not start: " + p.Explanation()
	case info.SpawnErrKind == process.SpawnErrNodeLost:
		return MissingLost, "it ran on " + nick + ", which was lost"
	case info.EndsWithNode:
		return MissingLost, "it ran on " + nick + ", which was shut down"
	case info.State == process.Fatal:
		return MissingFailed, "it is FATAL on " + nick + ": " + info.failureReason()
	case info.State == process.Exited || info.State == process.Unknown:
		return MissingFailed, "it has exited on " + nick + ": " + cmp.Or(info.How, info.failureReason())
	case neverStarted(info):
		return MissingNotStarted, "it has not been started since it was configured, or since its node started"
	case info.Origin == OriginCluster:
		return MissingStopped, "the cluster has stopped it on " + nick + " after a failure, a conflict or a drain"
	case info.Origin == OriginRollout:
		return MissingStopped, "a roll-out has stopped it on " + nick
	}
	return MissingStopped, "it was stopped on " + nick + " and has not been started again"
}

// isRepairing reports whether the cluster or a node is doing something that may bring the process back without
// user action.
func (v *View) isRepairing(p *ProcessView) bool {
	master := v.Master()
	if master == nil || v.isRegrouping(master) {
		return true
	}
	for _, n := range v.Instances {
		info := p.At(n.Identifier)
		switch {
		// Admitting the node leads to DISTRIBUTION, which starts missing processes.
		case n.State == InstanceChecked:
			return true
		case n.State != InstanceRunning:
		case slices.Contains(n.Modes.Jobs, p.Namespec.Group):
			return true
		case info != nil && (info.WillRestart || info.State == process.Stopping || info.waitsBriefly()):
			return true
		case n == v.Self || n == master:
			if slices.Contains(n.Modes.Lost, p.Namespec) || slices.Contains(n.Modes.PendingStarts, p.Namespec) {
				return true
			}
		}
	}
	switch verdict := v.Verdict(p); {
	case verdict.Act == plan.Wait && verdict.Reason == plan.Halted:
		// A deferred process counts as being repaired if the process that it waits for is running or being repaired.
		blocker := v.Process(verdict.Blocker.Name)
		return blocker.hasChild() || (blocker.Desired && v.isRepairing(blocker))
	case verdict.Reason == plan.NoMajority:
		return false
	default:
		return verdict.Act == plan.Wait || verdict.Act == plan.Start
	}
}

// isRegrouping reports whether the local node or the Master is in an election or in the first distribution.
func (v *View) isRegrouping(master *InstanceView) bool {
	isElecting := v.Self.Modes.State == Election || master.Modes.State == Election
	return isElecting || !v.EffectiveState().isOperating() || !effectiveState(&master.Modes, &master.Modes).isOperating()
}

// waitsBriefly reports whether the process waits for something that is expected to arrive soon. An IP address
// does not qualify, because another host may hold it forever.
func (p *ProcessInfo) waitsBriefly() bool {
	return p.WaitsForOthers && p.BlockedBy == "" && p.WaitKind != process.WaitForAddress
}
