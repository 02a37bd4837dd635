package ctl

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"syscall"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/internal/lib/build"
	"github.com/supvisors/supvisors/rpc"
)

func shutdown(ctx context.Context, c *control, _ *invocation) error {
	confirmed, err := c.confirm(ctx, "Really shut the remote supervisord process down y/N? ")
	if err != nil || !confirmed {
		return err
	}
	err = c.call(ctx, "supervisor.shutdown", nil)
	c.isUnreachable = dialError(err) != nil
	switch {
	case isFault(err, rpc.ShutdownState):
		c.printf("ERROR: already shutting down")
	case isConnectionRefused(err):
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

func version(ctx context.Context, c *control, in *invocation) error {
	if in.isSet("client") { // --client works without a server.
		return c.printText("supervisorctl " + build.String())
	}
	if ok, err := checkSupervisor(ctx, c); err != nil || !ok {
		return err
	}
	var text string
	if err := c.call(ctx, "supervisor.getSupervisorVersion", &text); err != nil {
		return err
	}
	return c.printText(text)
}

// adviseProductVersion adds the daemon's own version on a terminal. It prints nothing if the daemon is Supervisor.
func adviseProductVersion(ctx context.Context, c *control, in *invocation) {
	if in.isSet("client") || c.printsJSON || c.exitStatus != exitSuccess || console.ScreenOf(c.out) == nil {
		return
	}
	if host, err := fetch[ops.HostInfo](ctx, c, "ops.host"); err == nil {
		c.advisef("The daemon is compatible with that version of Supervisor. %s runs supvisors %s.",
			cmp.Or(c.serverNode, "The server"), host.Version)
	}
}

// validateOpen checks the argument of open, with the same message as Supervisor.
func validateOpen(in *invocation) *usageError {
	scheme, _, _ := strings.Cut(strings.Join(in.names, " "), ":")
	if !slices.Contains([]string{"unix", "http", "https"}, strings.ToLower(scheme)) {
		return originalError(exitGeneric, "ERROR: url must be http:// or unix://")
	}
	return nil
}

// openServer implements the command open. It switches to another server and prints its status, without changing
// the exit status.
func openServer(ctx context.Context, c *control, in *invocation) error {
	c.switchServer(in.names[0])
	exit := c.exitStatus
	err := c.runCommand(ctx, c.commands.find("status"), nil)
	if !errors.Is(err, context.Canceled) {
		c.exitStatus = exit
	}
	return err
}
