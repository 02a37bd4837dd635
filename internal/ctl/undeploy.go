package ctl

import (
	"context"
	"slices"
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

// undeployHint returns a hint if the command is remove, and names a deployed app. Otherwise it returns "".
func (c *control) undeployHint(ctx context.Context, in *invocation) string {
	if in.name != "remove" {
		return ""
	}
	apps, _ := fetch[[]ops.App](ctx, c, "ops.apps") // An error only means that there is no hint.
	for _, app := range apps {
		if app.Version > 0 && slices.Contains(in.names, app.Name) {
			return app.Name + " is a deployed app. To remove it from all nodes, write: undeploy " + app.Name
		}
	}
	return ""
}

// adviseOnRemoval runs after the command remove, which changes no file. It says how to remove an app or a program
// permanently.
func adviseOnRemoval(ctx context.Context, c *control, in *invocation) {
	if c.exitStatus == exitInvalidArgs || c.sawUnknownName || len(in.names) == 0 { // These errors have their own hints.
		return
	}
	if hint := c.undeployHint(ctx, in); hint != "" {
		c.suggest(in.command, hint)
		return
	}
	c.adviseOnScreen(`To remove a program permanently, delete its section. Then run "update", or "apply FOLDER" for a set.`)
}
