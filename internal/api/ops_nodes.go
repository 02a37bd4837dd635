package api

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/api/listing"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/lib/pattern"
	"github.com/supvisors/supvisors/internal/lib/transit"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

var nodesMember = rpc.Param{Name: "nodes", Kind: rpc.Array, Doc: "nicks of nodes, or all; by default, this node"}

// forwardCall implements ops.on. The caller must have permission for the method on this node too, so that
// forwarding cannot bypass the local check.
func (o *operations) forwardCall(ctx context.Context, a rpc.Args) (any, error) {
	m, ok := o.table.Lookup(a.String(1))
	if !ok || m.Name == "ops.on" || m.Name == "system.multicall" {
		return nil, rpc.NewFault(rpc.UnknownMethod)
	}
	if fault := rpc.Permit(ctx, m.Access); fault != nil {
		return nil, fault
	}
	if err := checkForwardable(m.Name, a.Array(2)); err != nil {
		return nil, err
	}
	var names []any
	for name := range strings.SplitSeq(a.String(0), ",") {
		names = append(names, strings.TrimSpace(name))
	}
	targets, err := o.nodes.ResolveTargets(names)
	if err != nil {
		return nil, err
	}
	calls := node.WithResponseBudget(ctx, o.table)
	if seconds := a.Int(3); seconds > 0 {
		var cancel context.CancelFunc
		calls, cancel = transit.WithTimeout(calls, time.Duration(seconds)*time.Second)
		defer cancel()
	}
	// If the request was canceled, the partial results must not be mistaken for responses of the nodes.
	return o.nodes.CallNodes(calls, targets, m.Name, a.Array(2)...), ctx.Err()
}

// withNodesOption adds the option nodes to a method that returns a list. With that option, the method is called
// on each selected node, and merge combines the lists. Nodes that fail are skipped, unless all of them fail.
func (o *operations) withNodesOption(m rpc.Method, merge func(list []rpc.Map, a rpc.Args) []rpc.Map) rpc.Method {
	return o.withNodeResponses(m, func(list []rpc.Map, _ []ops.NodeAnswer, a rpc.Args) []rpc.Map { return merge(list, a) })
}

// withNodeResponses is like withNodesOption, but merge also receives the responses of the nodes that have failed.
func (o *operations) withNodeResponses(
	m rpc.Method, merge func(list []rpc.Map, failures []ops.NodeAnswer, a rpc.Args) []rpc.Map,
) rpc.Method {
	m.Params = slices.Clone(m.Params)
	m.Params[0].Members = append(slices.Clone(m.Params[0].Members), nodesMember)
	callLocal := m.Fn
	m.Fn = func(ctx context.Context, a rpc.Args) (any, error) {
		names := param.Option[[]any](a, nodesMember.Name)
		if len(names) == 0 {
			return callLocal(ctx, a)
		}
		targets, err := o.nodes.ResolveTargets(names)
		if err != nil {
			return nil, err
		}
		options := slices.DeleteFunc(slices.Clone(a.Struct(0)),
			func(m rpc.Member) bool { return m.Name == nodesMember.Name })
		for i, m := range options {
			if m.Name == namesMember.Name {
				options[i].Value = o.namesForPeers(m.Value.([]any))
			}
		}
		list, hasResponse := []rpc.Map{}, false
		var failed error
		var failures []ops.NodeAnswer
		for _, response := range o.nodes.CallNodes(node.WithResponseBudget(ctx, o.table), targets, m.Name, options) {
			if response.Code == rpc.Busy { // The node works, so a result without it would mislead.
				return nil, &rpc.Fault{Code: response.Code, Text: response.Error}
			}
			values, ok := response.Value.([]any)
			if !ok {
				failed = &rpc.Fault{Code: cmp.Or(response.Code, rpc.Failed), Text: response.Error}
				failures = append(failures, response)
				continue
			}
			hasResponse = true
			for _, value := range values {
				if item, ok := value.(rpc.Map); ok {
					list = append(list, item)
				}
			}
		}
		if !hasResponse {
			return nil, failed
		}
		return merge(list, failures, a), nil
	}
	return m
}

// inCluster reports whether any node of the cluster has a process with this name.
func (o *operations) inCluster(name string) bool {
	return o.nodes.View().Process(process.ParseNamespec(name)) != nil
}

// nameForPeers converts the name of a process that exists in the cluster to an equivalent pattern. A node that
// lacks the process then returns no match instead of a BAD_NAME fault. It also expands the name of an app.
func (o *operations) nameForPeers(name string) string {
	if o.inCluster(name) {
		return pattern.Exact(process.ParseNamespec(name).String())
	}
	return listing.ExpandAppName(o.nodes.View(), name)
}

// namesForPeers applies nameForPeers to a list of several names, because each node may have only some of the
// processes. The name of a single process is left unchanged.
func (o *operations) namesForPeers(names []any) []any {
	names = slices.Clone(names)
	for i, name := range names {
		if text, ok := name.(string); ok && (len(names) > 1 || !o.inCluster(text)) {
			names[i] = o.nameForPeers(text)
		}
	}
	return names
}

// mergeRecords sorts the history records of several nodes, oldest first. If the option n is set, it keeps only
// the newest n records.
func mergeRecords(list []rpc.Map, a rpc.Args) []rpc.Map {
	sortByTime(list)
	if limit := param.Option[int](a, "n"); limit > 0 && limit < len(list) {
		return list[len(list)-limit:]
	}
	return list
}

func sortByTime(list []rpc.Map) {
	slices.SortStableFunc(list, func(a, b rpc.Map) int { return cmp.Compare(timeOf(a), timeOf(b)) })
}

func timeOf(m rpc.Map) string {
	at, _ := m.Get("time")
	return param.Text(at)
}
