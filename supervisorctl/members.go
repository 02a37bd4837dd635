package main

import (
	"context"

	"github.com/supvisors/supvisors/rpc"
)

func joinToken(ctx context.Context, c *control, in *invocation) error {
	var token string
	if err := c.call(ctx, "ops.join_token", &token, in.members); err != nil {
		return c.refused(in.name, err)
	}
	c.printf("%s", token)
	return nil
}

func revoke(ctx context.Context, c *control, in *invocation) error {
	node := in.names[0]
	really, err := c.confirm(ctx, "Really shut "+visible(node)+" out of the cluster y/N? ")
	if err != nil || !really {
		return err
	}
	if err := c.call(ctx, "ops.revoke", nil, node); err != nil {
		return c.refused(in.name, err)
	}
	c.printf("%s: revoked", visible(node))
	return nil
}

func rotateSecret(ctx context.Context, c *control, in *invocation) error {
	if err := c.call(ctx, "ops.rotate_secret", nil); err != nil {
		return c.refused(in.name, err)
	}
	c.printf("rotated")
	return nil
}

// refused tells why the daemon does not do what a command wants.
func (c *control) refused(name string, err error) error {
	switch _, fault := asFault(err); {
	case !fault:
		return err
	case isFault(err, rpc.IncorrectParameters):
		return c.complain(err)
	case isFault(err, rpc.BadName):
		c.fail(exitGeneric, "%s: ERROR (no such node)", visible(reason(err)))
	default:
		c.fail(exitGeneric, "%s: ERROR (%s)", name, visible(reason(err)))
	}
	return nil
}
