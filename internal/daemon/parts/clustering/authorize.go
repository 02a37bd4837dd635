package clustering

import (
	"context"
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// authorizeOrder decides whether this node executes a peer's command, and records a rejection in the audit log.
func (l *localNode) authorizeOrder(o cluster.Order) error {
	ctx := caller.With(context.Background(), o.Cause.By)
	err := l.checkOrder(ctx, o)
	if err != nil {
		l.deps.Actions.RecordAction(ctx, fmt.Sprintf("%s %s from node %s", o.Action, o.Namespec, o.From),
			rpc.AsFault(err).Text, true)
	}
	return err
}

func (l *localNode) checkOrder(ctx context.Context, o cluster.Order) error {
	gate := l.deps.Gate
	if err := gate.RequireTrustedPeers(); err != nil && !l.isEssential(o) {
		return err
	}
	ctx, err := gate.AdmitContext(ctx)
	if err != nil {
		return err
	}
	// Only the role is checked, because a user's start may include dependencies outside that user's
	// permissions.
	if err := api.Authorize(ctx, l.deps.Supervisor, api.Action{Role: rpc.Act.Role()}); err != nil {
		return err
	}
	if o.Action == cluster.StartProcess && o.ExtraArgs != "" && o.ExtraArgs != l.extraArgs(o.Namespec) {
		return api.AuthorizeExtraArgs(ctx, l.deps.Supervisor, o.Namespec)
	}
	return nil
}

// isEssential reports whether a command is needed to keep a managed process or a replica running once. A node
// executes such commands even if it distrusts its peers. It verifies the reason for a stop against its own
// state.
func (l *localNode) isEssential(o cluster.Order) bool {
	view := l.deps.Cluster.View()
	switch {
	case o.Action.ConcernsReplica():
		return confirmsReplicaOrder(view, l.deps.Cluster.Options.Instances, o)
	case !l.Managed(o.Namespec.Group):
		return false
	case o.Action == cluster.StartProcess:
		return o.Cause.Kind != cluster.ByRequest
	case o.Action != cluster.StopProcess:
		return false
	case view.Self.Availability == cluster.Draining:
		return true
	}
	p := view.Process(o.Namespec)
	runsOnListedPeer := p != nil && !p.IsReplica && slices.ContainsFunc(l.deps.Cluster.Options.Instances,
		func(id cluster.Identity) bool {
			return id.Identifier != view.Self.Identifier && slices.Contains(p.Running, id.Identifier)
		})
	return o.Cause.Kind == cluster.ByConflict && runsOnListedPeer
}

// extraArgs returns the extra arguments that a process has on this node.
func (l *localNode) extraArgs(ns process.Namespec) string {
	p, _ := l.deps.Supervisor.Process(ns) // An unknown process has no extra arguments.
	return p.Info.ExtraArgs
}

// trustedArgs returns the extra arguments for a start that the cluster has ordered. The cluster learns arguments by
// gossip, so a node that distrusts its peers uses only those that it had before, or that its own client has given.
func (l *localNode) trustedArgs(ctx context.Context, ns process.Namespec, ordered string) string {
	kind, _ := caller.Reason(ctx)
	isRequest := kind == ""
	if isRequest || !l.deps.Gate.DistrustsPeers() {
		return ordered
	}
	return l.extraArgs(ns)
}
