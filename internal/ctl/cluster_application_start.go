package ctl

import (
	"context"
	"time"

	operation "github.com/supvisors/supvisors/internal/api/control"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/rpc"
)

// startApplication starts or restarts one application, and prints the outcome.
func (c *control) startApplication(ctx context.Context, in *invocation, name string) error {
	start, err := c.requestApplicationStart(ctx, in, name)
	switch {
	case err != nil:
		return c.reportStartFault(ctx, name, err)
	case start.OK && start.Code != 0: // Supervisor's start also prints ALREADY_STARTED with the status 0.
		c.printDiagnostic("%s: ERROR (%s)", name, start.Error)
	case start.Code != 0:
		err = c.reportStartFault(ctx, name, &rpc.Fault{Code: start.Code, Text: start.Error})
	case len(start.Failures)+len(start.Problems) == 0:
		err = c.printCallResult(name+" "+in.resultPrefix, start.OK)
	}
	c.reportRequiredFailures(start.Failures)
	if len(start.Failures) > 0 && start.Code == rpc.AlreadyStarted {
		c.notef("%s was partly running, so nothing was started. To start the rest, run: supervisorctl start %[1]s", name)
	}
	for _, problem := range start.Problems {
		c.printFailure(problem)
	}
	return err
}

// requestApplicationStart lets the daemon start an application. If the server cannot do that, or an upgrade interrupts
// it, the client makes the same calls itself.
func (c *control) requestApplicationStart(
	ctx context.Context, in *invocation, name string,
) (start ops.ApplicationStart, err error) {
	request := ops.ApplicationRequest{
		Name:      name,
		Strategy:  startingStrategies[in.strategy],
		IsRestart: in.name == "restart_application",
	}
	server := c.forNode(c.node)
	if c.node == "" {
		if err := c.prepareCall(in.method); err != nil {
			return start, err
		}
		calledAt := time.Now()
		err = c.callOnce(ctx, ops.StartApplicationMethod, &start, request)
		if isUpgrading(err) {
			server.interruptedAt = calledAt
		} else if !isFault(err, rpc.UnknownMethod) {
			return start, err
		}
	}
	call := func(ctx context.Context, _, method string, out any, args ...any) error {
		return server.call(ctx, method, out, args...)
	}
	return operation.StartApplication(ctx, call, request, in.strategy)
}

// reportRequiredFailures prints an error on standard error for each required program that is down. Any such program
// makes the command fail.
func (c *control) reportRequiredFailures(failures []ops.SequenceFailure) {
	for _, f := range failures {
		c.failOnStderr(exitGeneric, "%s: ERROR (the program is required, and %s)", f.Name, f.Reason)
	}
	if len(failures) > 0 {
		c.advice.recordFailedStart(failures[0].Name)
	}
}
