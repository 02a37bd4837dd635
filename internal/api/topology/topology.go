package topology

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/pattern"
	"github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/rpc"
)

// Cluster is the part of the cluster node that this package uses.
type Cluster interface {
	View() *cluster.View
	Call(ctx context.Context, identifier, method string, args ...any) (any, error)
}

// Target is a node to which a call is sent.
type Target struct {
	// Identifier is "" for the local node.
	Identifier string
	Name       string
	// Problem explains why the node is known to be unreachable. If it is set, no request is sent.
	Problem string
}

// A Topology resolves the names of nodes, which differs between a cluster and a standalone daemon.
type Topology interface {
	// View returns the current state of the cluster. On a standalone daemon, the view has no nodes and no applications.
	View() *cluster.View
	// ResolveTargets returns the named nodes without duplicates. The name "all" selects every node that is not
	// revoked.
	ResolveTargets(names []any) ([]Target, error)
	// SelectNodes returns the nodes that match a comma-separated list of names and patterns. A leading "!" excludes
	// nodes. It returns a BAD_NAME fault if any entry matches no node.
	SelectNodes(selection string) ([]Target, error)
}

// Clustered returns the Topology of a node in a cluster.
func Clustered(node Cluster) Topology { return clustered{node: node} }

// Standalone returns the Topology of a daemon without a cluster. The history supplies the name of the node.
func Standalone(log *history.Log) Topology { return standalone{history: log} }

// clustered is the topology of a node in a cluster.
type clustered struct {
	node Cluster
}

func (c clustered) View() *cluster.View { return c.node.View() }

func (c clustered) ResolveTargets(names []any) ([]Target, error) {
	view := c.View()
	var list []Target
	for _, name := range names {
		found := view.Instances
		if name != "all" {
			found = view.Resolve(param.Text(name))
			if len(found) == 0 {
				return nil, rpc.NewUnknownNodeFault(param.Text(name))
			}
		}
		for _, i := range found {
			if name == "all" && i.DownReason.Kind == cluster.WasRevoked {
				continue
			}
			t := Target{Identifier: i.Identifier, Name: cmp.Or(i.Nick, i.Identifier)}
			switch {
			case i.Identifier == view.Self.Identifier:
				t.Identifier = ""
			case !IsReachable(i):
				t.Problem = cmp.Or(i.DownReason.Clause(), "it is "+i.State.String())
			}
			if !slices.ContainsFunc(list, func(known Target) bool { return known.Name == t.Name }) {
				list = append(list, t)
			}
		}
	}
	return list, nil
}

func (c clustered) SelectNodes(selection string) (list []Target, err error) {
	view := c.View()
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
			list = append(list, Target{Identifier: n.Identifier, Name: cmp.Or(n.Nick, n.Identifier)})
		}
	}
	return list, nil
}

// standalone is the topology of a daemon without a cluster.
type standalone struct {
	history *history.Log
}

func (standalone) View() *cluster.View { return &cluster.View{} }

func (s standalone) ResolveTargets(names []any) ([]Target, error) {
	self := Target{Name: s.history.Node()}
	for _, name := range names {
		if name != "all" && name != self.Name {
			return nil, rpc.NewUnknownNodeFault(param.Text(name))
		}
	}
	return []Target{self}, nil
}

func (standalone) SelectNodes(string) ([]Target, error) {
	return nil, rpc.NewFault(rpc.Failed, "this node is not in a cluster")
}

// IsReachable reports whether a node may respond to a request, which means that it is not stopped, failed or
// isolated.
func IsReachable(node *cluster.InstanceView) bool {
	return node.State != cluster.InstanceStopped && node.State != cluster.InstanceFailed &&
		node.State != cluster.InstanceIsolated
}
