package ctl

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/ctl/console"
)

func drain(ctx context.Context, c *control, in *invocation) error {
	nodes, ok := c.namedNodes(in)
	if !ok {
		return nil
	}
	args := func(wait bool) []any { return []any{nodes, wait, in.isSet("force")} }
	if in.isSet("no-wait") || c.printsJSON {
		return c.changeNodes(ctx, in, nil, args(!in.isSet("no-wait"))...)
	}
	changes, _, err := c.fetchNodeChanges(ctx, in, args(false))
	if err != nil {
		return err
	}
	// This loop prints only the planned moves. The second call, which waits, reports the failures.
	for _, change := range changes {
		for _, p := range change.Processes {
			if p.Reason == "" {
				c.printf("%s %s: moves to %s", console.Sanitize(change.Node), console.Sanitize(p.Name),
					console.Sanitize(p.Node))
			}
		}
	}
	// The second call may be slow, and does not warn of the files that a replica has left behind by then.
	warned := c.printNodeWarnings(changes, nil)
	return c.changeNodes(ctx, in, warned, args(true)...)
}

func undrain(ctx context.Context, c *control, in *invocation) error {
	nodes, ok := c.namedNodes(in)
	if !ok {
		return nil
	}
	return c.changeNodes(ctx, in, nil, nodes)
}

func removeNode(ctx context.Context, c *control, in *invocation) error {
	nodes, ok := c.namedNodes(in)
	if !ok {
		return nil
	}
	confirmed, err := c.confirm(ctx, "Really remove "+console.Sanitize(nodes)+" from the cluster y/N? ")
	if err != nil || !confirmed {
		return err
	}
	return c.changeNodes(ctx, in, nil, nodes)
}

// namedNodes returns the nodes from the arguments and from --nodes as a comma-separated list. If there are
// none, it prints an error and returns false.
func (c *control) namedNodes(in *invocation) (nodes string, ok bool) {
	names := in.names
	if more := in.text("nodes"); more != "" {
		names = append(names, more)
	}
	if len(names) == 0 {
		c.failOnStderr(exitInvalidArgs, "%s: requires the names of one or more nodes", in.name)
	}
	return strings.Join(names, ","), len(names) > 0
}

// changeNodes calls the RPC method of drain, undrain or remove-node, and prints the result for each node. warned
// lists the warnings that the command has printed already.
func (c *control) changeNodes(ctx context.Context, in *invocation, warned []string, args ...any) error {
	changes, raw, err := c.fetchNodeChanges(ctx, in, args)
	if err != nil {
		return err
	}
	var text strings.Builder
	waits := len(args) < 2 || args[1] == true
	for _, change := range changes {
		lines, ok := formatNodeChange(change, waits)
		text.WriteString(lines)
		if !ok {
			c.exitStatus = exitGeneric
		}
	}
	if c.printsJSON {
		err = c.printJSON(raw)
	} else {
		_, err = io.WriteString(c.out, text.String())
	}
	c.printNodeWarnings(changes, warned)
	return err
}

// fetchNodeChanges calls the RPC method of a command. With --repeat-steps, it appends the argument repeat_steps.
func (c *control) fetchNodeChanges(ctx context.Context, in *invocation, args []any) ([]ops.NodeChange, any, error) {
	method := "ops." + strings.ReplaceAll(in.name, "-", "_")
	if in.isSet("repeat-steps") {
		changes, raw, err := fetchRaw[[]ops.NodeChange](ctx, c, method, append(slices.Clip(args), true)...)
		if !lacksRepeatSteps(err) {
			return changes, raw, err
		}
	}
	return fetchRaw[[]ops.NodeChange](ctx, c, method, args...)
}

// printNodeWarnings prints each warning that is not in warned yet, and returns the extended list.
func (c *control) printNodeWarnings(changes []ops.NodeChange, warned []string) []string {
	for _, change := range changes {
		for _, warning := range change.Warnings {
			if !slices.Contains(warned, warning) {
				fmt.Fprintln(c.errOut, "warning:", console.Sanitize(warning))
				warned = append(warned, warning)
			}
		}
	}
	return warned
}

// printDrainedNodes lists the drained nodes as advice beside the output of status. It prints nothing for a server
// that runs the original Supervisor or Supvisors.
func (c *control) printDrainedNodes(ctx context.Context) {
	reasons, _ := c.callRecords(ctx, "supvisors.get_instance_reasons")
	for _, r := range reasons {
		if r.boolean("drained") {
			c.advisef("%s: %s", r.text("nick_identifier"), r.text("reason"))
		}
	}
}

// formatNodeChange returns a line for each process that a drain affects, and a last line with the state of the
// node. moved is true if the command has waited for the moves. ok is false if any line reports an error.
func formatNodeChange(change ops.NodeChange, moved bool) (text string, ok bool) {
	var b strings.Builder
	node := console.Sanitize(change.Node)
	state := change.State
	stay := 0
	ok = change.Error == "" && len(change.Failures()) == 0
	for _, p := range change.Processes {
		name := console.Sanitize(p.Name)
		there := console.Sanitize(p.Node)
		reason := console.Sanitize(p.Reason)
		switch {
		case there == node:
			stay++
			reason = "stays: " + reason
			fallthrough
		case reason != "":
			fmt.Fprintf(&b, "%s %s: ERROR (%s)\n", node, name, reason)
		case moved:
			fmt.Fprintf(&b, "%s %s: moved to %s\n", node, name, there)
		default:
			fmt.Fprintf(&b, "%s %s: moves to %s\n", node, name, there)
		}
	}
	switch note := console.Sanitize(change.Note); {
	case change.Error != "":
		fmt.Fprintf(&b, "%s: ERROR (%s)\n", node, console.Sanitize(change.Error))
	case note != "":
		fmt.Fprintf(&b, "%s: %s; %s\n", node, strings.ToLower(state), note)
	case stay > 0 && moved:
		fmt.Fprintf(&b, "%s: drained, but %d of its programs stay\n", node, stay)
	default:
		fmt.Fprintf(&b, "%s: %s\n", node, strings.ToLower(state))
	}
	return b.String(), ok
}
