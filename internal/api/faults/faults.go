package faults

import (
	"errors"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
	"github.com/supvisors/supvisors/rpc"
)

// subjectError attaches the name of a process or group, as the client spelled it, to an error. Supervisor's
// fault texts include that name.
type subjectError struct {
	name string
	err  error
}

func (e *subjectError) Error() string { return e.name + ": " + e.err.Error() }
func (e *subjectError) Unwrap() error { return e.err }

// WithSubject attaches the name of the affected process or group to err. It returns nil if err is nil.
func WithSubject(name string, err error) error {
	if err == nil {
		return nil
	}
	return &subjectError{name: name, err: err}
}

// requestFaults maps each reason for which the cluster rejects a request to its RPC fault code.
var requestFaults = map[cluster.Reason]int{
	cluster.BadState:            rpc.BadSupvisorsState,
	cluster.BadName:             rpc.BadName,
	cluster.NotManaged:          rpc.NotManaged,
	cluster.AlreadyStarted:      rpc.AlreadyStarted,
	cluster.NotRunning:          rpc.NotRunning,
	cluster.StillRunning:        rpc.StillRunning,
	cluster.AbnormalTermination: rpc.AbnormalTermination,
	cluster.Failed:              rpc.Failed,
	cluster.NotApplicable:       rpc.NotApplicable,
	cluster.BadParameters:       rpc.IncorrectParameters,
}

// ErrBadSignal reports an invalid signal name or number. The invalid value is attached with WithSubject.
var ErrBadSignal = errors.New("no such signal")

// subjectFaults lists the errors whose fault text contains only the name of the affected process or group.
// Errors of a start or a stop must map to faults that Supervisor's own supervisorctl knows, because it aborts a
// list of names at any other fault.
var subjectFaults = []struct {
	err  error
	code int
}{
	{err: supervisor.ErrBadName, code: rpc.BadName},
	{err: child.ErrClosed, code: rpc.BadName}, // The group of the process was removed.
	{err: process.ErrHeld, code: rpc.BadName}, // The group of the process is being removed.
	{err: supervisor.ErrAlreadyAdded, code: rpc.AlreadyAdded},
	{err: supervisor.ErrStillRunning, code: rpc.StillRunning},
	{err: supervisor.ErrAbnormalTermination, code: rpc.AbnormalTermination},
	{err: process.ErrAlreadyStarted, code: rpc.AlreadyStarted},
	{err: process.ErrNotRunning, code: rpc.NotRunning},
	{err: process.ErrDisabled, code: rpc.Disabled},
	{err: child.ErrNoStdin, code: rpc.NoFile},
	{err: ErrBadSignal, code: rpc.BadSignal},
}

// bareFaults lists the errors whose fault text is only the name of the fault code.
var bareFaults = []struct {
	err  error
	code int
}{
	{err: supervisor.ErrShuttingDown, code: rpc.ShutdownState},
	{err: logfile.ErrBadArguments, code: rpc.BadArguments},
	{err: logfile.ErrFailed, code: rpc.Failed},
}

// From converts an error from a method handler to the RPC fault that the client receives. It returns nil for
// nil.
func From(err error) error {
	if err == nil {
		return nil
	}
	var (
		fault   *rpc.Fault
		request *cluster.RequestError
		subject *subjectError
		command *child.CommandError
		noFile  *logfile.NoFileError
		bad     *config.Error
		spawn   *child.SpawnError
		refused *child.RefusedError
		waits   *supervisor.DependencyError
	)
	name := ""
	if errors.As(err, &subject) {
		name = subject.name
	}
	switch {
	case errors.As(err, &fault):
		return fault
	case errors.As(err, &request):
		return rpc.NewFault(requestFaults[request.Reason], request.Text)
	case errors.As(err, &command):
		if errors.Is(err, child.ErrNotFound) {
			return rpc.NewFault(rpc.NoFile, command.Text)
		}
		return rpc.NewFault(rpc.NotExecutable, command.Text)
	case errors.As(err, &noFile):
		if noFile.Path == "" {
			return rpc.NewFault(rpc.NoFile)
		}
		return rpc.NewFault(rpc.NoFile, secret.RedactIndented(noFile.Path))
	case errors.As(err, &bad):
		return rpc.NewFault(rpc.CantReread, bad.Explained())
	case errors.As(err, &spawn):
		return rpc.NewFault(rpc.SpawnError, spawn.Explain(name))
	case errors.As(err, &refused):
		return rpc.NewFault(rpc.SpawnError, ops.WithHint(name, refused.Reason))
	case errors.As(err, &waits):
		return rpc.NewFault(rpc.AbnormalTermination, name+": "+waits.Error())
	case errors.Is(err, child.ErrUnresponsive) && errors.Is(err, supervisor.ErrAbnormalTermination):
		return rpc.NewFault(rpc.AbnormalTermination,
			ops.WithHint(name, "it does not respond: one of its files may be on an unresponsive disk"))
	case errors.Is(err, child.ErrNullStdin):
		return rpc.NewFault(rpc.NoFile, ops.WithHint(name, child.ErrNullStdin.Error()))
	case errors.Is(err, process.ErrUnknownState):
		return rpc.NewFault(rpc.AbnormalTermination,
			ops.WithHint(name, "the daemon may not signal it, and does not know whether it runs"))
	}
	for _, f := range subjectFaults {
		if errors.Is(err, f.err) {
			return rpc.NewFault(f.code, name)
		}
	}
	for _, f := range bareFaults {
		if errors.Is(err, f.err) {
			return rpc.NewFault(f.code)
		}
	}
	if subject != nil {
		// The wrapped error already contains the name, so the wrapper would repeat it.
		err = subject.err
	}
	return rpc.AsFault(err)
}

// OutOfScope returns the fault for a user who is restricted to programs that do not include name.
func OutOfScope(name string) error {
	return rpc.NewFault(rpc.Forbidden, "this user has no access to "+name)
}

// HasReason reports whether the cluster has rejected a request for the given reason.
func HasReason(err error, reason cluster.Reason) bool {
	rejection, ok := errors.AsType[*cluster.RequestError](err)
	return ok && rejection.Reason == reason
}
