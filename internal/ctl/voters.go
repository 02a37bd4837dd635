package ctl

import (
	"context"
	"strings"

	"github.com/supvisors/supvisors/internal/ctl/console"
)

func confirmVoters(ctx context.Context, c *control, in *invocation) error {
	confirmed, err := c.requireConfirmation(ctx, in,
		"If earlier voters are unreachable but still running, "+
			"exclusive processes will run twice.\nConfirm the voters of the configuration y/N? ")
	if err != nil || !confirmed {
		return err
	}
	var voters []string
	if err := c.call(ctx, "ops.confirm_voters", &voters); err != nil {
		return err
	}
	c.printf("the voters are %s; they grant leases once a majority of them is up",
		console.Sanitize(strings.Join(voters, ", ")))
	return nil
}
