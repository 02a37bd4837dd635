package ctl

import (
	"context"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/process"
)

// replicatedProgram is a program with replicas, as ops.replicas reports it.
type replicatedProgram struct {
	Group        string `xmlrpc:"group"`
	Name         string `xmlrpc:"name"`
	IsJob        bool   `xmlrpc:"job"`
	IsOnAllNodes bool   `xmlrpc:"all"`
	IsUneven     bool   `xmlrpc:"uneven"`
	// HasBareName is true if the name of the group alone stands for all its processes, as that of an app does.
	HasBareName bool `xmlrpc:"bare_name"`
	// Server is the nick of the node that responded, and Nodes has the nicks of the eligible nodes.
	Server   string    `xmlrpc:"server"`
	Nodes    []string  `xmlrpc:"nodes"`
	Replicas []replica `xmlrpc:"replicas"`
}

// replica is one replica of a replicatedProgram.
type replica struct {
	Name string `xmlrpc:"name"`
	// Node is empty while the replica is pending.
	Node        string `xmlrpc:"node"`
	State       string `xmlrpc:"state"`
	PID         int    `xmlrpc:"pid"`
	Reason      string `xmlrpc:"reason"`
	Description string `xmlrpc:"description"`

	program *replicatedProgram
}

func (p *replicatedProgram) namespec() string { return shortName(p.Group, p.Name) }
func (r replica) namespec() string            { return shortName(r.program.Group, r.Name) }
func (r replica) isLocal() bool               { return r.Node == r.program.Server }

// label returns the name of the replica in a line of output. The processes of replicas=all differ only by their node.
func (r replica) label() string {
	if r.program.IsOnAllNodes && len(r.program.Replicas) > 1 && r.Node != "" {
		return r.namespec() + " on " + r.Node
	}
	return r.namespec()
}

// isNamedBy reports whether word is the name of the replica or of its program.
func (r replica) isNamedBy(word string) bool {
	name := process.ParseNamespec(word)
	return name.Group == r.program.Group && (name.Process == r.Name || name.Process == r.program.Name)
}

// replicatedPrograms is the result of ops.replicas.
type replicatedPrograms []replicatedProgram

// find returns the replicas that a word selects: the name of a replica or a program, "group:*", or "all" for the
// replicas of the responding node. isKnown is also true for a program that has no replicas at present.
func (all replicatedPrograms) find(word string) (found []replica, isKnown bool) {
	name := process.ParseNamespec(word)
	for _, p := range all {
		isWhole := name.Group == p.Group && (name.WholeGroup() || name.Process == p.Name)
		isKnown = isKnown || isWhole
		for _, r := range p.Replicas {
			if isWhole || name.Group == p.Group && name.Process == r.Name || word == "all" && r.isLocal() {
				found = append(found, r)
			}
		}
	}
	return found, isKnown || found != nil
}

// has reports whether a word concerns any replica or replicated program.
func (all replicatedPrograms) has(word string) bool {
	_, isKnown := all.find(word)
	return isKnown
}

// names returns the names of all replicas, without duplicates.
func (all replicatedPrograms) names() (names []string) {
	for _, p := range all {
		for _, r := range p.Replicas {
			names = append(names, r.namespec())
		}
	}
	return slices.Compact(names)
}

// expand replaces the name of each program with the names of its replicas, also in an exclusion such as "!shop:web".
func (all replicatedPrograms) expand(words []string) (expanded []string) {
	for _, word := range words {
		name, isExclusion := strings.CutPrefix(word, "!")
		found, _ := all.find(name)
		if len(found) == 0 || isSelection(name) {
			expanded = append(expanded, word)
			continue
		}
		for _, r := range found {
			if isExclusion {
				expanded = append(expanded, "!"+r.namespec())
			} else {
				expanded = append(expanded, r.namespec())
			}
		}
	}
	return expanded
}

// expandApps replaces the bare name of each app with "name:*", also in an exclusion. The daemon decides which names
// are those of apps.
func (all replicatedPrograms) expandApps(words []string) []string {
	expanded := slices.Clone(words)
	for i, word := range words {
		name := strings.TrimPrefix(word, "!")
		if slices.ContainsFunc(all, func(p replicatedProgram) bool { return p.HasBareName && p.Group == name }) {
			expanded[i] += ":*"
		}
	}
	return expanded
}

// isSelection reports whether a word is "all" or "group:*".
func isSelection(word string) bool { return word == "all" || process.ParseNamespec(word).WholeGroup() }

// fetchReplicas returns the replicated programs of some groups, or of all groups if there are no names. Supervisor and
// earlier releases respond with a fault, and have no replicas.
func (c *control) fetchReplicas(ctx context.Context, groups []string) (replicatedPrograms, error) {
	var all replicatedPrograms
	err := c.call(ctx, "ops.replicas", &all, listOption("names", groups))
	if _, isFault := asFault(err); isFault {
		return nil, nil
	}
	for i := range all {
		for j := range all[i].Replicas {
			all[i].Replicas[j].program = &all[i]
		}
	}
	return all, err
}

// loadReplicas sets c.replicas to the programs that the arguments of a command may select. If the command sets
// expandsApps, it also replaces the names of apps in the arguments.
func (c *control) loadReplicas(ctx context.Context, in *invocation) (err error) {
	c.replicas = nil
	words := in.names[min(max(in.firstPatternArg-1, 0), len(in.names)):]
	isAll := slices.Contains(words, "all")
	// Supervisor's methods for all processes cover the replicas of the node, but none of them restarts.
	if !in.findsReplicas || len(words) == 0 || isAll && in.name != "restart" {
		return nil
	}
	var groups []string
	if !isAll && !slices.ContainsFunc(words, isPattern) {
		for _, word := range words {
			groups = append(groups, process.ParseNamespec(word).Group)
		}
	}
	c.replicas, err = c.fetchReplicas(ctx, groups)
	if in.expandsApps {
		in.names = slices.Concat(in.names[:len(in.names)-len(words)], c.replicas.expandApps(words))
	}
	return err
}

// loadReplicasForStartAll sets c.replicas to the programs with replicas=all if "start all" has to skip a managed
// process. The command then starts the processes by name, and the name of such a program stands for all nodes.
func (c *control) loadReplicasForStartAll(ctx context.Context) error {
	isSkipped := func(l location) bool { return c.routeOf(startAction, shortName(l.Group, l.Name)).rejection != "" }
	if len(c.locations.names(isSkipped)) == 0 {
		return nil
	}
	programs, err := c.fetchReplicas(ctx, nil)
	c.replicas = nil
	for _, p := range programs {
		if p.IsOnAllNodes {
			c.replicas = append(c.replicas, p)
		}
	}
	return err
}

// findReplicas is like c.replicas.find. With --nodes, it returns only the replicas of the node that c addresses.
func (c *control) findReplicas(word string) (found []replica, isKnown bool) {
	found, isKnown = c.replicas.find(word)
	if c.node == "" {
		return found, isKnown
	}
	for i, r := range found {
		// An idle job with one replica is listed on the node of its last run, but a user may choose any of its nodes.
		p := r.program
		if p.IsJob && !p.IsOnAllNodes && r.PID == 0 && !c.isOneOfMany && slices.Contains(p.Nodes, p.Server) {
			found[i].Node = p.Server
		}
	}
	return slices.DeleteFunc(found, func(r replica) bool { return !r.isLocal() }), isKnown
}

// requireReplicas is like findReplicas, and says so if the name of a replica or a program selects nothing.
func (c *control) requireReplicas(word string) (found []replica, isKnown bool) {
	found, isKnown = c.findReplicas(word)
	switch {
	case !isKnown, len(found) > 0, isSelection(word):
	case c.node == "":
		c.notef("%s has no replicas", word)
	case c.isOneOfMany:
		c.notef("%s: skipped (not on this node)", word)
	default:
		c.fail(exitGeneric, "%s: ERROR (not on this node; leave out --nodes)", word)
	}
	return found, isKnown
}

// otherMembers returns the node's processes that "group:*" selects beside the replicas. It returns nil for other names.
func (c *control) otherMembers(ctx context.Context, word string) ([]string, error) {
	if !isSelection(word) {
		return nil, nil
	}
	return c.localMembers(ctx, word)
}

// routeTo returns the route to the node that holds a replica.
func (c *control) routeTo(r replica) route {
	if r.isLocal() {
		return route{name: r.namespec(), node: c.node}
	}
	return route{name: r.namespec(), node: r.Node}
}
