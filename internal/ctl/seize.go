package ctl

import (
	"context"

	"github.com/supvisors/supvisors/internal/ctl/console"
)

func seize(ctx context.Context, c *control, in *invocation) error {
	name := console.Sanitize(in.names[0])
	confirmed, err := c.requireConfirmation(ctx, in, name+" may still run on an unreachable node. "+
		"Then it runs twice, which can destroy data or devices.\nSeize it y/N? ")
	if err != nil || !confirmed {
		return err
	}
	if err := c.call(ctx, "ops.seize", nil, in.names[0]); err != nil {
		return err
	}
	c.printf("%s: seized; it runs without a token", name)
	return nil
}
