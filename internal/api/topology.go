package api

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/pattern"
	"github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/rpc"
)

// topology has the steps of the RPC methods that differ between a cluster and a standalone daemon. Its implementations
// are clustered and standalone.
type topology interface {
	// view returns the current state of the cluster. On a standalone daemon, the view has no nodes and no applications.
	view() *cluster.View
	// affectedProcesses returns the nodes of the cluster that must authorize a call. p.affects must not be nil.
	affectedProcesses(p policy, c call) processesByNode
	// resolveTargets returns the named nodes without duplicates. The name "all" selects every node that is not
	// revoked.
	resolveTargets(names []any) ([]target, error)
	// selectNodes returns the nodes that match a comma-separated list of names and patterns. A leading "!" excludes
	// nodes. It returns a BAD_NAME fault if any entry matches no node.
	selectNodes(selection string) ([]target, error)
	// explainEverywhere answers ops.why with the knowledge of all nodes. The implementations are in ops_why.go.
	explainEverywhere(ctx context.Context, o *operations, name string) (explanation, error)
}

func newTopology(deps Deps) topology {
	if !deps.IsClustered {
		return standalone{history: deps.History}
	}
	return clustered{node: deps.Cluster}
}

// clustered is the topology of a node in a cluster.
type clustered struct {
	node Cluster
}

func (c clustered) view() *cluster.View { return c.node.View() }

func (clustered) affectedProcesses(p policy, c call) processesByNode { return p.affects(c) }

func (c clustered) resolveTargets(names []any) ([]target, error) {
	view := c.view()
	var list []target
	for _, name := range names {
		found := view.Instances
		if name != "all" {
			found = view.Resolve(asText(name))
			if len(found) == 0 {
				return nil, rpc.NewUnknownNodeFault(asText(name))
			}
		}
		for _, i := range found {
			if name == "all" && i.DownReason.Kind == cluster.WasRevoked {
				continue
			}
			t := target{identifier: i.Identifier, name: cmp.Or(i.Nick, i.Identifier)}
			switch {
			case i.Identifier == view.Self.Identifier:
				t.identifier = ""
			case !isReachable(i):
				t.problem = cmp.Or(i.DownReason.Clause(), "it is "+i.State.String())
			}
			if !slices.ContainsFunc(list, func(known target) bool { return known.name == t.name }) {
				list = append(list, t)
			}
		}
	}
	return list, nil
}

func (c clustered) selectNodes(selection string) (list []target, err error) {
	view := c.view()
	var nicks []string
	var chosen pattern.List
	for _, n := range view.Instances {
		nicks = append(nicks, n.Nick)
	}
	for word := range strings.SplitSeq(selection, ",") {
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

// standalone is the topology of a daemon without a cluster.
type standalone struct {
	// history supplies the name of the node.
	history *history.Log
}

func (standalone) view() *cluster.View { return &cluster.View{} }

func (standalone) affectedProcesses(policy, call) processesByNode { return nil }

func (s standalone) resolveTargets(names []any) ([]target, error) {
	self := target{name: s.history.Node()}
	for _, name := range names {
		if name != "all" && name != self.name {
			return nil, rpc.NewUnknownNodeFault(asText(name))
		}
	}
	return []target{self}, nil
}

func (standalone) selectNodes(string) ([]target, error) {
	return nil, rpc.NewFault(rpc.Failed, "this node is not in a cluster")
}
