package ctl

import (
	"context"
	"slices"

	operation "github.com/supvisors/supvisors/internal/api/control"
	"github.com/supvisors/supvisors/internal/process"
)

// fetchReplicas returns the replicated programs of some groups, or of all groups if there are no names. Supervisor
// responds with a fault, and has no replicas.
func (c *control) fetchReplicas(ctx context.Context, groups []string) (operation.Programs, error) {
	return operation.FetchPrograms(ctx, c.callNode, c.node, groups)
}

// loadReplicas sets c.replicas to the programs that the arguments of a command may select. If the command sets
// expandsApps, it also replaces the names of apps in the arguments. It replaces the names of managed applications,
// unless the daemon resolves the names of the command.
func (c *control) loadReplicas(ctx context.Context, in *invocation) (err error) {
	c.replicas = nil
	words := in.names[min(max(in.firstPatternArg-1, 0), len(in.names)):]
	isAll := slices.Contains(words, "all")
	// Supervisor's methods for all processes cover the replicas of the node.
	if !in.findsReplicas || len(words) == 0 || isAll {
		return nil
	}
	c.replicas, err = c.fetchReplicas(ctx, groupsOf(words))
	if c.limitsNames(in) {
		c.replicas = c.replicas.WithoutLocalNames(words)
	}
	if in.verb == "" && in.takesApplications() {
		words = c.expandApplications(ctx, words)
	}
	if in.expandsApps {
		words = c.replicas.ExpandApps(words)
	}
	in.names = slices.Concat(in.names[:len(in.names)-len(words)], words)
	return err
}

// groupsOf returns the groups in which words select processes. It returns nil if that may be any group.
func groupsOf(words []string) (groups []string) {
	if slices.Contains(words, "all") || slices.ContainsFunc(words, operation.IsPattern) {
		return nil
	}
	for _, word := range words {
		groups = append(groups, process.ParseNamespec(word).Group)
	}
	return groups
}

// findReplicas is like c.replicas.find. With --nodes, it returns only the replicas of the node that c addresses.
func (c *control) findReplicas(word string) (found []operation.Replica, isKnown bool) {
	if c.node == "" {
		return c.replicas.Find(word)
	}
	return c.replicas.FindLocal(word, c.isOneOfMany)
}

// requireReplicas is like findReplicas, and says so if the name of a replica or a program selects nothing.
func (c *control) requireReplicas(word string) (found []operation.Replica, isKnown bool) {
	found, isKnown = c.findReplicas(word)
	switch {
	case !isKnown, len(found) > 0, operation.IsSelection(word):
	case c.node == "":
		c.notef("%s has no replicas", word)
	case c.isOneOfMany:
		c.notef("%s: skipped (not on this node)", word)
	default:
		c.fail(exitGeneric, "%s: ERROR (not on this node; leave out --nodes)", word)
	}
	return found, isKnown
}

// otherMembers returns the node's processes that "group:*" selects beside the replicas. For a named application, these
// are its managed processes on any node. It returns nil for other names.
func (c *control) otherMembers(ctx context.Context, word string) ([]string, error) {
	if !operation.IsSelection(word) {
		return nil, nil
	}
	if members := c.namedMembers(word); len(members) > 0 && c.node == "" {
		return members, nil
	}
	return operation.LocalMembers(ctx, c.callNode, c.node, word, c.replicas)
}

// holderOf returns the value of c.node that addresses the holder of a replica.
func (c *control) holderOf(r operation.Replica) string {
	if r.IsLocal() {
		return c.node
	}
	return r.Node
}
