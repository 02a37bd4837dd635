package api

import (
	"cmp"
	"context"
	"slices"

	"github.com/supvisors/supvisors/internal/api/faults"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/internal/api/supvisors"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
	"github.com/supvisors/supvisors/rules"
)

var sequenceModes = map[ops.Verb]cluster.SequenceMode{
	ops.Start:   cluster.SequenceStart,
	ops.Stop:    cluster.SequenceStop,
	ops.Restart: cluster.SequenceRestart,
}

func (o *operations) sequenceMethods() []rpc.Method {
	return []rpc.Method{{
		Name: ops.SequenceMethod,
		Doc: "Stop, start or restart processes of one application in the order of its rules. " +
			"A start obeys wait_exit, required and the starting failure strategy.",
		Access: rpc.Act,
		Params: param.Options(
			rpc.Param{Name: "verb", Kind: rpc.String, Doc: "start, stop or restart"},
			rpc.Param{Name: "names", Kind: rpc.Array, Doc: "processes that are neither replicas nor jobs"},
			rpc.Param{Name: "on", Kind: rpc.Array, Doc: "for each name, the nick of its node, or empty for any"},
			rpc.Param{Name: "strategy", Kind: rpc.String, Doc: "the starting strategy, if not the application's"},
			rpc.Param{Name: "complete", Kind: rpc.Boolean, Doc: "with start, skip the steps that still count"},
			rpc.Param{Name: "single", Kind: rpc.Boolean, Doc: "with start, obey only the steps that are tied to a host"},
		),
		Result: rpc.Result{Kind: rpc.Array, Doc: "the result of each stop and start", Type: []ops.Event(nil)},
		Fn:     o.runSequence,
	}, o.awaitSequenceMethod()}
}

func (o *operations) runSequence(ctx context.Context, a rpc.Args) (any, error) {
	var options ops.SequenceRequest
	if err := rpc.Assign(&options, a.Struct(0)); err != nil {
		return nil, rpc.NewFault(rpc.IncorrectParameters, err.Error())
	}
	view := o.nodes.View()
	request, err := parseSequence(view, caller.From(ctx), options)
	if err != nil {
		return nil, err
	}
	for _, name := range options.Names {
		if err := o.checkMajority(view, options.Verb, name); err != nil {
			return nil, err
		}
	}
	var refusals []ops.Event
	request.Targets, refusals = o.admitTargets(ctx, view, request)
	reply, err := o.cluster.Ask(ctx, request)
	if err != nil {
		return nil, err
	}
	return append(o.sequenceEvents(ctx, reply.(cluster.SequenceResult)), refusals...), nil
}

// checkMajority returns a fault if this node lacks a majority, and the verb needs one for the named process.
func (o *operations) checkMajority(view *cluster.View, verb ops.Verb, name string) error {
	if verb == ops.Stop {
		return supvisors.CheckStop(o.owners, view, process.ParseNamespec(name))
	}
	return supvisors.RejectWithoutMajority(o.owners, view, cluster.StartProcesses{Namespec: name})
}

// parseSequence checks the options of a call, and converts them into a request for the cluster.
func parseSequence(
	view *cluster.View, client caller.Caller, options ops.SequenceRequest,
) (request cluster.RunSequence, err error) {
	mode, isKnown := sequenceModes[options.Verb]
	if len(options.Nodes) == 0 {
		options.Nodes = make([]string, len(options.Names))
	}
	switch {
	case !isKnown:
		return request, rpc.NewFault(rpc.IncorrectParameters, "the option verb must be start, stop or restart")
	case len(options.Names) == 0:
		return request, rpc.NewFault(rpc.IncorrectParameters, "the option names is required: give a list of processes")
	case len(options.Nodes) != len(options.Names):
		return request, rpc.NewFault(rpc.IncorrectParameters, "the option on needs one element for each name")
	case options.Verb == ops.Start && options.IsSingle:
		mode = cluster.SequenceSingle
	case options.Verb == ops.Start && options.Completes:
		mode = cluster.SequenceComplete
	}
	request = cluster.RunSequence{Mode: mode, Application: process.ParseNamespec(options.Names[0]).Group, Wait: true}
	for i, name := range options.Names {
		ns := process.ParseNamespec(name)
		switch {
		case !client.MayAccess(ns.String()):
			return request, faults.OutOfScope(name)
		case ns.Group != request.Application:
			return request, rpc.NewFault(rpc.IncorrectParameters, "all names must belong to one application")
		case !view.Process(ns).FollowsSequence():
			return request, rpc.NewFault(rpc.BadName, name)
		}
		request.Targets = append(request.Targets, cluster.SequenceTarget{Process: ns.Process, Node: options.Nodes[i]})
	}
	request.Strategy, err = supvisors.ParseStartingStrategy(cmp.Or(options.Strategy, defaultStrategy(view, request).String()))
	return request, err
}

// defaultStrategy returns the starting strategy of the application. It replaces LOCAL with CONFIG if a target has no
// node yet, and the rules forbid that process on the local node.
func defaultStrategy(view *cluster.View, r cluster.RunSequence) rules.StartingStrategy {
	app := view.Application(r.Application)
	mustLeave := func(t cluster.SequenceTarget) bool {
		return t.Node == "" && !view.AllowsStartOn(app.Process(t.Process), view.Self)
	}
	if app.Rules.StartingStrategy == rules.Local && slices.ContainsFunc(r.Targets, mustLeave) {
		return rules.Config
	}
	return app.Rules.StartingStrategy
}

// admitTargets returns the targets that the caller may act on, and the results for the others. Like Supervisor's
// methods for a group, the request continues without a process that is refused.
func (o *operations) admitTargets(
	ctx context.Context, view *cluster.View, r cluster.RunSequence,
) (admitted []cluster.SequenceTarget, refusals []ops.Event) {
	app := view.Application(r.Application)
	stops := r.Mode == cluster.SequenceStop || r.Mode == cluster.SequenceRestart
	starts := r.Mode != cluster.SequenceStop
	areAllPermitted := o.authorizeOnNodes(ctx, sequenceActions(view, app, r.Targets...)) == nil
	for _, target := range r.Targets {
		p := app.Process(target.Process)
		var err error
		if !areAllPermitted {
			err = o.authorizeOnNodes(ctx, sequenceActions(view, app, target))
		}
		info := p.At(identifierOfNick(view, target.Node))
		if err == nil && info != nil && info.Disabled && len(p.Running) == 0 {
			err = rpc.NewFault(rpc.Disabled, p.Namespec.String())
		}
		if err == nil {
			admitted = append(admitted, target)
			continue
		}
		if stops && len(p.Running) > 0 {
			refusals = append(refusals, newResultEvent(ops.Stop, p.Namespec, err))
		}
		if starts {
			refusals = append(refusals, newResultEvent(ops.Start, p.Namespec, err))
		}
	}
	return admitted, refusals
}

// sequenceActions returns what each node must authorize. A target concerns the nodes that run it or may start it.
func sequenceActions(
	view *cluster.View, app *cluster.ApplicationView, targets ...cluster.SequenceTarget,
) map[string]Action {
	actions := map[string]Action{}
	for _, target := range targets {
		p, chosen := app.Process(target.Process), identifierOfNick(view, target.Node)
		for _, at := range p.Infos {
			if chosen == "" || at.Identifier == chosen || slices.Contains(p.Running, at.Identifier) {
				action := actions[at.Identifier]
				action.Role = rpc.Act.Role()
				action.Processes = append(action.Processes, p.Namespec.String())
				actions[at.Identifier] = action
			}
		}
	}
	return actions
}

// identifierOfNick returns the identifier of the node with a nick, or "" if there is none.
func identifierOfNick(view *cluster.View, nick string) string {
	nodes := view.InstancesWithNick(nick)
	if len(nodes) == 0 || nick == "" {
		return ""
	}
	return nodes[0].Identifier
}
