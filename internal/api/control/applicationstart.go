package control

import (
	"context"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/rpc"
)

// Supvisors' methods succeed if any process of the application runs afterwards. The commands start_application and
// restart_application instead succeed if the start sequence has ended without the failure of a required program, and
// the application runs or has finished its work.

// StartApplication starts or restarts an application with the method of Supvisors, and decides whether that has
// succeeded. strategy is the value of request.Strategy in any form that the method takes. A fault is part of the
// outcome, and not an error.
func StartApplication(
	ctx context.Context, call CallFunc, request ops.ApplicationRequest, strategy any,
) (ops.ApplicationStart, error) {
	method := "supvisors.restart_application"
	var refusal error
	if !request.IsRestart {
		method = "supvisors.start_application"
		refusal = AwaitSilentNodes(ctx, call, request.Name+":*")
	}
	var reply bool
	if refusal == nil {
		refusal = call(ctx, "", method, &reply, strategy, request.Name)
	}
	if refusal != nil && faultCode(refusal) == 0 {
		return ops.ApplicationStart{}, refusal
	}
	if !maySucceedDespite(request, refusal) {
		return newApplicationStart(false, refusal), nil
	}
	var result ops.SequenceResult
	err := call(ctx, "", ops.SequenceResultMethod, &result, request.Name)
	switch code := faultCode(err); {
	case err == nil:
		return judgeSequence(request.Name, result, refusal), nil
	case refusal != nil, code == rpc.NotApplicable, code == rpc.UnknownMethod:
		// The reply is the whole result if the application has no start sequence, or if the server lacks the method.
		return newApplicationStart(refusal == nil && reply, refusal), nil
	case code != 0:
		return newApplicationStart(false, err), nil
	}
	return ops.ApplicationStart{}, err
}

func newApplicationStart(ok bool, refusal error) ops.ApplicationStart {
	start := ops.ApplicationStart{OK: ok, Failures: []ops.SequenceFailure{}, Problems: []ops.Event{}}
	if refusal != nil {
		fault := rpc.AsFault(refusal)
		start.Code, start.Error = fault.Code, fault.Text
	}
	return start
}

// maySucceedDespite reports whether the result of the sequence decides the outcome. refusal is the fault of Supvisors'
// method, or nil. BAD_SUPVISORS_STATE need not be a failure of a start: the cluster refuses starts in the state
// DISTRIBUTION, in which the Master may already be starting the application.
func maySucceedDespite(request ops.ApplicationRequest, refusal error) bool {
	code := faultCode(refusal)
	mayBeStarting := !request.IsRestart && code == rpc.BadSupvisorsState
	return refusal == nil || mayBeStarting || code == rpc.AlreadyStarted || code == rpc.NotRunning
}

// judgeSequence returns the outcome of a start whose sequence has ended with result.
func judgeSequence(name string, result ops.SequenceResult, refusal error) ops.ApplicationStart {
	code := faultCode(refusal)
	if isStarted(result, code) {
		if code != rpc.AlreadyStarted {
			refusal = nil
		}
		return newApplicationStart(true, refusal)
	}
	start := newApplicationStart(false, refusal)
	switch {
	case len(result.Failures) == 0 && refusal == nil:
		start.Problems = append(start.Problems, ops.Event{
			Kind:   ops.EventResult,
			Verb:   ops.Start,
			Name:   name,
			Status: ops.StatusIncomplete,
			Text:   "no program of its start sequence is running",
		})
	case code == rpc.BadSupvisorsState: // The fault is the whole reason.
	case result.Size == 1 && code == rpc.NotRunning: // The fault leaves no doubt about the program.
	default:
		start.Failures = append(start.Failures, result.Failures...)
	}
	return start
}

// isStarted reports whether an application is in the state that a start has asked for. code is that of the refusal.
func isStarted(result ops.SequenceResult, code int) bool {
	switch {
	case len(result.Failures) > 0:
		return false
	case code == rpc.NotRunning:
		return result.IsFinished
	case code == rpc.BadSupvisorsState: // Finished steps would be those of an earlier start.
		return result.IsUp
	}
	return result.IsUp || result.IsFinished
}
