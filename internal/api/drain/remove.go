package drain

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/topology"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node/gossip"
	"github.com/supvisors/supvisors/internal/lib/shellword"
)

// describeWaitingApps returns a warning for each app whose data is on a node that is down.
func describeWaitingApps(v *cluster.View, nick string) (warnings []string) {
	for _, app := range v.AppsWithDataMarks() {
		if v.DataPlacement(app).Node == nick && len(v.ProgramsOf(app)) > 0 {
			warnings = append(warnings, fmt.Sprintf("%s still waits for its data on %s, and runs nowhere: "+
				"bring that node back. %s", app, nick, ops.AdviseLastResort(app)))
		}
	}
	return warnings
}

// describeAssignedProcesses returns a warning for each process that should run, and that @ or # has assigned to a node
// that is down. The cluster does not start it when that node is removed, because a replacement may be about to join.
func describeAssignedProcesses(v *cluster.View, identifier string) (warnings []string) {
	v = doctor.WithNeededVerdicts(v)
	for _, app := range v.Applications {
		for _, p := range app.Processes {
			isNumbered := p.Rules.Identifiers.At || p.Rules.Identifiers.Hash
			// If the rule has names, the local node may not know the assignment.
			hasRunThere := len(p.Identifiers) == 0 && p.At(identifier) != nil && p.At(identifier).Start > 0
			wasThere := hasRunThere || slices.Contains(p.Identifiers, identifier)
			if isNumbered && wasThere && p.Desired && len(p.Running) == 0 {
				warnings = append(warnings, fmt.Sprintf("%s has lost its node, and stays down until a node that its rule "+
					"allows joins; %s", p.Namespec, cmp.Or(doctor.AdviseOnSteps(v, app, p), adviseStart(p))))
			}
		}
	}
	return warnings
}

// adviseStart says how a process with @ or # gets one of the remaining nodes.
func adviseStart(p *cluster.ProcessView) string {
	if p.Rules.Identifiers.At {
		return fmt.Sprintf("if an allowed node has no process of its program, run supervisorctl start %s",
			shellword.Quote(p.Namespec.String()))
	}
	return fmt.Sprintf("to start it on a remaining node, run supervisorctl start %s",
		shellword.Quote(p.Namespec.String()))
}

// warnOfLogins returns the warning for the clients of a removed node. A login string has a fixed list of nodes.
func warnOfLogins(nick string) string {
	return "logins that know only " + nick + ", as in CI or a backup job, no longer reach the cluster: " +
		"renew each with supervisorctl token revoke NAME, then token create NAME --login"
}

// removeNodes removes the selected nodes one after the other, and this node last. Once the removal of a remaining node
// would repeat a step, it removes only the nodes that are down, unless mayRepeatSteps is true.
func (d *drainer) removeNodes(ctx context.Context, selection string, mayRepeatSteps bool) (any, error) {
	nodes, err := d.deps.Nodes.SelectNodes(selection)
	if err != nil {
		// The cluster has forgotten a node whose removal was interrupted, or was made by an earlier release.
		removed, isRevoked := d.deps.Membership.FindRemoved(selection)
		if removed.Removed && !isRevoked {
			t := topology.Target{Identifier: removed.Identifier, Name: removed.Nick}
			return []ops.NodeChange{d.revokeAbsentNode(ctx, t, RemovedNode{Nick: removed.Nick})}, nil
		}
		return nil, err
	}
	self := d.deps.Cluster.View().Self.Identifier
	if i := slices.IndexFunc(nodes, func(t topology.Target) bool { return t.Identifier == self }); i >= 0 {
		nodes = slices.Concat(nodes[:i], nodes[i+1:], nodes[i:i+1])
	}
	changes := make([]ops.NodeChange, len(nodes))
	var refusal error
	for i, t := range nodes {
		if refusal == nil && !mayRepeatSteps {
			refusal = d.checkRemovals(ctx, nodes[i:])
		}
		if refusal != nil && !d.isDown(ctx, t) {
			changes[i] = failedChange(t, refusal)
		} else {
			changes[i] = d.removeNode(ctx, t)
		}
	}
	return changes, nil
}

// removeNode removes a node from the cluster. A running node is drained first and then leaves. A node that is
// down is deleted from the member lists of the other nodes. In both cases, its certificate is revoked.
func (d *drainer) removeNode(ctx context.Context, t topology.Target) ops.NodeChange {
	view := d.deps.Cluster.View()
	n := view.Instance(t.Identifier)
	if n == nil {
		return ops.NodeChange{Node: t.Name, State: nodeRemoved, Processes: []ops.ProcessChange{}}
	}
	if n != view.Self && n.State != cluster.InstanceRunning {
		return d.removeAbsentNode(ctx, t, n)
	}
	err := d.deps.Membership.HandOverAuthority(ctx, t.Identifier)
	if err == nil && n == view.Self {
		err = d.deps.Membership.CheckLeave()
	}
	if err != nil {
		return failedChange(t, fmt.Errorf("it is not removed, because %w", err))
	}
	begun, err := d.beginDrain(ctx, t, false)
	if _, isUnanswered := errors.AsType[unansweredError](err); isUnanswered {
		if d.awaitLoss(ctx, t) {
			return d.removeAbsentNode(ctx, t, n)
		}
		err = fmt.Errorf("%w; it does not count as lost, so it is not removed: "+
			"check it with supervisorctl nodes, and repeat the command", err)
	}
	if err != nil {
		return failedChange(t, err)
	}
	change := d.awaitDrain(ctx, t, begun)
	change.Warnings = slices.Concat(change.Warnings, begun.warnings)
	if change.Error == "" && change.State != nodeDrained {
		change.Error = "it is not removed, because these processes still run on it: stop them, or let them run elsewhere; " +
			"it stays drained until you run supervisorctl undrain " + shellword.Quote(n.Nick)
	}
	if change.Error != "" {
		return change
	}
	var warnings []string
	if n == view.Self {
		warnings, err = d.leaveCluster(ctx, n.Nick)
	} else {
		warnings, err = d.askToLeave(ctx, t, n)
	}
	if err != nil {
		change.Error = err.Error()
		return change
	}
	change.State = nodeRemoved
	change.Warnings = append(change.Warnings, warnings...)
	if warning := warnOfLogins(n.Nick); !slices.Contains(warnings, warning) {
		change.Warnings = append(change.Warnings, warning)
	}
	isOnlyEntry := n == view.Self && len(d.deps.Options.Instances) <= 1
	if d.isInSupvisorsList(t) && !isOnlyEntry {
		change.Note = removeFromListHint
	}
	return change
}

// removeAbsentNode deletes a node that is down from the member lists.
func (d *drainer) removeAbsentNode(ctx context.Context, t topology.Target, n *cluster.InstanceView) ops.NodeChange {
	if d.isInSupvisorsList(t) {
		return failedChange(t, errors.New(removeFromListHint))
	}
	view := d.deps.Cluster.View()
	if _, err := d.deps.Cluster.Ask(ctx, cluster.ForgetInstance{Identifier: t.Identifier}); err != nil {
		return failedChange(t, err)
	}
	if err := d.deps.Voters.RetireVoter(ctx, n.Nick); err != nil {
		return failedChange(t, err)
	}
	warnings := append(describeWaitingApps(view, n.Nick), describeAssignedProcesses(view, t.Identifier)...)
	return d.revokeAbsentNode(ctx, t, RemovedNode{Nick: n.Nick, Protocol: n.Modes.Protocol}, warnings...)
}

// revokeAbsentNode is the last step of the removal of a node that has not left by itself. It adds the given warnings to
// its own.
func (d *drainer) revokeAbsentNode(ctx context.Context, t topology.Target, n RemovedNode, more ...string) ops.NodeChange {
	warnings, err := d.deps.Membership.Revoke(context.WithoutCancel(ctx), n)
	if err != nil {
		return failedChange(t, err)
	}
	warnings = slices.Concat(warnings, more, []string{warnOfLogins(n.Nick)})
	return ops.NodeChange{Node: t.Name, State: nodeRemoved, Processes: []ops.ProcessChange{}, Warnings: warnings}
}

// askToLeave makes another node, which is drained, leave the cluster, and revokes its certificate. If that node dies after
// it has announced its removal, it is revoked as an absent node.
func (d *drainer) askToLeave(ctx context.Context, t topology.Target, n *cluster.InstanceView) ([]string, error) {
	response, err := d.changeRemoteNode(ctx, t, "ops.remove_node")
	_, isUnanswered := errors.AsType[unansweredError](err)
	removed, _ := d.deps.Membership.FindRemoved(n.Nick)
	hasDied := isUnanswered && removed.Removed && ctx.Err() == nil
	if err != nil && !hasDied {
		return nil, err
	}
	left := RemovedNode{Nick: n.Nick, Protocol: n.Modes.Protocol, HasLeft: err == nil}
	warnings, err := d.deps.Membership.Revoke(context.WithoutCancel(ctx), left)
	return append(warnings, warningsOfRemoval(n, response)...), err
}

func (d *drainer) isInSupvisorsList(t topology.Target) bool {
	isTarget := func(id cluster.Identity) bool { return id.Identifier == t.Identifier }
	return slices.ContainsFunc(d.deps.Options.Instances, isTarget)
}

// lossTimeout is longer than the cluster takes by default to count a silent node as lost.
const lossTimeout = 15 * time.Second

// awaitLoss reports whether the cluster counts a node as lost within lossTimeout. A node behind a cut link
// is not lost, and neither is a node that restarts.
func (d *drainer) awaitLoss(ctx context.Context, t topology.Target) bool {
	ctx, cancel := context.WithTimeout(ctx, lossTimeout)
	defer cancel()
	views, end := d.deps.Membership.Watch()
	defer end()
	for ctx.Err() == nil {
		select {
		case v := <-views:
			if n := v.Instance(t.Identifier); n != nil && n.DownReason.Kind == cluster.WasLost {
				return true
			}
		case <-ctx.Done():
		}
	}
	return false
}

// leaveCluster takes this node, which is drained, out of its cluster. The warnings say what the node keeps.
func (d *drainer) leaveCluster(ctx context.Context, nick string) (warnings []string, err error) {
	if err := d.deps.Rollouts.HandOverVersions(ctx); err != nil {
		return nil, err
	}
	if err := d.deps.Voters.RetireVoter(ctx, nick); err != nil {
		return nil, err
	}
	if err := d.deps.Membership.Leave(ctx); err != nil {
		return nil, err
	}
	// Leave ends the call of a client that has logged in with one of the cluster's tokens.
	return d.deps.Membership.RevokeSelf(context.WithoutCancel(ctx), gossip.PeerOf(ctx) != ""), nil
}

// removeFromListHint explains how to remove a node that the option supvisors_list still names.
const removeFromListHint = "it is in supvisors_list: remove it from that option on all other nodes, " +
	"then restart their daemons one after the other (drain, reload, undrain)"
