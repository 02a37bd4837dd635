package ctl

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/rpc"
)

// errLocalOnly is the error for an operation that the server cannot forward to another node.
var errLocalOnly = errors.New("this command cannot be forwarded to another node: run it on the node itself")

// runOnSelectedNodes runs a command in parallel on the nodes that --nodes selects, and prefixes each output
// line with its node. With --rolling, the nodes take turns, and the first failure ends the command.
func (c *control) runOnSelectedNodes(ctx context.Context, in *invocation) error {
	reachable, err := c.reachableNodes(ctx, in.text("nodes"))
	if err != nil {
		return err
	}
	if c.exitStatus != exitSuccess && in.name == "status" {
		c.exitStatus = exitStatusUnknown
	}
	if in.verb != "" && len(reachable) > 0 {
		return runVerbOnNodes(ctx, c, in, reachable)
	}
	// The locations are read once for all nodes, before any node acts.
	if in.needsLocations && len(reachable) > 0 {
		c.locations, err = c.locate(ctx)
		if err != nil {
			return err
		}
	}
	if !in.isSet("rolling") {
		return c.runOnNodes(ctx, in, reachable, len(reachable) > 1)
	}
	before := c.exitStatus
	for _, node := range reachable {
		c.exitStatus = exitSuccess
		if err := c.runOnNodes(ctx, in, []string{node}, len(reachable) > 1); err != nil || c.exitStatus != exitSuccess {
			return err
		}
	}
	c.exitStatus = before
	return nil
}

// runOnNodes runs a command on nodes in parallel, and prints their output when all have finished.
func (c *control) runOnNodes(ctx context.Context, in *invocation, reachable []string, isOneOfMany bool) error {
	controls := make([]*control, len(reachable))
	errs := make([]error, len(reachable))
	outputs := make([]bytes.Buffer, len(reachable))
	errOutputs := make([]bytes.Buffer, len(reachable))
	var all sync.WaitGroup
	for i, name := range reachable {
		nodeControl := *c
		nodeControl.node = name
		nodeControl.out = &outputs[i]
		nodeControl.errOut = &errOutputs[i]
		nodeControl.exitStatus = exitSuccess
		nodeControl.cachedProcesses = nil
		nodeControl.serverHasSupvisors = nil
		nodeControl.isOneOfMany = isOneOfMany
		controls[i] = &nodeControl
		all.Go(func() { errs[i] = nodeControl.execute(ctx, *in) })
	}
	all.Wait()
	var data []any
	for i, nodeControl := range controls {
		for line := range strings.Lines(errOutputs[i].String()) {
			fmt.Fprintf(c.errOut, "%s %s", nodeControl.node, line)
		}
		for line := range strings.Lines(outputs[i].String()) {
			if !c.printsJSON {
				fmt.Fprintf(c.out, "%s %s", nodeControl.node, line)
			} else if value, err := rpc.ParseJSON([]byte(line)); err == nil {
				data = append(data, tagWithNode(nodeControl.node, value))
			}
		}
		c.failed = c.failed || nodeControl.failed
		c.sawUnknownName = c.sawUnknownName || nodeControl.sawUnknownName
		if nodeControl.exitStatus != exitSuccess && c.exitStatus == exitSuccess {
			c.exitStatus = nodeControl.exitStatus
		}
	}
	if err := errors.Join(errs...); err != nil || !c.printsJSON {
		return err
	}
	return c.printJSON(append([]any{}, data...))
}

// tagWithNode wraps a JSON value in an object that names its node, unless the value names that node already.
func tagWithNode(node string, value any) any {
	if m, ok := value.(rpc.Map); ok && record(m).text("node") == node {
		return m
	}
	return rpc.Map{{Name: "node", Value: node}, {Name: "value", Value: value}}
}

// narrowToReachable returns the RPC options with "nodes" reduced to the nodes that respond. It prints an error
// for each other node. ok is false if no node responds.
func (c *control) narrowToReachable(ctx context.Context, members rpc.Map) (narrowed rpc.Map, ok bool, err error) {
	i := slices.IndexFunc(members, func(m rpc.Member) bool { return m.Name == "nodes" })
	if i < 0 {
		return members, true, nil
	}
	reachable, err := c.reachableNodes(ctx, members[i].Value.(string))
	narrowed = slices.Clone(members)
	narrowed[i].Value = strings.Join(reachable, ",")
	return narrowed, len(reachable) > 0, err
}

// reachableNodes returns the nicks of the selected nodes that respond, and prints an error for each other node.
func (c *control) reachableNodes(ctx context.Context, nodes string) (reachable []string, err error) {
	responses, err := fetch[[]ops.NodeAnswer](ctx, c, "ops.on", nodes, "supervisor.getState")
	for _, a := range responses {
		if text := a.Error; text != "" {
			c.failOnStderr(exitGeneric, "%s: ERROR (%s)", a.Node, text)
			continue
		}
		reachable = append(reachable, a.Node)
	}
	return reachable, c.reportBadArgument(ctx, err)
}

// callViaServer calls a method on c.node by asking the server to forward the call.
func (c *control) callViaServer(ctx context.Context, method string, out any, args []any) error {
	if args == nil {
		args = []any{}
	}
	var result any
	if err := c.callServer(ctx, "ops.on", &result, c.node, method, args); err != nil {
		return err
	}
	value, err := ops.SoleAnswer(c.node, result)
	if err != nil || out == nil {
		return err
	}
	return rpc.Assign(out, value)
}

// syncWriter serializes concurrent writes to w.
type syncWriter struct {
	mu sync.Mutex
	w  io.Writer
}

func (o *syncWriter) Write(p []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.w.Write(p)
}
