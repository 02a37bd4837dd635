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
		return fmt.Sprintf("if an allowed node has no process of its program, run supervisorctl start %s", p.Namespec)
	}
	return fmt.Sprintf("to start it on a remaining node, run supervisorctl start %s", p.Namespec)
}

// warnOfLogins returns the warning for the clients of a removed node. A login string has a fixed list of nodes.
func warnOfLogins(nick string) string {
	return "logins that know only " + nick + ", as in CI or a backup job, no longer reach the cluster: " +
		"renew each with supervisorctl token revoke NAME, then token create NAME --login"
}

// removeNode removes a node from the cluster. A running node is drained first and then leaves. A node that is
// down is deleted from the member lists of the other nodes.
func (d *drainer) removeNode(ctx context.Context, t topology.Target) ops.NodeChange {
	view := d.deps.Cluster.View()
	n := view.Instance(t.Identifier)
	if n == nil {
		return ops.NodeChange{Node: t.Name, State: nodeRemoved, Processes: []ops.ProcessChange{}}
	}
	wasHolder := slices.Contains(d.deps.AuthorityHolders(), n.Nick)
	if n != view.Self && n.State != cluster.InstanceRunning {
		return d.removeAbsentNode(ctx, t, n.Nick)
	}
	if err := d.deps.Membership.HandOverAuthority(ctx, t.Identifier); err != nil {
		return failedChange(t, fmt.Errorf("it is not removed, because %w", err))
	}
	repeats := d.warnOfRepeatedSteps(ctx, t)
	begun, err := d.beginDrain(ctx, t, false)
	if _, isUnanswered := errors.AsType[unansweredError](err); isUnanswered {
		if d.awaitLoss(ctx, t) {
			return d.removeAbsentNode(ctx, t, n.Nick)
		}
		err = fmt.Errorf("%w; it does not count as lost, so it is not removed: "+
			"check it with supervisorctl nodes, and repeat the command", err)
	}
	if err != nil {
		return failedChange(t, err)
	}
	change := d.awaitDrain(ctx, t, begun)
	change.Warnings = slices.Concat(change.Warnings, begun.warnings, repeats)
	if change.Error == "" && change.State != nodeDrained {
		change.Error = "it is not removed, because these processes still run on it: stop them, or let them run elsewhere; " +
			"it stays drained until you run supervisorctl undrain " + n.Nick
	}
	if change.Error != "" {
		return change
	}
	if n == view.Self {
		if err := d.deps.Rollouts.HandOverVersions(ctx); err != nil {
			change.Error = err.Error()
			return change
		}
	}
	var remote ops.NodeChange
	if n == view.Self {
		err = d.leaveCluster(ctx, n.Nick)
	} else {
		remote, err = d.changeRemoteNode(ctx, t, "ops.remove_node")
		change.Warnings = append(change.Warnings, remote.Warnings...)
	}
	if err != nil {
		change.Error = err.Error()
		return change
	}
	change.State = nodeRemoved
	if len(remote.Warnings) == 0 {
		change.Warnings = append(change.Warnings, d.deps.Membership.RemovalWarnings(n.Nick, wasHolder)...)
	}
	if warning := warnOfLogins(n.Nick); !slices.Contains(remote.Warnings, warning) {
		change.Warnings = append(change.Warnings, warning)
	}
	isOnlyEntry := n == view.Self && len(d.deps.Options.Instances) <= 1
	if d.isInSupvisorsList(t) && !isOnlyEntry {
		change.Note = removeFromListHint
	}
	return change
}

// removeAbsentNode deletes a node that is down from the member lists.
func (d *drainer) removeAbsentNode(ctx context.Context, t topology.Target, nick string) ops.NodeChange {
	if d.isInSupvisorsList(t) {
		return failedChange(t, errors.New(removeFromListHint))
	}
	view := d.deps.Cluster.View()
	wasHolder := slices.Contains(d.deps.AuthorityHolders(), nick)
	if _, err := d.deps.Cluster.Ask(ctx, cluster.ForgetInstance{Identifier: t.Identifier}); err != nil {
		return failedChange(t, err)
	}
	if err := d.deps.Voters.RetireVoter(ctx, nick); err != nil {
		return failedChange(t, err)
	}
	warnings := append(d.deps.Membership.RemovalWarnings(nick, wasHolder), describeWaitingApps(view, nick)...)
	warnings = append(warnings, describeAssignedProcesses(view, t.Identifier)...)
	warnings = append(warnings, warnOfLogins(nick))
	return ops.NodeChange{Node: t.Name, State: nodeRemoved, Processes: []ops.ProcessChange{}, Warnings: warnings}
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

// leaveCluster takes this node, which is drained, out of its cluster.
func (d *drainer) leaveCluster(ctx context.Context, nick string) error {
	if err := d.deps.Voters.RetireVoter(ctx, nick); err != nil {
		return err
	}
	if err := d.deps.Membership.Leave(ctx); err != nil {
		return err
	}
	d.deps.Membership.ReleaseAuthority(ctx)
	return nil
}

// removeFromListHint explains how to remove a node that the option supvisors_list still names.
const removeFromListHint = "it is in supvisors_list: remove it from that option on all other nodes, " +
	"then restart their daemons one after the other (drain, reload, undrain)"
