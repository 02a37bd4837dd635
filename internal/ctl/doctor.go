package ctl

import (
	"context"

	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/rpc"
)

// examine ends with 2 for an error and 1 for a warning.
func examine(ctx context.Context, c *control, in *invocation) error {
	members, ok, err := c.toThose(ctx, in.members)
	if !ok {
		return err
	}
	found, err := c.records(ctx, "ops.doctor", append(rpc.Map{}, members...))
	if err != nil {
		return c.complain(err)
	}
	for _, p := range found {
		status := exitGeneric
		if p.text("severity") == "error" {
			status = exitInvalidArgs
		}
		c.exit = max(c.exit, status)
	}
	if c.data {
		return c.printJSON(found)
	}
	if len(found) == 0 && c.exit == exitSuccess {
		c.printf("nothing is wrong")
	}
	for _, p := range found {
		about := p.text("name")
		if about != "" {
			about += ": "
		}
		c.printf("%s (%s) %s%s%s", p.text("severity"), p.text("check"), in.nodeOf(p), console.Sanitize(about),
			console.Sanitize(p.text("problem")))
		c.printf("    %s", console.Sanitize(p.text("cure")))
	}
	return nil
}
