package ingress

import (
	"context"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// An ingress that has outlived the previous daemon keeps its routes until this daemon has caught up with the cluster.
// These timeouts limit the wait. They count from the start of the programs.
const (
	// absentNodeWait applies if the cluster has a Master, but some of its members are absent.
	absentNodeWait = 5 * time.Second
	// masterWait applies if the cluster elects no Master.
	masterWait = 30 * time.Second
)

// awaitCompleteView waits until the view has the replicas of this node and of its peers, or until ctx is done.
func awaitCompleteView(ctx context.Context, deps *Deps) {
	select {
	case <-deps.Started:
	case <-ctx.Done():
		return
	}
	ctx, cancel := context.WithTimeout(ctx, masterWait)
	defer cancel()
	watch := deps.Scheduler.Watch(1)
	defer watch.Close()
	hasOwnView := deps.Cluster == nil || deps.PreviousVersion != "" // An upgrade in place passes the view on.
	absentNodes := time.After(absentNodeWait)
	for {
		select {
		case <-watch.C:
		case <-absentNodes:
			absentNodes = nil
		case <-ctx.Done():
			return
		}
		view := deps.Scheduler.View()
		if hasLocalReplicas(view, deps) && (hasOwnView || hasHeardPeers(view, absentNodes != nil)) {
			return
		}
	}
}

// hasLocalReplicas reports whether the view has caught up with the process manager.
func hasLocalReplicas(view *cluster.View, deps *Deps) bool {
	for _, offer := range deps.Supervisor.ReplicatedPrograms() {
		if offer.HasDomain && view.Program(offer.Name()) == nil {
			return false
		}
	}
	for _, p := range deps.Supervisor.Processes() {
		if !p.Spec.HasDomain() || p.Info.State != process.Running {
			continue
		}
		program := view.Program(process.Namespec{Group: p.Spec.Group, Process: p.Spec.Program})
		isSame := func(r cluster.ReplicaView) bool { return r.Nick == view.Self.Nick && r.Info.PID == p.Info.PID }
		if program == nil || !slices.ContainsFunc(runningReplicas(program), isSame) {
			return false
		}
	}
	return true
}

// hasHeardPeers reports whether the view has the reports of all members, or unless needsAll, of those that the Master
// sees.
func hasHeardPeers(view *cluster.View, needsAll bool) bool {
	master := view.Master()
	if master == nil {
		return false
	}
	return !slices.ContainsFunc(view.Instances, func(node *cluster.InstanceView) bool {
		isUp := node.State == cluster.InstanceChecking || master.Modes.Instances[node.Identifier] == cluster.InstanceRunning
		return isMember(view, node) && !isConnected(view, node) && (needsAll || isUp)
	})
}
