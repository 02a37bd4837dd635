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

	"github.com/supvisors/supvisors/rpc"
)

// errElsewhere refuses what only the node itself can do.
var errElsewhere = errors.New("this works on the node itself only")

// onNodes runs a command on other nodes, all at once. Each line stands behind its node. With --rolling, the nodes take
// turns, and the first failure ends the command.
func (c *control) onNodes(ctx context.Context, in *invocation) error {
	there, err := c.nodesThere(ctx, in.text("nodes"))
	if err != nil {
		return err
	}
	if c.exit != exitSuccess && in.name == "status" {
		c.exit = exitStatusUnknown
	}
	if in.locates && len(there) > 0 { // once for all nodes, before any of them stops a process
		c.locations, err = c.locate(ctx)
		if err != nil {
			return err
		}
	}
	if !in.is("rolling") {
		return c.runOnNodes(ctx, in, there, len(there) > 1)
	}
	before := c.exit
	for _, node := range there {
		c.exit = exitSuccess
		if err := c.runOnNodes(ctx, in, []string{node}, len(there) > 1); err != nil || c.exit != exitSuccess {
			return err
		}
	}
	c.exit = before
	return nil
}

// runOnNodes runs a command on nodes in parallel, and prints their output when all have finished.
func (c *control) runOnNodes(ctx context.Context, in *invocation, there []string, isOneOfMany bool) error {
	controls := make([]*control, len(there))
	errs := make([]error, len(there))
	outputs := make([]bytes.Buffer, len(there))
	complaints := make([]bytes.Buffer, len(there))
	var all sync.WaitGroup
	for i, name := range there {
		one := *c
		one.node = name
		one.out = &outputs[i]
		one.errOut = &complaints[i]
		one.exit = exitSuccess
		one.known = nil
		one.supvisors = nil
		one.isOneOfMany = isOneOfMany
		controls[i] = &one
		all.Go(func() { errs[i] = one.execute(ctx, *in) })
	}
	all.Wait()
	var data []any
	for i, one := range controls {
		for line := range strings.Lines(complaints[i].String()) {
			fmt.Fprintf(c.errOut, "%s %s", one.node, line)
		}
		for line := range strings.Lines(outputs[i].String()) {
			if !c.data {
				fmt.Fprintf(c.out, "%s %s", one.node, line)
			} else if value, err := rpc.ParseJSON([]byte(line)); err == nil {
				data = append(data, ofNode(one.node, value))
			}
		}
		c.failed = c.failed || one.failed
		c.unknownName = c.unknownName || one.unknownName
		if one.exit != exitSuccess && c.exit == exitSuccess {
			c.exit = one.exit
		}
	}
	if err := errors.Join(errs...); err != nil || !c.data {
		return err
	}
	return c.printJSON(append([]any{}, data...))
}

// ofNode returns a value with the node that it is from, which some tell themselves.
func ofNode(node string, value any) any {
	if m, ok := value.(rpc.Map); ok && record(m).text("node") == node {
		return m
	}
	return rpc.Map{{Name: "node", Value: node}, {Name: "value", Value: value}}
}

// toThose has what the daemon is asked go to those of its nodes that answer. The others are told; ok is false when there are none.
func (c *control) toThose(ctx context.Context, members rpc.Map) (asked rpc.Map, ok bool, err error) {
	i := slices.IndexFunc(members, func(m rpc.Member) bool { return m.Name == "nodes" })
	if i < 0 {
		return members, true, nil
	}
	there, err := c.nodesThere(ctx, members[i].Value.(string))
	asked = slices.Clone(members)
	asked[i].Value = strings.Join(there, ",")
	return asked, len(there) > 0, err
}

// nodesThere returns the nicks of the nodes that answer, and names the others on standard error.
func (c *control) nodesThere(ctx context.Context, nodes string) (there []string, err error) {
	answers, err := c.records(ctx, "ops.on", nodes, "supervisor.getState")
	for _, a := range answers {
		if text := a.text("error"); text != "" {
			c.refuse(exitGeneric, "%s: ERROR (%s)", a.text("node"), text)
			continue
		}
		there = append(there, a.text("node"))
	}
	return there, c.complain(err)
}

// callOn calls a method of the node that the control is for, through the one that it knows.
func (c *control) callOn(ctx context.Context, method string, out any, args []any) error {
	var answers []struct {
		Value any    `xmlrpc:"value"`
		Code  int    `xmlrpc:"code"`
		Error string `xmlrpc:"error"`
	}
	if args == nil {
		args = []any{}
	}
	if err := c.callHere(ctx, "ops.on", &answers, c.node, method, args); err != nil {
		return err
	}
	if len(answers) != 1 {
		return fmt.Errorf("%d answers from %s", len(answers), c.node)
	}
	switch a := answers[0]; {
	case a.Code != 0:
		return &rpc.Fault{Code: a.Code, Text: a.Error}
	case a.Error != "":
		return fmt.Errorf("%s: %s", c.node, a.Error)
	case out == nil:
		return nil
	default:
		return rpc.Assign(out, a.Value)
	}
}

// eachNode runs a command that goes on for ever on several nodes; each line is written as a whole.
func (c *control) eachNode(ctx context.Context, nodes string, run func(*control) error) error {
	there, err := c.nodesThere(ctx, nodes)
	if err != nil || len(there) == 0 {
		return err
	}
	ctx, end := context.WithCancel(ctx)
	defer end()
	out := &wholeWrites{w: c.out}
	ended := make(chan error, len(there))
	for _, name := range there {
		one := *c
		one.node = name
		one.out = out
		go func() { ended <- run(&one) }()
	}
	for range there {
		if err := <-ended; err != nil {
			return err
		}
	}
	return ctx.Err()
}

// wholeWrites lets several write to one, a Write after the other.
type wholeWrites struct {
	mu sync.Mutex
	w  io.Writer
}

func (o *wholeWrites) Write(p []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.w.Write(p)
}
