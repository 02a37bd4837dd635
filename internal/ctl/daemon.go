package ctl

import (
	"context"
	"errors"
	"syscall"

	"github.com/supvisors/supvisors/rpc"
)

func shutdown(ctx context.Context, c *control, _ *invocation) error {
	confirmed, err := c.confirm(ctx, "Really shut the remote supervisord process down y/N? ")
	if err != nil || !confirmed {
		return err
	}
	err = c.call(ctx, "supervisor.shutdown", nil)
	switch {
	case isFault(err, rpc.ShutdownState):
		c.printf("ERROR: already shutting down")
	case errors.Is(err, syscall.ECONNREFUSED):
		c.fail(exitGeneric, "ERROR: %s refused connection (already shut down?)", c.serverURL)
	case errors.Is(err, syscall.ENOENT):
		c.fail(exitGeneric, "ERROR: %s no such file (already shut down?)", c.serverURL)
	case err != nil:
		return err
	default:
		c.printf("Shut down")
	}
	return nil
}

func reload(ctx context.Context, c *control, _ *invocation) error {
	confirmed, err := c.confirm(ctx, "Really restart the remote supervisord process y/N? ")
	if err != nil || !confirmed {
		return err
	}
	err = c.call(ctx, "supervisor.restart", nil)
	switch {
	case isFault(err, rpc.ShutdownState):
		c.fail(exitGeneric, "ERROR: already shutting down")
	case isFault(err, rpc.CantReread):
		c.fail(exitGeneric, "ERROR: %s", rpc.AsFault(err).Text)
	case err != nil:
		return err
	default:
		c.printf("Restarted supervisord")
	}
	return nil
}
