package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// LocalFailovers returns the active processes of the local node that another node would start if the local node were
// lost now. Such a process must end with its daemon. Any other process may serve on, because nothing replaces it.
func (v *View) LocalFailovers() (names []process.Namespec) {
	movable := map[process.Namespec]bool{} // The keys are replicated programs.
	for _, program := range v.Programs {
		movable[program.Name] = v.canMoveReplicas(program)
	}
	for _, app := range v.Applications {
		strategy := v.strategyAfterLocalLoss(app)
		for _, p := range app.upHere {
			failsOver := false
			switch {
			case p.IsReplica:
				failsOver = movable[process.Namespec{Group: app.Name, Process: p.At(v.Self.Identifier).Program}]
			case p.Rules.Partition == rules.Quorum: // Without the daemon, the end of the lease would kill it.
				failsOver = v.hasPeerFor(app, p)
			case strategy == rules.RunningFailureStopApplication:
			case v.awaitsStep(p):
				failsOver = v.hasPeerFor(app, p)
			case hasFailover(p.Rules), strategy == rules.RunningFailureRestartApplication && p.Rules.StartSequence > 0:
				failsOver = v.hasPeerFor(app, p)
			}
			if failsOver {
				names = append(names, p.Namespec)
			}
		}
	}
	return names
}

// awaitsStep reports whether a process is a step that runs once at a time, and a sequence waits for it. The sequence
// would run that step again on another node, whatever the step's running failure strategy is.
func (v *View) awaitsStep(p *ProcessView) bool {
	return p.IsStep() && p.Rules.Scope != rules.HostScope &&
		slices.ContainsFunc(v.Instances, func(n *InstanceView) bool { return n.isAboutToStart(p) })
}

// isUpOrRestarting reports whether a process has a child, or will soon have one without a request. The receiver may be nil.
func (p *ProcessInfo) isUpOrRestarting() bool {
	return p != nil && (!p.State.IsStopped() || p.WillRestart)
}

// isReadyPeer reports whether n is another node that is up and stays up.
func (v *View) isReadyPeer(n *InstanceView) bool {
	isUp := n.State == InstanceRunning || n.State == InstanceChecked
	return isUp && n.Shutdown == nil && n.Identifier != v.Self.Identifier
}

// canMoveReplicas reports whether another node would take a replica of the program.
func (v *View) canMoveReplicas(p *ProgramView) bool {
	if p.Options.IsOnAllNodes || p.IsManualTask {
		return false
	}
	hasRoom := func(n *InstanceView) bool {
		if p.Options.MaxPerNode == 0 {
			return true
		}
		held := matching(p.Replicas, func(r ReplicaView) bool { return r.Identifier == n.Identifier })
		return len(held) < p.Options.MaxPerNode
	}
	return slices.ContainsFunc(v.Instances, func(n *InstanceView) bool {
		return v.isReadyPeer(n) && slices.Contains(p.eligibleNodes, n.Identifier) && p.Data.Admits(n.Nick) &&
			n.AvailabilityFor(p.Data) == Serving && hasRoom(n)
	})
}

// strategyAfterLocalLoss returns what the loss of the local node would do to an application as a whole: STOP_APPLICATION,
// RESTART_APPLICATION or CONTINUE. A restart also starts the processes that have no failover of their own. See
// failureHandler.add.
func (v *View) strategyAfterLocalLoss(app *ApplicationView) rules.RunningFailureStrategy {
	strategy := rules.RunningFailureContinue
	if !app.Rules.Managed || len(app.upHere) == 0 {
		return strategy
	}
	// The loss of the Master causes an election, after which the sequence starts what is missing. See needsDistribution.
	if v.Master() == v.Self && app.Rules.StartSequence > 0 {
		strategy = rules.RunningFailureRestartApplication
	}
	isRemote := func(identifier string) bool { return identifier != v.Self.Identifier }
	runsElsewhere := slices.ContainsFunc(app.Processes, func(p *ProcessView) bool {
		return slices.ContainsFunc(p.Running, isRemote)
	})
	for _, p := range app.upHere {
		if p.IsReplica || p.Rules.Partition == rules.Freeze {
			continue
		}
		switch own := p.Rules.RunningFailure; {
		case own == rules.RunningFailureStopApplication:
			return own
		case own == rules.RunningFailureRestartApplication, own == rules.RunningFailureRestart,
			own == rules.RunningFailureRestartProcess && p.Rules.StartSequence > 0 && !runsElsewhere:
			strategy = rules.RunningFailureRestartApplication
		}
	}
	return strategy
}

// hasPeerFor reports whether the rules of a process allow another node to start it now.
func (v *View) hasPeerFor(app *ApplicationView, p *ProcessView) bool {
	if p.Rules.Partition == rules.Freeze {
		return false
	}
	identifiers := p.Identifiers
	if app.Rules.Distribution != rules.AllInstances {
		identifiers = app.Identifiers
	}
	return slices.ContainsFunc(v.Instances, func(n *InstanceView) bool {
		info := p.At(n.Identifier)
		return v.isReadyPeer(n) && n.Availability == Serving && info != nil && !info.Disabled &&
			v.namesNode(identifiers, n)
	})
}
