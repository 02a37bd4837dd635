package ctl

import (
	"context"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/rpc"
)

// Supvisors' methods succeed if any process of the application runs afterwards. The commands start_application and
// restart_application instead succeed if the start sequence has ended without the failure of a required program, and
// the application runs or has finished its work.

// startApplication starts or restarts one application.
func (c *control) startApplication(ctx context.Context, in *invocation, name string) error {
	var reply any
	refusal := c.call(ctx, in.method, &reply, in.strategy, name)
	printReply := func() error {
		if refusal != nil {
			return c.reportStartFault(ctx, name, refusal)
		}
		return c.printCallResult(name+" "+in.resultPrefix, reply)
	}
	if !maySucceedDespite(in, refusal) {
		return printReply()
	}
	var result ops.SequenceResult
	if err := c.call(ctx, ops.SequenceResultMethod, &result, name); err != nil {
		// The reply is the whole result if the application has no start sequence, or if the server lacks the method.
		isComplete := refusal != nil || isFault(err, rpc.NotApplicable) || isFault(err, rpc.UnknownMethod)
		if printErr := printReply(); printErr != nil || isComplete {
			return printErr
		}
		return c.reportFault(name, err)
	}
	var err error
	hasSucceeded := isStarted(result, refusal)
	switch {
	case !hasSucceeded:
		err = printReply()
	case isFault(refusal, rpc.AlreadyStarted): // Supervisor's start also prints such an error with the status 0.
		c.printDiagnostic("%s: ERROR (%s)", name, rpc.AsFault(refusal).Text)
	default:
		err = c.printCallResult(name+" "+in.resultPrefix, true)
	}
	if !hasSucceeded {
		c.explainSequence(name, result, refusal)
	}
	return err
}

// explainSequence says on standard error why the start of an application has failed, and sets the exit status.
func (c *control) explainSequence(name string, result ops.SequenceResult, refusal error) {
	switch {
	case len(result.Failures) == 0 && refusal == nil:
		c.failOnStderr(exitGeneric, "%s: ERROR (no program of its start sequence is running)", name)
		return
	case len(result.Failures) == 0, isFault(refusal, rpc.BadSupvisorsState):
		return // The fault is the whole reason.
	case result.Size == 1 && isFault(refusal, rpc.NotRunning):
		return // The fault leaves no doubt about the program, so the output stays that of Supvisors.
	}
	c.reportRequiredFailures(result.Failures)
	if isFault(refusal, rpc.AlreadyStarted) {
		c.notef("%s was partly running, so nothing was started. To start the rest, run: supervisorctl start %[1]s", name)
	}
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

// maySucceedDespite reports whether the result of the sequence decides the exit status. refusal is the error of the
// command's method, or nil. BAD_SUPVISORS_STATE need not be a failure of start_application: the cluster refuses starts
// in the state DISTRIBUTION, in which the Master may already be starting the application.
func maySucceedDespite(in *invocation, refusal error) bool {
	mayBeStarting := in.name == "start_application" && isFault(refusal, rpc.BadSupvisorsState)
	return refusal == nil || mayBeStarting || isFault(refusal, rpc.AlreadyStarted) || isFault(refusal, rpc.NotRunning)
}

// isStarted reports whether an application is in the state that the command has asked for.
func isStarted(result ops.SequenceResult, refusal error) bool {
	switch {
	case len(result.Failures) > 0:
		return false
	case isFault(refusal, rpc.NotRunning):
		return result.IsFinished
	case isFault(refusal, rpc.BadSupvisorsState): // Finished steps would be those of an earlier start.
		return result.IsUp
	}
	return result.IsUp || result.IsFinished
}
