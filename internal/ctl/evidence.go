package ctl

import (
	"context"
	"slices"
	"strings"

	operation "github.com/supvisors/supvisors/internal/api/control"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/rpc"
)

// This file chooses the nodes from which logs, crash, crashes and history read if the user has named none.

// mayHaveMoved reports whether any node may have records of the selected processes. This is true for replicas,
// and for names that select no process now, such as a program that a deploy has removed.
func (c *control) mayHaveMoved(ctx context.Context, words []string) (bool, error) {
	if len(words) == 0 || c.node != "" {
		return false, nil
	}
	words = c.replicas.ExpandApps(words)
	if slices.ContainsFunc(words, c.replicas.Has) {
		return true, nil
	}
	known, err := c.knownNames(ctx)
	if err != nil {
		return false, err
	}
	selected := operation.SelectNames(slices.Concat(known, c.replicas.Names()), c.replicas.Expand(words))
	return slices.ContainsFunc(selected, func(name string) bool {
		return c.replicas.Has(name) || !slices.Contains(known, name)
	}), nil
}

// knownNames returns the names of the server's processes, and of the managed processes whose logs are on other nodes.
func (c *control) knownNames(ctx context.Context) ([]string, error) {
	names := c.locations.Names(func(l operation.Location) bool { return len(l.LogNodes()) > 0 })
	infos, err := c.allProcesses(ctx)
	for _, info := range infos {
		names = append(names, info.namespec())
	}
	return names, err
}

// respondingNodes returns the nodes that respond, and warns of each other node.
func (c *control) respondingNodes(ctx context.Context) ([]string, error) {
	responses, _, err := c.callAllNodes(ctx, "supervisor.getState")
	return answeringNodes(responses), err
}

// nodesWithPast returns all nodes that respond if the user has named no node and the processes may have moved.
// Otherwise it returns nil.
func (c *control) nodesWithPast(ctx context.Context, in *invocation, words []string) ([]string, error) {
	if in.text("nodes") != "" {
		return nil, nil
	}
	if mayHaveMoved, err := c.mayHaveMoved(ctx, words); !mayHaveMoved {
		return nil, err
	}
	return c.respondingNodes(ctx)
}

// widenHistory selects all nodes for the command history if the server has no record about the named replicas.
func (c *control) widenHistory(ctx context.Context, in *invocation) error {
	if in.text("nodes") != "" || len(in.names) == 0 {
		return nil
	}
	newest, err := fetch[[]ops.HistoryRecord](ctx, c, "ops.history",
		append(listOption("names", in.names), rpc.Member{Name: "n", Value: 1}))
	if len(newest) > 0 || err != nil && !isFault(err, rpc.BadName) {
		return err
	}
	nodes, err := c.nodesWithPast(ctx, in, in.names)
	if len(nodes) > 1 {
		in.set(&nodesFlag, strings.Join(nodes, ","))
	}
	return err
}
