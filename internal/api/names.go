package api

import (
	"cmp"
	"context"
	"reflect"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/api/listing"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// This file lets methods take the name of an app or of a replicated program in place of a process name.
// [cluster.View.NamesApp] decides which names are those of apps.

// memberNames returns the names of the replicas that the name of an app or a program stands for, as far as the caller
// may access them. It returns nil for any other name.
func memberNames(view *cluster.View, client caller.Caller, name string) (names []string) {
	ns, isApp := process.ParseNamespec(name), view.NamesApp(name)
	for _, p := range view.ProgramsOf(ns.Group) {
		if !isApp && (p.Name != ns || view.Process(ns) != nil) {
			continue
		}
		replicas, _ := listing.VisibleReplicas(client, p)
		for _, r := range replicas {
			names = append(names, r.Name.String())
		}
	}
	return slices.Compact(names)
}

// ambiguousNameFault is the fault for a name that stands for several processes where only one is possible.
func ambiguousNameFault(name string, members []string) *rpc.Fault {
	return rpc.NewFault(rpc.BadName, ops.WithHint(name, "it has more than one process: "+strings.Join(members, ", ")))
}

// withMemberNames wraps the handler of a method that knows only the names of processes. The wrapper replaces the name
// of an app or a program as the method's [ops.Expansion] says.
func (o *operations) withMemberNames(m *rpc.Method, serve handlerFunc) handlerFunc {
	expansion := ops.TraitsOf(cmp.Or(m.AliasOf, m.Name)).Expansion
	switch expansion {
	case ops.ExpandNone:
		return serve
	case ops.ExpandProgram:
		return o.withProgramName(serve)
	}
	at := slices.IndexFunc(m.Params, func(p rpc.Param) bool {
		return p.Name == nameParam.Name || p.Name == param.Namespec.Name
	})
	return func(ctx context.Context, a rpc.Args) (any, error) {
		members := memberNames(o.scheduler.View(), caller.From(ctx), a.String(at))
		switch {
		case len(members) == 0:
			return serve(ctx, a)
		case len(members) > 1 && expansion == ops.ExpandToOne:
			return nil, ambiguousNameFault(a.String(at), members)
		}
		return callForMembers(members, func(name string) (any, error) {
			args := slices.Clone(a)
			args[at] = name
			return serve(ctx, args)
		})
	}
}

// callForMembers makes a call for each process, and joins the results if they are lists. It skips processes that are on
// other nodes or are not running, unless it would then skip every process.
func callForMembers(names []string, call func(name string) (any, error)) (result any, err error) {
	var skipped error
	for _, name := range names {
		switch value, err := call(name); {
		case err != nil:
			if code := rpc.AsFault(err).Code; code != rpc.BadName && code != rpc.NotRunning {
				return nil, err
			}
			skipped = cmp.Or(skipped, err)
		case reflect.ValueOf(result).Kind() == reflect.Slice:
			result = reflect.AppendSlice(reflect.ValueOf(result), reflect.ValueOf(value)).Interface()
		default:
			result = value
		}
	}
	if result == nil {
		return nil, skipped
	}
	return result, nil
}

// withProgramName wraps the handler of a method whose first argument names a program of this node. The wrapper replaces
// "worker" with "shop:worker", unless a program outside the apps has that name. It considers only the apps' programs
// that the caller may access.
func (o *operations) withProgramName(serve handlerFunc) handlerFunc {
	return func(ctx context.Context, a rpc.Args) (any, error) {
		name := a.String(0)
		var found []string
		for _, p := range o.sup.ReplicatedPrograms() {
			if p.Program == name && o.mayAccessProgram(caller.From(ctx), p.QualifiedProgram()) {
				found = append(found, p.QualifiedProgram())
			}
		}
		switch {
		case len(found) == 0, slices.Contains(o.sup.Programs(), name):
			return serve(ctx, a)
		case len(found) > 1:
			slices.Sort(found)
			return nil, rpc.NewFault(rpc.BadName, "program="+name+" is in several apps; use "+strings.Join(found, " or "))
		}
		args := slices.Clone(a)
		args[0] = found[0]
		return serve(ctx, args)
	}
}
