package ctl

import (
	"context"
	"errors"
	"syscall"

	"github.com/supvisors/supvisors/rpc"
)

// apiVersion and supvisorsVersion are the versions of the XML-RPC interfaces that the commands are written for.
const (
	apiVersion       = "3.0"
	supvisorsVersion = "0.19"
)

// upcheck makes sure that a server with Supervisor's interface answers.
func upcheck(ctx context.Context, c *control) (bool, error) {
	return c.checkServer(ctx, "supervisor.getVersion", apiVersion, "", "Sorry, this version of supervisorctl",
		"Sorry, supervisord responded but did not recognize the supervisor namespace commands that supervisorctl uses to control it.  "+

			"Please check that the [rpcinterface:supervisor] section is enabled in the configuration file (see sample.conf).")
}

// statusCheck is upcheck with the exit status that LSB wants of "status".
func statusCheck(ctx context.Context, c *control) (bool, error) {
	ok, err := upcheck(ctx, c)
	if err == nil && !ok {
		c.exit = exitStatusUnknown
	}
	return ok, err
}

// clusterCheck makes sure that a server with Supvisors' interface answers.
func clusterCheck(ctx context.Context, c *control) (bool, error) {
	return c.checkServer(ctx, "supvisors.get_api_version", supvisorsVersion, "ERROR: ",
		"ERROR: this version of supvisorsctl",
		"ERROR: supervisord responded but did not recognize the supvisors namespace commands that supervisorstl uses to control it. "+
			"Please check that the [rpcinterface:supvisors] section is enabled in the configuration file.")
}

// checkServer asks for the version of an interface. The texts are those of the shell that Supervisor, or Supvisors, has for it.
func (c *control) checkServer(ctx context.Context, method, wanted, mark, shell, unknown string) (bool, error) {
	var version string
	err := c.call(ctx, method, &version)
	c.unreached = errors.Is(err, syscall.ECONNREFUSED) || errors.Is(err, syscall.ENOENT)
	switch {
	case isFault(err, rpc.UnknownMethod):
		c.fail(exitUnimplemented, "%s", unknown)
	case errors.Is(err, syscall.ECONNREFUSED):
		c.fail(exitPrivileges, "%s%s refused connection", mark, c.serverURL)
	case errors.Is(err, syscall.ENOENT):
		c.fail(exitNotRunning, "%s%s no such file", mark, c.serverURL)
	case err != nil:
		return false, err
	case version != wanted:
		c.fail(exitNotInstalled, "%s expects to talk to a server with API version %s, but the remote version is %s.",
			shell, wanted, version)
	default:
		return true, nil
	}
	return false, nil
}
