package ctl

import (
	"context"

	"github.com/supvisors/supvisors/internal/ctl/console"
)

// notifyTest asks the daemon to send a test notification. It exits with 0 only if the receiver has accepted the
// message.
func notifyTest(ctx context.Context, c *control, in *invocation) error {
	name := in.names[0]
	if err := c.call(ctx, "ops.notify_test", nil, name); err != nil {
		return err
	}
	c.printf("%s: accepted the test message", console.Sanitize(name))
	return nil
}
