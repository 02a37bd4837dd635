package ctl

import (
	"context"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
)

func undeploy(ctx context.Context, c *control, in *invocation) error {
	name := in.names[0]
	question := "This stops " + name + ", and removes its versions, replica counts, " +
		"stopped states and secrets on all nodes.\nUndeploy y/N? "
	if confirmed, err := c.requireConfirmation(ctx, in, question); err != nil || !confirmed {
		return err
	}
	r, err := fetch[ops.Rollout](ctx, c, "ops.undeploy", name)
	if err != nil {
		return err
	}
	return c.showRollout(ctx, r, showOptions{subject: releaseSubject(name), began: time.Now()})
}
