package api

import (
	"context"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/internal/lib/pattern"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// withFormerNames lets a method that reads past data accept the names of apps, programs and replicas that moved or
// no longer exist. The method must have the options names and nodes.
func (o *operations) withFormerNames(m rpc.Method) rpc.Method {
	serve := m.Fn
	m.Fn = func(ctx context.Context, a rpc.Args) (any, error) {
		a, err := m.Bind(o.expandFormerNames(ctx, a))
		if err != nil {
			return nil, err
		}
		return serve(ctx, a)
	}
	return m
}

// expandFormerNames returns the options of a call with each former name replaced by patterns, which every node accepts.
func (o *operations) expandFormerNames(ctx context.Context, a rpc.Args) rpc.Map {
	names := []any{}
	for _, value := range param.Option[[]any](a, namesMember.Name) {
		name, isExclusion := strings.CutPrefix(param.Text(value), "!")
		if !o.isFormerName(ctx, name, param.Option[[]any](a, nodesMember.Name)) {
			names = append(names, value)
			continue
		}
		for _, form := range formerPatterns(process.ParseNamespec(name)) {
			if isExclusion {
				form = "!" + form
			}
			names = append(names, form)
		}
	}
	options := slices.Clone(a.Struct(0))
	options[slices.IndexFunc(options, func(m rpc.Member) bool { return m.Name == namesMember.Name })].Value = names
	return options
}

// isFormerName reports whether a name has no current meaning on this node, but stands for replicas that have run here
// or on one of the given nodes.
func (o *operations) isFormerName(ctx context.Context, name string, nodes []any) bool {
	ns := process.ParseNamespec(name)
	_, err := o.sup.Process(ns)
	switch {
	case err == nil, name == "", pattern.Is(name), o.replicaPatterns(ns) != nil, o.scheduler.View().NamesApp(name):
		return false
	case o.catalog.Has(ns):
		return true
	case len(nodes) == 0, o.inCluster(name):
		return false
	}
	targets, _ := o.nodes.ResolveTargets(nodes) // The method itself reports an unknown node.
	// A request for no lines reads no file, and fails if the node does not know the name.
	options := rpc.Map{{Name: namesMember.Name, Value: []any{name}}, {Name: "n", Value: 0}}
	return slices.ContainsFunc(o.nodes.CallNodes(ctx, targets, "ops.logs", options),
		func(response ops.NodeAnswer) bool { return response.Error == "" })
}

// formerPatterns returns the patterns for all processes that the name of an app, a program or a replica has stood for.
func formerPatterns(name process.Namespec) pattern.List {
	if name.Process == name.Group {
		return pattern.List{pattern.Exact(name.Group), pattern.Quote(name.Group) + ":*"}
	}
	return append(numberedPatterns(name), pattern.Exact(name.String()))
}
