package ctl

import (
	"context"

	"github.com/supvisors/supvisors/internal/ctl/console"
)

// notifyTest has the daemon send a test message. It ends with status 0 only if the receiver has accepted the message.
func notifyTest(ctx context.Context, c *control, in *invocation) error {
	name := in.names[0]
	if err := c.call(ctx, "ops.notify_test", nil, name); err != nil {
		return c.refusedOps(in, err)
	}
	c.printf("%s: accepted the test message", console.Sanitize(name))
	return nil
}
