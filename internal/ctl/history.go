package ctl

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/rpc"
)

// followWait is how many seconds the daemon may wait for something to tell before it answers.
const followWait = 30

func showHistory(ctx context.Context, c *control, in *invocation) error {
	nodes := in.text("nodes")
	if nodes == "" || !in.is("follow") {
		members, ok, err := c.toThose(ctx, in.members)
		if !ok {
			return err
		}
		return c.tellHistory(ctx, in, members)
	}
	known := rpc.Map{{Name: "names", Value: names(in.names)}, {Name: "nodes", Value: nodes}, {Name: "n", Value: 1}}
	if _, err := c.records(ctx, "ops.history", known); err != nil { // each node may have some of the names only
		return c.complain(err)
	}
	members := slices.DeleteFunc(slices.Clone(in.members), func(m rpc.Member) bool { return m.Name == "nodes" })
	return c.eachNode(ctx, nodes, func(one *control) error {
		return one.tellHistory(ctx, in, append(slices.Clone(members), rpc.Member{Name: "nodes", Value: one.node}))
	})
}

// tellHistory shows what the daemon has for these members of its argument, and with -f what follows.
func (c *control) tellHistory(ctx context.Context, in *invocation, members rpc.Map) error {
	ask := append(rpc.Map{{Name: "names", Value: names(in.names)}}, members...)
	last := 0
	if in.is("follow") {
		newest, err := c.records(ctx, "ops.history", rpc.Map{{Name: "n", Value: 1}})
		if err != nil {
			return err
		}
		for _, r := range newest {
			last = r.number("id")
		}
	}
	for first := true; first || in.is("follow"); first = false {
		question := ask
		if !first { // all that comes, however few were wanted of what there was
			question = slices.DeleteFunc(slices.Clone(ask), func(m rpc.Member) bool { return m.Name == "n" })
			question = append(question, rpc.Member{Name: "after", Value: last},
				rpc.Member{Name: "wait", Value: followWait})
		}
		records, err := c.records(ctx, "ops.history", question)
		if _, refused := asFault(err); err != nil && !refused && !first && ctx.Err() == nil { // the daemon may begin anew
			pause(ctx)
			records, err = c.records(ctx, "ops.history", question)
		}
		if c.node != "" && isFault(err, rpc.BadName) {
			return nil
		}
		if err != nil {
			return c.complain(err)
		}
		if first && in.given["n"] == 0 { // which is all for the daemon
			continue
		}
		for _, r := range records {
			last = max(last, r.number("id"))
			if err := c.tellEvent(in, r); err != nil {
				return err
			}
		}
	}
	return nil
}

// tellEvent shows a record of what has happened.
func (c *control) tellEvent(in *invocation, r record) error {
	if c.data {
		return c.printJSON(r)
	}
	c.printf("%s %s%s", moment(r.text("time"), in.is("utc")), in.nodeOf(r), console.Sanitize(r.text("text")))
	return nil
}

// nodeOf returns what stands before the text of a record if that may be of any node.
func (in *invocation) nodeOf(r record) string {
	if in.text("nodes") == "" {
		return ""
	}
	return console.Sanitize(r.text("node")) + " "
}

// showWhy asks all nodes, unless some are chosen.
func showWhy(ctx context.Context, c *control, in *invocation) error {
	if nodes := in.text("nodes"); nodes != "" && nodes != "all" && c.node == "" {
		return c.onNodes(ctx, in)
	}
	names, err := c.expand(ctx, ours, in.names)
	for i, name := range names {
		if i > 0 && !c.data {
			c.printf("")
		}
		if err := c.tellWhy(ctx, name); err != nil {
			return err
		}
	}
	return err
}

func (c *control) tellWhy(ctx context.Context, name string) error {
	ask := []any{name}
	if c.node != "" { // which does not ask the others then
		ask = append(ask, true)
	}
	why, err := c.record(ctx, "ops.why", ask...)
	if err == nil && why.text("state") == "" {
		err = rpc.NewFault(rpc.BadName, name)
	}
	if err != nil {
		return c.complain(err)
	}
	if c.data {
		return c.printJSON(why)
	}
	for line := range strings.SplitSeq(why.text("text"), "\n") {
		c.printf("%s", console.Sanitize(line))
	}
	return nil
}

// complain tells what the daemon did not take.
func (c *control) complain(err error) error {
	fault, ok := asFault(err)
	if !ok {
		return err
	}
	text := reason(err)
	node, isNode := fault.UnknownNode()
	switch {
	case isNode:
		c.unknownName = true
		c.refuse(exitGeneric, "%s: ERROR (no such node)", node)
	case fault.Code == rpc.BadName:
		name, _, _ := strings.Cut(text, "; ") // the name of a group has more behind it
		c.failUnknownName(exitGeneric, "%s: ERROR (no such process)%s", name, strings.TrimPrefix(text, name))
	case fault.Code == rpc.IncorrectParameters:
		c.refuse(exitInvalidArgs, "%s", fault.Text)
	default:
		return err
	}
	return nil
}

// printJSON prints a value on a line. Records are printed as the server has sent them.
func (c *control) printJSON(value any) error {
	switch records := value.(type) {
	case record:
		value = rpc.Map(records)
	case []record:
		all := make([]any, len(records))
		for i, r := range records {
			all[i] = rpc.Map(r)
		}
		value = all
	}
	line, err := rpc.AppendJSON(nil, value)
	if err == nil {
		_, err = c.out.Write(append(line, '\n'))
	}
	if errors.Is(err, os.ErrClosed) {
		return nil
	}
	return err
}

// moment shows a time of a record as people read it.
func moment(text string, utc bool) string {
	t, err := time.Parse(time.RFC3339Nano, text)
	if err != nil {
		return text
	}
	if utc {
		return t.UTC().Format("2006-01-02 15:04:05Z")
	}
	return t.Local().Format("2006-01-02 15:04:05")
}

func names(list []string) []any {
	all := make([]any, len(list))
	for i, name := range list {
		all[i] = name
	}
	return all
}
