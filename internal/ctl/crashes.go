package ctl

import (
	"context"
	"strconv"

	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/rpc"
)

func showCrashes(ctx context.Context, c *control, in *invocation) error {
	members, ok, err := c.toThose(ctx, in.members)
	if !ok {
		return err
	}
	reports, err := c.records(ctx, "ops.crashes", append(rpc.Map{{Name: "names", Value: names(in.names)}}, members...))
	if err != nil {
		return c.complain(err)
	}
	if c.data {
		return c.printJSON(reports)
	}
	for _, r := range reports {
		if err := c.tellEvent(in, r); err != nil {
			return err
		}
	}
	return nil
}

func showCrash(ctx context.Context, c *control, in *invocation) error {
	if in.text("nodes") != "" && c.node == "" {
		return c.onNodes(ctx, in)
	}
	number := 1
	if len(in.names) == 2 {
		var err error
		number, err = strconv.Atoi(in.names[1])
		if err != nil || number < 1 {
			c.refuse(exitInvalidArgs, "crash: %q is no number from 1 on", in.names[1])
			return nil
		}
	}
	names, err := c.expand(ctx, ours, in.names[:1])
	for _, name := range names {
		if err := c.tellCrash(ctx, name, number, in.is("utc")); err != nil {
			return err
		}
	}
	return err
}

func (c *control) tellCrash(ctx context.Context, name string, number int, utc bool) error {
	r, err := c.record(ctx, "ops.crash", name, number)
	if isFault(err, rpc.NoFile) {
		c.failUnknownName(exitGeneric, "%s: ERROR (no such crash report)", name)
		return nil
	}
	if err != nil {
		return c.complain(err)
	}
	if c.data {
		return c.printJSON(r)
	}
	c.printCrash(r, utc)
	return nil
}

func (c *control) printCrash(r record, utc bool) {
	c.printf("%s %s", moment(r.text("time"), utc), console.Sanitize(r.text("text")))
	c.printf("pid %d on %s, %.2f s of CPU, at most %.1f MB of memory", r.number("pid"), console.Sanitize(r.text("node")),
		r.seconds("cpu"), r.seconds("memory")/(1<<20))
	if core := r.text("core"); core != "" {
		c.printf("its memory is in %s", console.Sanitize(core))
	}
	if lines, _ := r.value("output").([]any); len(lines) > 0 {
		c.printf("its last lines:")
		margin := "    "
		if c.assistant {
			margin = "  | "
		}
		for _, line := range lines {
			c.printf("%s%s", margin, console.Sanitize(pyStr(line)))
		}
	}
	if around := r.structs("around"); len(around) > 0 {
		c.printf("what happened in the minute before and after:")
		for _, one := range around {
			c.printf("    %s %s", moment(one.text("time"), utc), console.Sanitize(one.text("text")))
		}
	}
}
