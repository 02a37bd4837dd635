package drain

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/api/listing"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/internal/api/topology"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/cluster/node/certs"
	"github.com/supvisors/supvisors/internal/cluster/node/gossip"
	"github.com/supvisors/supvisors/internal/lib/pattern"
	"github.com/supvisors/supvisors/internal/lib/shellword"
	"github.com/supvisors/supvisors/internal/lib/transit"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// These are the values of NodeChange.State.
const (
	nodeDraining = "DRAINING"
	nodeDrained  = "DRAINED"
	nodeServing  = "SERVING"
	nodeRemoved  = "REMOVED"
)

// drainer implements the methods of this package.
type drainer struct {
	deps Deps
}

// Methods returns the RPC methods ops.drain, ops.undrain and ops.remove_node.
func Methods(deps Deps) []rpc.Method {
	d := &drainer{deps: deps}
	nodes := rpc.Param{Name: "nodes", Kind: rpc.String, Doc: "nicks or patterns of nodes, separated by commas"}
	force := param.ForceSpare
	force.Optional = true
	force.Default = false
	repeatSteps := rpc.Param{
		Name:     "repeat_steps",
		Kind:     rpc.Boolean,
		Optional: true,
		Default:  false,
		Doc:      "continue even if the moves repeat a finished step that has no step_scope",
	}
	result := rpc.Result{
		Kind: rpc.Array,
		Doc:  "for each node, its state and the locations of its processes, or an error",
		Type: []ops.NodeChange(nil),
	}
	return []rpc.Method{
		{
			Name: "ops.drain",
			Doc: "Move managed processes off the given nodes, and start none there until ops.undrain. " +
				"A process stays if no other node can run it.",
			Access: rpc.Admin,
			Params: []rpc.Param{nodes, param.Wait, force, repeatSteps},
			Result: result,
			Fn: func(ctx context.Context, a rpc.Args) (any, error) {
				// When the Master drains this node, it calls this method here without waiting. This node must handle
				// that call itself, and must not delegate it back to the Master.
				if a.Bool(1) && d.deps.Nodes.HasHiddenNodes(ctx) || d.deps.Nodes.SelectsHiddenNode(a.String(0)) {
					return topology.Delegate[[]ops.NodeChange](ctx, d.deps.Nodes, "ops.drain", d.argsForMaster(a)...)
				}
				return d.drain(ctx, a.String(0), a.Bool(1), a.Bool(2), a.Bool(3))
			},
		},
		{
			Name:   "ops.undrain",
			Doc:    "Let drained nodes run managed processes again.",
			Access: rpc.Admin,
			Params: []rpc.Param{nodes},
			Result: result,
			Fn: func(ctx context.Context, a rpc.Args) (any, error) {
				if d.deps.Nodes.SelectsHiddenNode(a.String(0)) {
					return topology.Delegate[[]ops.NodeChange](ctx, d.deps.Nodes, "ops.undrain", a...)
				}
				return d.undrainNodes(ctx, a.String(0))
			},
		},
		{
			Name: "ops.remove_node",
			Doc: "Remove nodes from the cluster permanently, after their managed processes have moved, and revoke their " +
				"certificates. A lost node is removed from the member list of every node.",
			Access: rpc.Admin,
			Params: []rpc.Param{nodes, repeatSteps},
			Result: result,
			Fn: func(ctx context.Context, a rpc.Args) (any, error) {
				if d.deps.Nodes.SelectsHiddenNode(a.String(0)) {
					return topology.Delegate[[]ops.NodeChange](ctx, d.deps.Nodes, "ops.remove_node", d.argsForMaster(a)...)
				}
				return d.removeNodes(ctx, a.String(0), a.Bool(1))
			},
		},
	}
}

// undrainNodes undrains each selected node in turn and collects the outcomes.
func (d *drainer) undrainNodes(ctx context.Context, selection string) (any, error) {
	nodes, err := d.deps.Nodes.SelectNodes(selection)
	if err != nil {
		if removed, _ := d.deps.Membership.FindRemoved(selection); removed.IsFinal {
			return []ops.NodeChange{failedChange(topology.Target{Name: removed.Nick}, certs.ErrRemoved)}, nil
		}
		return nil, err
	}
	changes := []ops.NodeChange{}
	for _, t := range nodes {
		changes = append(changes, d.failIfUnsaved(ctx, t, d.undrain(ctx, t)))
	}
	return changes, nil
}

// drain marks all selected nodes as draining before it waits for any of them, so that no process moves to a
// node that is about to be drained.
func (d *drainer) drain(ctx context.Context, selection string, wait, isForced, mayRepeatSteps bool) (any, error) {
	nodes, err := d.deps.Nodes.SelectNodes(selection)
	if err != nil {
		return nil, err
	}
	changes := make([]ops.NodeChange, len(nodes))
	if !mayRepeatSteps && !d.isStepOfPeer(ctx, selection, wait) {
		if refusal := d.checkRepeats(ctx, "drain", nodes...); refusal != nil {
			for i, t := range nodes {
				changes[i] = failedChange(t, refusal)
			}
			return changes, nil
		}
	}
	begun := make([]begunDrain, len(nodes))
	for i, t := range nodes {
		begun[i], err = d.beginDrain(ctx, t, isForced)
		if err != nil {
			changes[i] = failedChange(t, err)
		}
	}
	for i, t := range nodes {
		if changes[i].Error != "" {
			continue
		}
		if wait {
			changes[i] = d.awaitDrain(ctx, t, begun[i])
		} else {
			changes[i] = d.predictDrain(ctx, t, begun[i])
		}
		changes[i].Warnings = slices.Concat(changes[i].Warnings, begun[i].warnings)
	}
	if !d.isStepOfPeer(ctx, selection, wait) {
		d.warnOfReboot(changes)
		for i, t := range nodes {
			changes[i] = d.failIfUnsaved(ctx, t, changes[i])
		}
	}
	return changes, ctx.Err()
}

// failIfUnsaved adds an error to a successful change if the node could not write its drain, or the end of it, to disk.
func (d *drainer) failIfUnsaved(ctx context.Context, t topology.Target, change ops.NodeChange) ops.NodeChange {
	if change.Error != "" {
		return change
	}
	ctx, cancel := transit.WithTimeout(ctx, ops.SurveyTimeout)
	defer cancel()
	for _, answer := range d.deps.Nodes.CallNodes(ctx, []topology.Target{t}, ops.UnsavedMethod) {
		var unsaved ops.Unsaved
		err := rpc.Assign(&unsaved, answer.Value)
		if err == nil && slices.Contains(unsaved.Changes, ops.Change{Kind: ops.ChangeOfDrain}) {
			change.Error = ops.DescribeUnsaved(unsaved.Node)
		}
	}
	return change
}

// isStepOfPeer reports whether a call of ops.drain comes from beginDrain on another node. Only the calling node knows
// which other nodes the user is draining, and whether the user is removing them.
func (d *drainer) isStepOfPeer(ctx context.Context, selection string, wait bool) bool {
	return gossip.PeerOf(ctx) != "" && !wait && selection == pattern.Quote(d.deps.Cluster.View().Self.Identifier)
}

// warnOfReboot adds a warning to the last drained node if a reboot of the drained nodes would end the majority.
func (d *drainer) warnOfReboot(changes []ops.NodeChange) {
	var nicks []string
	var last *ops.NodeChange
	for i, change := range changes {
		if change.State != "" {
			nicks = append(nicks, change.Node)
			last = &changes[i]
		}
	}
	if last == nil {
		return
	}
	if warning := d.deps.Voters.RebootWarning(nicks); warning != "" {
		last.Warnings = append(last.Warnings, warning)
	}
}

func failedChange(t topology.Target, err error) ops.NodeChange {
	text := err.Error()
	if fault, ok := errors.AsType[*rpc.Fault](err); ok {
		text = fault.Detail()
	}
	return ops.NodeChange{Node: t.Name, Processes: []ops.ProcessChange{}, Error: text}
}

// beginDrain starts to drain a node. If the node is already marked as drained, the failed moves are retried.
func (d *drainer) beginDrain(ctx context.Context, t topology.Target, isForced bool) (begun begunDrain, err error) {
	if n := d.deps.Cluster.View().Instance(t.Identifier); n != nil {
		begun.previous = n.Drain
	}
	if t.Identifier == d.deps.Cluster.View().Self.Identifier {
		begun.warnings, err = d.checkDrainKeepsData(ctx, isForced)
		if err == nil {
			begun.names, begun.attempt, err = d.deps.Membership.Drain(ctx, isForced)
		}
		return begun, err
	}
	change, err := d.changeRemoteNode(ctx, t, "ops.drain", false, isForced)
	for _, p := range change.Processes {
		begun.names = append(begun.names, p.Name)
	}
	begun.warnings, begun.attempt = change.Warnings, change.Attempt
	return begun, err
}

// forcedSurveyTimeout limits the search for the warnings of a forced drain, whose reason may be a disk that hangs.
const forcedSurveyTimeout = 3 * time.Second

// checkDrainKeepsData returns an error if a drain of this node would move an app away from a guarded file. For other
// written files, and in a forced drain, it returns warnings.
func (d *drainer) checkDrainKeepsData(ctx context.Context, isForced bool) (warnings []string, err error) {
	if isForced {
		var cancel context.CancelFunc
		ctx, cancel = transit.WithTimeout(ctx, forcedSurveyTimeout)
		defer cancel()
	}
	v := d.deps.Cluster.View()
	var reasons []string
	for _, app := range listDepartingApps(v) {
		left, err := d.deps.AppData.CheckDeparture(ctx, app, v.Self.Nick, isForced)
		warnings = append(warnings, left...)
		if err != nil {
			reasons = append(reasons, err.Error())
		}
	}
	if isForced || len(reasons) == 0 {
		return append(reasons, warnings...), nil
	}
	return nil, fmt.Errorf("the node was not drained, because %s; supervisorctl drain %s --force leaves the data behind",
		strings.Join(reasons, "; "), shellword.Quote(v.Self.Nick))
}

// listDepartingApps returns the apps that would run on other nodes after a drain of this one: those with a replica that
// moves, and those that are down or stopped, and may have run here last.
func listDepartingApps(v *cluster.View) []string {
	movable := node.MovableReplicas(v, v.Self.Identifier)
	return slices.DeleteFunc(listing.ReplicatedApplications(v), func(app string) bool {
		canMove, runs := false, false
		for _, p := range v.ProgramsOf(app) {
			canMove = canMove || p.Definition.Version > 0 && len(p.Offers) > 1 && !p.Options.IsJob && !p.Options.IsOnAllNodes
			runs = runs || p.Running > 0 && !p.Options.IsJob
		}
		moves := slices.ContainsFunc(movable, func(name process.Namespec) bool { return name.Group == app })
		return !canMove || runs && !moves
	})
}

// An unansweredError means that a node has neither carried out a call nor refused it, as far as the caller knows.
type unansweredError struct{ error }

// changeRemoteNode calls a method such as ops.drain on another node, with that node as the method's target.
func (d *drainer) changeRemoteNode(ctx context.Context, t topology.Target, method string, args ...any) (ops.NodeChange, error) {
	if n := d.deps.Cluster.View().Instance(t.Identifier); n == nil || n.State != cluster.InstanceRunning {
		return ops.NodeChange{}, unansweredError{error: errors.New("it does not respond: start supervisord there, " +
			"or call this command on the node itself if it has left the cluster")}
	}
	value, err := d.deps.Cluster.Call(ctx, t.Identifier, method, append([]any{pattern.Quote(t.Identifier)}, args...)...)
	if _, isFault := errors.AsType[*rpc.Fault](err); err != nil && !isFault {
		err = unansweredError{error: err}
	}
	var changes []ops.NodeChange
	if err == nil {
		err = rpc.Assign(&changes, value)
	}
	switch {
	case err != nil:
		return ops.NodeChange{}, err
	case len(changes) != 1:
		return ops.NodeChange{}, fmt.Errorf("%d answers", len(changes))
	case changes[0].Error != "":
		return ops.NodeChange{}, errors.New(changes[0].Error)
	}
	return changes[0], nil
}

// predictDrain returns where the processes of the node are expected to run, without waiting for their moves.
func (d *drainer) predictDrain(ctx context.Context, t topology.Target, begun begunDrain) ops.NodeChange {
	if begun.previous != nil && len(begun.previous.FailedSpares) > 0 {
		d.awaitAttempt(ctx, t, begun)
	}
	processes := d.locateMoved(ctx, t, begun.names)
	for i, p := range processes {
		if to := d.predictBegunMove(ctx, t, p); to != "" {
			processes[i].Node, processes[i].Reason = to, ""
		}
	}
	processes = append(processes, d.locateReplicas(ctx, t, begun.names, false)...)
	return ops.NodeChange{Node: t.Name, State: nodeDraining, Processes: processes, Attempt: begun.attempt}
}

// predictBegunMove returns the nick of the node that is expected to start a process which the drain has already
// stopped. It returns "" if the process runs, has failed, or cannot start anywhere.
func (d *drainer) predictBegunMove(ctx context.Context, t topology.Target, located ops.ProcessChange) string {
	view := d.deps.Cluster.View()
	p := view.Process(process.ParseNamespec(located.Name))
	if p == nil || located.Node != "" {
		return ""
	}
	hasFailed := p.Shown == process.Exited || p.Shown == process.Fatal || p.Reason != ""
	if hasFailed || view.Verdict(p).Blocker != nil {
		return ""
	}
	to, _ := d.predictMove(ctx, view, t, p)
	if n := view.Instance(to); n != nil {
		return n.Nick
	}
	return ""
}

const (
	// notMovedReason is the reason for a process that could leave a drained node, but is still there.
	notMovedReason = "the Master has not moved it yet"
	// undrainedReason is the error of a drain that was cancelled.
	undrainedReason = "a user has undrained it meanwhile"
)

func isUndrained(n *cluster.InstanceView) bool {
	return n.State == cluster.InstanceRunning && n.Drain == nil && n.Availability < cluster.Draining
}

// awaitDrain waits until all processes that can move have left the node, and returns the outcome.
func (d *drainer) awaitDrain(ctx context.Context, t topology.Target, begun begunDrain) ops.NodeChange {
	d.awaitAttempt(ctx, t, begun)
	views, end := d.deps.Membership.Watch()
	defer end()
	change := ops.NodeChange{Node: t.Name, State: nodeDrained}
	if err := node.WaitDrain(ctx, views, t.Identifier); err != nil {
		change.State, change.Error = nodeDraining, err.Error()
	}
	if n := d.deps.Cluster.View().Instance(t.Identifier); n != nil && isUndrained(n) {
		return ops.NodeChange{Node: t.Name, State: nodeServing, Processes: []ops.ProcessChange{}, Error: undrainedReason}
	}
	change.Processes = d.locateMoved(ctx, t, begun.names)
	for i, p := range change.Processes {
		if now := d.deps.Cluster.View().Process(process.ParseNamespec(p.Name)); now != nil && p.Reason == "" &&
			slices.Contains(now.Running, t.Identifier) {
			change.Processes[i].Node = t.Name
			change.Processes[i].Reason = notMovedReason
		}
	}
	replicas := d.locateReplicas(ctx, t, begun.names, true)
	change.Processes = append(change.Processes, replicas...)
	change.Warnings = append(change.Warnings, d.deps.WarnAboutPages(ctx, replicas)...)
	if change.State == nodeDrained && slices.ContainsFunc(change.Processes,
		func(p ops.ProcessChange) bool { return p.Node == t.Name }) {
		change.State = nodeDraining
	}
	return change
}

// locateMoved reports where each named process of the drained node t is running or is expected to run. It omits
// replicas.
func (d *drainer) locateMoved(ctx context.Context, t topology.Target, names []string) []ops.ProcessChange {
	view, list := d.deps.Cluster.View(), []ops.ProcessChange{}
	nick := func(identifier string) string {
		if n := view.Instance(identifier); n != nil {
			return n.Nick
		}
		return identifier
	}
	for _, name := range names {
		p := view.Process(process.ParseNamespec(name))
		if p == nil || p.IsReplica {
			continue
		}
		change := ops.ProcessChange{Name: name}
		there := slices.DeleteFunc(slices.Clone(p.Running), func(id string) bool { return id == t.Identifier })
		switch {
		case len(there) > 0:
			change.Node = nick(there[0])
		case p.IsManualTask && len(p.Running) > 0:
			change.Node, change.Reason = t.Name, unfinishedRunReason
		case p.IsManualTask:
			continue // Its run has ended, so nothing has to move.
		case len(p.Running) > 0:
			change.Node, change.Reason = d.predictMove(ctx, view, t, p)
			if change.Node == "" {
				change.Node = t.Name
			} else {
				change.Node = nick(change.Node)
			}
		case p.Rules.WaitExit && p.HasFinished():
			continue // The step has succeeded, so it need not run anywhere.
		case p.StoppedByUser:
			continue // A user has stopped it since the drain began.
		default:
			change.Reason = "it is " + p.Shown.String()
			if p.Reason != "" {
				change.Reason += ": " + p.Explanation()
			} else if blocker := view.Verdict(p).Blocker; blocker != nil {
				change.Reason += ", because it needs " + blocker.Name.String()
			}
		}
		list = append(list, change)
	}
	return list
}

// predictMove returns the node to which the rules would move a process. If the process cannot move, it returns
// the reason instead.
func (d *drainer) predictMove(
	ctx context.Context, view *cluster.View, t topology.Target, p *cluster.ProcessView,
) (to, reason string) {
	name := p.Namespec.String()
	app := view.Application(p.Namespec.Group)
	if n := view.Instance(t.Identifier); n != nil && slices.Contains(n.Locks, app.Name) {
		return "", "its application holds an update lock"
	}
	value, err := d.deps.Cluster.Ask(ctx, cluster.WhatIf{
		Processes: []string{name},
		Strategy:  app.Rules.StartingStrategy,
		Down:      []string{t.Identifier},
	})
	if err != nil {
		return "", err.Error()
	}
	var rejections []string
	for _, item := range value.([]cluster.PredictedStart) {
		if item.Namespec != p.Namespec {
			continue
		}
		if item.Node != "" {
			return item.Node, ""
		}
		for _, choice := range item.Choices {
			if n := view.Instance(choice.Node); n != nil && choice.Node != t.Identifier && choice.Reason != "" {
				rejections = append(rejections, n.Nick+": "+choice.Reason)
			}
		}
	}
	return "", strings.TrimSuffix("no other node can take it; "+strings.Join(rejections, "; "), "; ")
}

func (d *drainer) undrain(ctx context.Context, t topology.Target) ops.NodeChange {
	var err error
	if t.Identifier == d.deps.Cluster.View().Self.Identifier {
		err = d.deps.Membership.Undrain(ctx)
	} else {
		_, err = d.changeRemoteNode(ctx, t, "ops.undrain")
	}
	if err != nil {
		return failedChange(t, err)
	}
	return ops.NodeChange{Node: t.Name, State: nodeServing, Processes: []ops.ProcessChange{}}
}
