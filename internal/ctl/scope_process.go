package ctl

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	operation "github.com/supvisors/supvisors/internal/api/control"
	"github.com/supvisors/supvisors/rpc"
)

// nodeStep is the part of a command that goes to one node. An empty node leaves the choice to the command itself,
// which follows managed processes, their applications and replicas.
type nodeStep struct {
	node  string
	names []string
}

// runWhereProcessesAre runs a command such as stop or tail in a context. If a name is ambiguous, it does nothing.
func (c *control) runWhereProcessesAre(ctx context.Context, in *invocation) error {
	byName, isComplete, err := c.loadClusterProcesses(ctx, in)
	if err != nil {
		return err
	}
	first, end := in.firstPatternArg-1, len(in.names)
	takesOneName := in.firstPatternArg == 0
	if takesOneName {
		first, end = 0, 1
	}
	known := slices.AppendSeq(c.replicas.Names(), maps.Keys(byName))
	slices.Sort(known)
	known = slices.Compact(known)
	words := c.expandClusterPatterns(in.names[first:end], known)
	if takesOneName && len(words) > 1 {
		c.fail(exitGeneric, "%s: ERROR (more than one process: %s)", in.names[0], strings.Join(words, ", "))
		return nil
	}
	defer func() { c.node = "" }()
	for _, step := range c.planSteps(in, words, known, byName) {
		if step.node != "" && in.modifier == "-f" {
			if c.selectsManaged(step.names) {
				step.node = "" // The process may move to any node.
			}
			return c.followOnNodes(ctx, step.node, step.names[0], tailChannel(in), "no-prefix")
		}
		if step.node != "" && in.name == "pid" { // A process ID means something else on this host.
			c.notef("%s is on %s", strings.Join(step.names, ", "), step.node)
		}
		part := *in
		part.rawNames = in.names
		part.names = slices.Concat(in.names[:first], step.names, in.names[end:])
		c.node, c.unnamedJobs = step.node, nil
		if err := in.run(ctx, c, &part); err != nil {
			return err
		}
		if in.isSet("rolling") && c.exitStatus != exitSuccess {
			break // The first failure ends a rolling restart on all nodes.
		}
	}
	// This check comes last, because a failure would end a rolling restart on the nodes that respond.
	if !isComplete && !takesOneName && c.exitStatus == exitSuccess {
		c.failIfSelectionIsPartial(in.names[first:], byName)
	}
	return nil
}

// expandClusterPatterns replaces the patterns among words with the known names that they select. It keeps the bare name
// of an app or an application, followed by the exclusions, because only the daemon knows which processes a start of the
// whole application includes.
func (c *control) expandClusterPatterns(words, known []string) []string {
	if !slices.ContainsFunc(words, operation.IsPattern) {
		return words
	}
	var bare, exclusions, others []string
	for _, word := range words {
		switch {
		case strings.HasPrefix(word, "!"):
			exclusions = append(exclusions, word)
		case c.isApp(word), c.locations.IsApplication(word):
			bare = append(bare, word)
		default:
			others = append(others, word)
		}
	}
	excluded := c.locations.ExpandApplications(c.replicas.ExpandApps(exclusions))
	selected := operation.SelectNames(known, c.replicas.Expand(slices.Concat(others, excluded)))
	switch {
	case len(bare) == 0:
		return selected
	case len(others) == 0: // Exclusions alone would select all other processes.
		return words
	}
	return slices.Concat(bare, exclusions, selected)
}

// failIfSelectionIsPartial fails the command if a pattern or a group among the words may select processes on a node
// that did not respond. byName holds the processes of the other nodes.
func (c *control) failIfSelectionIsPartial(words []string, byName map[string][]record) {
	for _, word := range words {
		if operation.IsPattern(word) || operation.IsSelection(word) && !c.isGroupTracked(word, byName) {
			c.failOnStderr(exitStatusUnknown, "%s: ERROR (a node that did not respond may have matching processes; "+
				"try again when it is back, or choose nodes with --nodes)", word)
		}
	}
}

// isGroupTracked reports whether "group:*" selects only replicas, and managed processes that are in byName. The
// cluster knows where these run, even while a node is down.
func (c *control) isGroupTracked(word string, byName map[string][]record) bool {
	for name := range c.locations {
		if operation.Selects(word, name) && byName[name] == nil && !c.replicas.Has(name) {
			return false
		}
	}
	for name := range byName {
		if _, isManaged := c.locations[name]; operation.Selects(word, name) && !isManaged && !c.replicas.Has(name) {
			return false
		}
	}
	return true
}

// loadClusterProcesses returns the processes of all nodes by name. It sets c.locations and c.replicas.
// isComplete is false if a node does not respond.
func (c *control) loadClusterProcesses(
	ctx context.Context, in *invocation,
) (byName map[string][]record, isComplete bool, err error) {
	all, isComplete, err := c.fetchClusterProcesses(ctx)
	if err != nil {
		return nil, false, err
	}
	c.cachedProcesses = all
	c.locations, err = c.locate(ctx)
	if err != nil {
		return nil, false, err
	}
	return groupByName(all), isComplete, c.loadReplicas(ctx, in)
}

// fetchClusterProcesses returns the processes of all nodes that respond, each with the additional member "node".
func (c *control) fetchClusterProcesses(ctx context.Context) (all []record, isComplete bool, err error) {
	responses, isComplete, err := c.callAllNodes(ctx, "supervisor.getAllProcessInfo")
	for _, response := range responses {
		infos, err := decodeResult[[]rpc.Map]("supervisor.getAllProcessInfo", response.Value)
		if err != nil {
			return nil, false, err
		}
		for _, info := range infos {
			all = append(all, append(record(info), rpc.Member{Name: "node", Value: response.Node}))
		}
	}
	return all, isComplete, err
}

// planSteps assigns the words to nodes. If a process is on several nodes, it prints an error and returns nil.
func (c *control) planSteps(in *invocation, words, known []string, byName map[string][]record) []nodeStep {
	var steps []nodeStep
	add := func(node, name string) {
		if len(steps) == 0 || steps[len(steps)-1].node != node {
			steps = append(steps, nodeStep{node: node})
		}
		last := &steps[len(steps)-1]
		last.names = append(last.names, name)
	}
	for _, word := range words {
		if c.isNamedApplication(word) {
			add("", word)
			continue
		}
		members := slices.DeleteFunc(slices.Clone(known), func(name string) bool { return !operation.Selects(word, name) })
		nodes := make([]string, len(members))
		for i, name := range members {
			candidates := c.candidateNodes(in, name, byName[name])
			if len(candidates) > 1 {
				c.requireNodes(in, name+" is on several nodes", candidates)
				return nil
			}
			nodes[i] = cmp.Or(candidates...)
		}
		// A group stays whole if it can, so that its processes keep their order.
		if !slices.ContainsFunc(nodes, func(node string) bool { return node != nodes[0] }) {
			add(cmp.Or(nodes...), word)
			continue
		}
		for i, name := range members {
			add(nodes[i], name)
		}
	}
	return steps
}

// candidateNodes returns the nodes that the name of a process can mean, or nil if the command finds the node itself.
func (c *control) candidateNodes(in *invocation, name string, copies []record) []string {
	if c.replicas.Has(name) {
		return nil
	}
	if _, isManaged := c.locations[name]; isManaged {
		copies = currentCopies(copies)
		if len(copies) == 1 && slices.Contains([]string{"start", "stop", "restart", "signal"}, in.name) {
			return nil
		}
	}
	return nodesOf(copies, func(info record) string { return info.text("node") })
}
