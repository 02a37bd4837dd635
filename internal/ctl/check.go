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

// checkSupervisor reports whether the server responds with the expected version of Supervisor's API.
func checkSupervisor(ctx context.Context, c *control) (bool, error) {
	return c.checkServer(ctx, "supervisor.getVersion", apiVersion, "", "Sorry, this version of supervisorctl",
		"Sorry, supervisord responded but did not recognize the supervisor namespace commands "+
			"that supervisorctl uses to control it.  "+

			"Please check that the [rpcinterface:supervisor] section is enabled "+
			"in the configuration file (see sample.conf).")
}

// checkForStatus is like checkSupervisor, but a failure sets the exit status that the LSB standard prescribes
// for an unknown status.
func checkForStatus(ctx context.Context, c *control) (bool, error) {
	ok, err := checkSupervisor(ctx, c)
	if err == nil && !ok {
		c.exitStatus = exitStatusUnknown
	}
	return ok, err
}

// checkDaemon is the check of native commands. It returns the error of a failed connection, for reportNative.
func checkDaemon(ctx context.Context, c *control) (bool, error) {
	var version string
	err := c.call(ctx, "supervisor.getVersion", &version)
	if isFault(err, rpc.UnknownMethod) || err == nil && version != apiVersion {
		return checkForStatus(ctx, c) // checkForStatus tells the user that the server has a different API.
	}
	return err == nil, err
}

// checkSupvisors reports whether the server responds with the expected version of the Supvisors API.
func checkSupvisors(ctx context.Context, c *control) (bool, error) {
	return c.checkServer(ctx, "supvisors.get_api_version", supvisorsVersion, "ERROR: ",
		"ERROR: this version of supvisorsctl",
		"ERROR: supervisord responded but did not recognize the supvisors namespace commands "+
			"that supervisorstl uses to control it. "+
			"Please check that the [rpcinterface:supvisors] section is enabled in the configuration file.")
}

// checkServer calls method, and reports whether it returns the wanted API version. Otherwise checkServer prints
// an error. The last three arguments are parts of the messages, which differ between Supervisor and Supvisors.
func (c *control) checkServer(
	ctx context.Context, method, wanted, prefix, clientName, unknownMethodText string,
) (bool, error) {
	var version string
	err := c.call(ctx, method, &version)
	c.isUnreachable = isConnectionRefused(err) || errors.Is(err, syscall.ENOENT)
	if c.isUnreachable {
		c.advice.recordError(err)
	}
	switch {
	case isFault(err, rpc.UnknownMethod):
		c.fail(exitUnimplemented, "%s", unknownMethodText)
	case isConnectionRefused(err):
		c.fail(exitPrivileges, "%s%s refused connection", prefix, c.serverURL)
	case errors.Is(err, syscall.ENOENT):
		c.fail(exitNotRunning, "%s%s no such file", prefix, c.serverURL)
	case err != nil:
		return false, err
	case version != wanted:
		c.fail(exitNotInstalled, "%s expects to talk to a server with API version %s, but the remote version is %s.",
			clientName, wanted, version)
	default:
		return true, nil
	}
	return false, nil
}
