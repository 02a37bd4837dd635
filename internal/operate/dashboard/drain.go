package dashboard

import (
	"context"
	"errors"
	"slices"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/pattern"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
	"github.com/supvisors/supvisors/rules"
)

// drainedBy returns the user who drained a node, or "" if the node does not report one.
func drainedBy(n *cluster.InstanceView) string {
	if n.Drain == nil {
		return ""
	}
	return n.Drain.By
}

// forecastDrain predicts which processes move or start when a node is drained or undrained, and which stay on
// the drained node.
func (d *Dashboard) forecastDrain(ctx context.Context, v *cluster.View, r JobRequest) (Forecast, error) {
	n := v.Instance(r.Node)
	if n == nil {
		return Forecast{}, needsClusterNodeError(r)
	}
	f, err := d.predictDrain(ctx, r)
	if err != nil {
		return Forecast{}, err
	}
	if r.Action != "drain" {
		return f, nil
	}
	for _, app := range v.Applications {
		for _, p := range app.Processes {
			if p.IsJob() && p.Rules.Partition == rules.Quorum && v.NodeOfJob(p.Namespec) == n {
				f.Jobs = append(f.Jobs, Place{Process: p.Namespec.String(), Node: r.Node})
			}
		}
		reason := "no other node can take it"
		switch {
		case !app.Rules.Managed:
			reason = "the rules do not manage it"
		case slices.Contains(n.Locks, app.Name):
			reason = "its application holds an update lock"
		case v.Master() == nil:
			reason = "there is no Master"
		}
		for _, p := range runningPlacements(app.Processes, r.Node) {
			if !slices.Contains(f.Stops, p) {
				p.Why = reason
				if program, _ := v.FindReplicas(process.ParseNamespec(p.Process)); program != nil && !app.Rules.Managed {
					p.Why = "it cannot move to another node"
				}
				f.Stays = append(f.Stays, p)
			}
		}
	}
	return f, nil
}

// drain drains a node and waits until its processes have moved. Like the shell's drain, it fails if any of them
// stays or is not running afterwards, and then names only those.
func (d *Dashboard) drain(ctx context.Context, r task) error {
	change, err := d.changeNode(ctx, "ops.drain", pattern.Quote(r.Node), true)
	if change.State == cluster.Serving.String() {
		r.messages[""] = "the drain of " + change.Node + " was cancelled"
		return nil
	}
	if err != nil {
		return err
	}
	listed, failed := change.Processes, change.Failures()
	if len(failed) > 0 {
		listed = failed
	}
	var places []Place
	for _, p := range listed {
		places = append(places, Place{Process: p.Name, Node: p.Node, Why: p.Reason})
	}
	text := change.Node + " is drained"
	if slices.ContainsFunc(places, func(p Place) bool { return p.Node == change.Node }) {
		text = change.Node + " is still draining"
	}
	if len(places) > 0 {
		text += ": " + renderer{}.joinPlacements(places, func(p Place) string {
			switch p.Node {
			case "":
				return p.Process + " is down, " + p.Why
			case change.Node:
				return p.Process + " stays, " + p.Why
			}
			if p.Why != "" {
				return p.Process + " has not moved to " + p.Node + ", " + p.Why
			}
			return p.Process + " runs on " + p.Node
		})
	}
	if len(failed) > 0 {
		return errors.New(text)
	}
	r.messages[""] = text
	return nil
}

func (d *Dashboard) undrain(ctx context.Context, r task) error {
	change, err := d.changeNode(ctx, "ops.undrain", pattern.Quote(r.Node))
	r.messages[""] = change.Node + " can run processes again"
	return err
}

// changeNode calls an RPC method that returns exactly one NodeChange.
func (d *Dashboard) changeNode(ctx context.Context, method string, args ...any) (ops.NodeChange, error) {
	var changes []ops.NodeChange
	err := d.callInto(ctx, &changes, "", method, args...)
	switch {
	case err != nil:
		return ops.NodeChange{}, err
	case len(changes) != 1:
		return ops.NodeChange{}, errors.New("the node has left the cluster")
	case changes[0].Error != "":
		return changes[0], errors.New(changes[0].Error)
	}
	return changes[0], nil
}

// callInto calls an RPC method on a node and decodes the result into the value that into points to.
func (d *Dashboard) callInto(ctx context.Context, into any, node, method string, args ...any) error {
	value, err := d.call(ctx, node, method, args...)
	if err != nil {
		return err
	}
	return rpc.Assign(into, value)
}
