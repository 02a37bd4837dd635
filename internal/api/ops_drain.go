package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/node"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/pattern"
	"github.com/supvisors/supvisors/rpc"
)

// Place changes the place that this node has in its cluster, for longer than the daemon runs.
type Place interface {
	// Drain has the cluster move away what it manages here, until Undrain. It returns the processes that were up when that began.
	Drain(ctx context.Context) (processes []string, err error)
	// Undrain has the node serve again. It joins a cluster again that it has left.
	Undrain(ctx context.Context) error
	// Leave takes the node out of its cluster for good.
	Leave(ctx context.Context) error
	// Watch brings the Views of the cluster until end is called.
	Watch() (views <-chan *cluster.View, end func())
}

// NodeChange is what has come of one node, in the answers of ops.drain, ops.undrain and ops.remove_node.
type NodeChange struct {
	Node      string          `xmlrpc:"node"`
	State     string          `xmlrpc:"state"` // DRAINING, DRAINED, SERVING, REMOVED, or "" for an error
	Processes []ProcessChange `xmlrpc:"processes"`
	Error     string          `xmlrpc:"error"`
	Note      string          `xmlrpc:"note"` // what is left to its users
}

// ProcessChange is where a process of a drained node is, or will be.
type ProcessChange struct {
	Name   string `xmlrpc:"name"`
	Node   string `xmlrpc:"node"`   // "" for nowhere
	Reason string `xmlrpc:"reason"` // why it stays, or does not run; "" when it has moved or will
}

// The states of a NodeChange.
const (
	nodeDraining = "DRAINING"
	nodeDrained  = "DRAINED"
	nodeServing  = "SERVING"
	nodeRemoved  = "REMOVED"
)

func (o *operations) drainMethods() []rpc.Method {
	nodes := rpc.Param{Name: "nodes", Kind: rpc.String, Doc: "nicks of nodes or patterns, with commas between them"}
	result := rpc.Result{
		Kind: rpc.Array,
		Doc:  "for each node its state, its processes with the nodes that they are on, or why nothing was done",
		Type: []NodeChange(nil),
	}
	return []rpc.Method{
		{
			Name:   "ops.drain",
			Doc:    "Move the managed processes of nodes to others, and start nothing there until ops.undrain. What no other node can take stays.",
			Access: rpc.Admin,
			Params: []rpc.Param{nodes, waitParam},
			Result: result,
			Fn:     func(ctx context.Context, a rpc.Args) (any, error) { return o.drain(ctx, a.String(0), a.Bool(1)) },
		},
		{
			Name:   "ops.undrain",
			Doc:    "Have drained nodes take processes again.",
			Access: rpc.Admin,
			Params: []rpc.Param{nodes},
			Result: result,
			Fn: func(ctx context.Context, a rpc.Args) (any, error) {
				return o.eachNode(a.String(0), func(t target) NodeChange { return o.undrain(ctx, t) })
			},
		},
		{
			Name:   "ops.remove_node",
			Doc:    "Take nodes out of the cluster for good, when their managed processes have moved. Lost ones are forgotten by all.",
			Access: rpc.Admin,
			Params: []rpc.Param{nodes},
			Result: result,
			Fn: func(ctx context.Context, a rpc.Args) (any, error) {
				return o.eachNode(a.String(0), func(t target) NodeChange { return o.remove(ctx, t) })
			},
		},
	}
}

// nodesNamed returns the nodes that words choose, separated by commas. One that stands for none is BAD_NAME, and nothing is done.
func (o *operations) nodesNamed(words string) (list []target, err error) {
	if o.cluster == nil {
		return nil, rpc.NewFault(rpc.Failed, "this node is in no cluster")
	}
	view := o.cluster.View()
	var nicks []string
	var chosen pattern.List
	for _, n := range view.Instances {
		nicks = append(nicks, n.Nick)
	}
	for word := range strings.SplitSeq(words, ",") {
		word = strings.TrimSpace(word)
		name, out := strings.CutPrefix(word, "!")
		found := view.Resolve(name)
		switch {
		case len(found) > 0:
		case name == "all":
			found = view.Instances
		case pattern.Is(name):
			found = slices.DeleteFunc(slices.Clone(view.Instances), func(n *cluster.InstanceView) bool {
				return !pattern.List{name}.Has(n.Nick, n.Identifier)
			})
		}
		if len(found) == 0 {
			hint := "the nodes are " + strings.Join(nicks, ", ")
			if near := pattern.Nearest(name, nicks); near != "" {
				hint = "did you mean " + near + "?"
			}
			return nil, rpc.NewUnknownNodeFault(word + "; " + hint)
		}
		for _, n := range found {
			form := pattern.Quote(n.Identifier)
			if out {
				form = "!" + form
			}
			chosen = append(chosen, form)
		}
	}
	for _, n := range view.Instances {
		if chosen.Has(n.Identifier) {
			list = append(list, target{identifier: n.Identifier, name: cmp.Or(n.Nick, n.Identifier)})
		}
	}
	return list, nil
}

// eachNode does something with one node after the other.
func (o *operations) eachNode(words string, do func(target) NodeChange) (any, error) {
	nodes, err := o.nodesNamed(words)
	if err != nil {
		return nil, err
	}
	changes := []NodeChange{}
	for _, t := range nodes {
		changes = append(changes, do(t))
	}
	return changes, nil
}

// drain tells all nodes first, so that nothing moves to one that is drained next.
func (o *operations) drain(ctx context.Context, words string, wait bool) (any, error) {
	nodes, err := o.nodesNamed(words)
	if err != nil {
		return nil, err
	}
	changes := make([]NodeChange, len(nodes))
	names := make([][]string, len(nodes))
	for i, t := range nodes {
		names[i], err = o.beginDrain(ctx, t)
		if err != nil {
			changes[i] = unchanged(t, err)
		}
	}
	for i, t := range nodes {
		if changes[i].Error != "" {
			continue
		}
		if wait {
			changes[i] = o.awaitDrain(ctx, t, names[i])
		} else {
			changes[i] = NodeChange{Node: t.name, State: nodeDraining, Processes: o.places(ctx, t, names[i])}
		}
	}
	return changes, ctx.Err()
}

func unchanged(t target, err error) NodeChange {
	text := err.Error()
	if fault, ok := errors.AsType[*rpc.Fault](err); ok {
		text = strings.TrimPrefix(fault.Text, rpc.FaultName(fault.Code)+": ")
	}
	return NodeChange{Node: t.name, Processes: []ProcessChange{}, Error: text}
}

// beginDrain has a node be drained and returns the processes that are to move.
func (o *operations) beginDrain(ctx context.Context, t target) (names []string, err error) {
	if t.identifier == o.cluster.View().Self.Identifier {
		return o.place.Drain(ctx)
	}
	change, err := o.changeOn(ctx, t, "ops.drain", false)
	for _, p := range change.Processes {
		names = append(names, p.Name)
	}
	return names, err
}

// changeOn has another node do to itself what a row does.
func (o *operations) changeOn(ctx context.Context, t target, method string, args ...any) (NodeChange, error) {
	if n := o.cluster.View().Instance(t.identifier); n == nil || n.State != cluster.InstanceRunning {
		return NodeChange{},
			errors.New("it does not answer: start supervisord there, or call this command on the node itself if it has left the cluster")
	}
	value, err := o.cluster.Call(ctx, t.identifier, method, append([]any{pattern.Quote(t.identifier)}, args...)...)
	if fault, ok := errors.AsType[*rpc.Fault](err); ok && fault.Code == rpc.UnknownMethod {
		err = errors.New("its release does not know that; upgrade it first")
	}
	var changes []NodeChange
	if err == nil {
		err = rpc.Assign(&changes, value)
	}
	switch {
	case err != nil:
		return NodeChange{}, err
	case len(changes) != 1:
		return NodeChange{}, fmt.Errorf("%d answers", len(changes))
	case changes[0].Error != "":
		return NodeChange{}, errors.New(changes[0].Error)
	}
	return changes[0], nil
}

// awaitDrain waits until what can move has moved.
func (o *operations) awaitDrain(ctx context.Context, t target, names []string) NodeChange {
	views, end := o.place.Watch()
	defer end()
	change := NodeChange{Node: t.name, State: nodeDrained}
	if err := node.Moved(ctx, views, t.identifier); err != nil {
		change.State, change.Error = nodeDraining, err.Error()
	}
	change.Processes = o.places(ctx, t, names)
	for i, p := range change.Processes {
		if now := o.cluster.View().Process(process.ParseNamespec(p.Name)); now != nil && p.Reason == "" &&
			slices.Contains(now.Running, t.identifier) {
			change.Processes[i].Node = t.name
			change.Processes[i].Reason = "the Master has not moved it yet"
		}
	}
	if change.State == nodeDrained && slices.ContainsFunc(change.Processes,
		func(p ProcessChange) bool { return p.Node == t.name }) {
		change.State = nodeDraining
	}
	return change
}

// places tells where processes are that were up on a node, or will be.
func (o *operations) places(ctx context.Context, t target, names []string) []ProcessChange {
	view, list := o.cluster.View(), []ProcessChange{}
	nick := func(identifier string) string {
		if n := view.Instance(identifier); n != nil {
			return n.Nick
		}
		return identifier
	}
	for _, name := range names {
		p := view.Process(process.ParseNamespec(name))
		if p == nil {
			continue
		}
		change := ProcessChange{Name: name}
		there := slices.DeleteFunc(slices.Clone(p.Running), func(id string) bool { return id == t.identifier })
		switch {
		case len(there) > 0:
			change.Node = nick(there[0])
		case len(p.Running) > 0:
			change.Node, change.Reason = o.prospect(ctx, view, t, p)
			if change.Node == "" {
				change.Node = t.name
			} else {
				change.Node = nick(change.Node)
			}
		default:
			change.Reason = "it is " + p.Shown.String()
			if p.Reason != "" {
				change.Reason += ": " + p.Explanation()
			}
		}
		list = append(list, change)
	}
	return list
}

// prospect returns the node to which the rules would move a process, or why it stays.
func (o *operations) prospect(
	ctx context.Context, view *cluster.View, t target, p *cluster.ProcessView,
) (to, why string) {
	name := p.Namespec.String()
	app := view.Application(p.Namespec.Group)
	if n := view.Instance(t.identifier); n != nil && slices.Contains(n.Locks, app.Name) {
		return "", "its application holds an update lock"
	}
	value, err := o.cluster.Ask(ctx, cluster.WhatIf{
		Processes: []string{name},
		Strategy:  app.Rules.StartingStrategy,
		Down:      []string{t.identifier},
	})
	if err != nil {
		return "", err.Error()
	}
	var refusals []string
	for _, one := range value.([]cluster.Prospect) {
		if one.Namespec != p.Namespec {
			continue
		}
		if one.Node != "" {
			return one.Node, ""
		}
		for _, choice := range one.Choices {
			if n := view.Instance(choice.Node); n != nil && choice.Node != t.identifier && choice.Reason != "" {
				refusals = append(refusals, n.Nick+": "+choice.Reason)
			}
		}
	}
	return "", strings.TrimSuffix("no other node can take it; "+strings.Join(refusals, "; "), "; ")
}

// drainedText tells that a user has drained a node; "" if none has.
func drainedText(n *cluster.InstanceView) string {
	if !n.Spares || n.State != cluster.InstanceRunning {
		return ""
	}
	return "it is drained: the cluster starts nothing there until supervisorctl undrain " + n.Nick
}

func (o *operations) undrain(ctx context.Context, t target) NodeChange {
	var err error
	if t.identifier == o.cluster.View().Self.Identifier {
		err = o.place.Undrain(ctx)
	} else {
		_, err = o.changeOn(ctx, t, "ops.undrain")
	}
	if err != nil {
		return unchanged(t, err)
	}
	return NodeChange{Node: t.name, State: nodeServing, Processes: []ProcessChange{}}
}

// remove takes a node out of the cluster. One that is there leaves itself, when nothing managed is left on it.
func (o *operations) remove(ctx context.Context, t target) NodeChange {
	view := o.cluster.View()
	n := view.Instance(t.identifier)
	if n == nil {
		return NodeChange{Node: t.name, State: nodeRemoved, Processes: []ProcessChange{}}
	}
	listed := slices.ContainsFunc(o.configured, func(id cluster.Identity) bool { return id.Identifier == t.identifier })
	if n != view.Self && n.State != cluster.InstanceRunning {
		if listed {
			return unchanged(t, errors.New(unlist))
		}
		if _, err := o.cluster.Ask(ctx, cluster.ForgetInstance{Identifier: t.identifier}); err != nil {
			return unchanged(t, err)
		}
		if err := o.retireVoter(ctx, n.Nick); err != nil {
			return unchanged(t, err)
		}
		return NodeChange{Node: t.name, State: nodeRemoved, Processes: []ProcessChange{}}
	}
	names, err := o.beginDrain(ctx, t)
	if err != nil {
		return unchanged(t, err)
	}
	change := o.awaitDrain(ctx, t, names)
	if change.Error == "" && change.State != nodeDrained {
		change.Error = "it is not removed, for these processes are left on it: stop them, or let them run elsewhere"
	}
	if change.Error != "" {
		return change
	}
	if n == view.Self {
		err = o.retireVoter(ctx, n.Nick)
		if err == nil {
			err = o.place.Leave(ctx)
		}
	} else {
		_, err = o.changeOn(ctx, t, "ops.remove_node")
	}
	if err != nil {
		change.Error = err.Error()
		return change
	}
	change.State = nodeRemoved
	if listed && (n != view.Self || len(o.configured) > 1) {
		change.Note = unlist
	}
	return change
}

func (o *operations) retireVoter(ctx context.Context, nick string) error {
	if o.owners == nil {
		return nil
	}
	return o.owners.RetireVoter(ctx, nick)
}

// unlist is how a node leaves the lists that a configuration file puts it on.
const unlist = "it is in supvisors_list: take it out there on all other nodes, then restart their daemons one after the other (drain, reload, undrain)"
