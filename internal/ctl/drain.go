package ctl

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/rpc"
)

func drain(ctx context.Context, c *control, in *invocation) error {
	nodes, ok := c.namedNodes(in)
	if !ok {
		return nil
	}
	if in.is("no-wait") || c.data {
		return c.changeNodes(ctx, in, nodes, !in.is("no-wait"))
	}
	changes, err := c.records(ctx, "ops.drain", nodes, false)
	if err != nil {
		return c.refusedNodes(in.name, err)
	}
	for _, change := range changes { // what goes wrong comes with the answer to the second call
		for _, p := range change.structs("processes") {
			if p.text("reason") == "" {
				c.printf("%s %s: moves to %s", console.Sanitize(change.text("node")), console.Sanitize(p.text("name")),
					console.Sanitize(p.text("node")))
			}
		}
	}
	return c.changeNodes(ctx, in, nodes, true)
}

func undrain(ctx context.Context, c *control, in *invocation) error {
	nodes, ok := c.namedNodes(in)
	if !ok {
		return nil
	}
	return c.changeNodes(ctx, in, nodes)
}

func removeNode(ctx context.Context, c *control, in *invocation) error {
	nodes, ok := c.namedNodes(in)
	if !ok {
		return nil
	}
	really, err := c.confirm(ctx, "Really remove "+console.Sanitize(nodes)+" from the cluster y/N? ")
	if err != nil || !really {
		return err
	}
	return c.changeNodes(ctx, in, nodes)
}

// namedNodes returns the nodes that a command is about with commas between them: --nodes may name them too.
func (c *control) namedNodes(in *invocation) (nodes string, ok bool) {
	names := in.names
	if more := in.text("nodes"); more != "" {
		names = append(names, more)
	}
	if len(names) == 0 {
		c.refuse(exitInvalidArgs, "%s: takes the nicks of nodes", in.name)
	}
	return strings.Join(names, ","), len(names) > 0
}

// changeNodes calls the method of a command and tells what has come of each node.
func (c *control) changeNodes(ctx context.Context, in *invocation, args ...any) error {
	method := "ops." + strings.ReplaceAll(in.name, "-", "_")
	changes, err := c.records(ctx, method, args...)
	if err != nil {
		return c.refusedNodes(in.name, err)
	}
	var text strings.Builder
	waits := len(args) < 2 || args[1] == true
	for _, change := range changes {
		lines, ok := nodeLines(change, waits)
		text.WriteString(lines)
		if !ok {
			c.exit = exitGeneric
		}
	}
	if c.data {
		return c.printJSON(changes)
	}
	_, err = io.WriteString(c.out, text.String())
	return err
}

// refusedNodes is refused for names of nodes: the daemon tells which there are.
func (c *control) refusedNodes(name string, err error) error {
	if isFault(err, rpc.BadName) {
		c.fail(exitGeneric, "%s: ERROR (%s)", name, console.Sanitize(reason(err)))
		return nil
	}
	return c.refused(name, err)
}

// tellDrained names the drained nodes on the error output: scripts know the lines of status. Other servers than ours have none.
func (c *control) tellDrained(ctx context.Context) {
	reasons, _ := c.records(ctx, "supvisors.get_instance_reasons")
	for _, r := range reasons {
		if r.truth("drained") {
			fmt.Fprintf(c.errOut, "%s: %s\n", console.Sanitize(r.text("nick_identifier")), console.Sanitize(r.text("reason")))
		}
	}
}

// nodeLines tells where the processes of a node are, then what has become of the node. moved tells that they have had time to move. ok is false if something went wrong.
func nodeLines(change record, moved bool) (text string, ok bool) {
	var b strings.Builder
	node := console.Sanitize(change.text("node"))
	state := change.text("state")
	stay := 0
	ok = change.text("error") == ""
	for _, p := range change.structs("processes") {
		name := console.Sanitize(p.text("name"))
		there := console.Sanitize(p.text("node"))
		why := console.Sanitize(p.text("reason"))
		switch {
		case there == node:
			stay++
			why = "stays: " + why
			fallthrough
		case why != "":
			ok = false
			fmt.Fprintf(&b, "%s %s: ERROR (%s)\n", node, name, why)
		case moved:
			fmt.Fprintf(&b, "%s %s: moved to %s\n", node, name, there)
		default:
			fmt.Fprintf(&b, "%s %s: moves to %s\n", node, name, there)
		}
	}
	switch note := console.Sanitize(change.text("note")); {
	case change.text("error") != "":
		fmt.Fprintf(&b, "%s: ERROR (%s)\n", node, console.Sanitize(change.text("error")))
	case note != "":
		fmt.Fprintf(&b, "%s: %s; %s\n", node, strings.ToLower(state), note)
	case stay > 0 && moved:
		fmt.Fprintf(&b, "%s: drained, but %d of its programs stay\n", node, stay)
	default:
		fmt.Fprintf(&b, "%s: %s\n", node, strings.ToLower(state))
	}
	return b.String(), ok
}
