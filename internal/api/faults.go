package api

import (
	"errors"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/secret"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
	"github.com/supvisors/supvisors/rpc"
)

// subjectError is an error with the name of what it is about, as the caller wrote it: the faults of Supervisor repeat it.
type subjectError struct {
	name string
	err  error
}

func (e *subjectError) Error() string { return e.name + ": " + e.err.Error() }
func (e *subjectError) Unwrap() error { return e.err }

// about gives an error its subject; nil stays nil.
func about(name string, err error) error {
	if err == nil {
		return nil
	}
	return &subjectError{name: name, err: err}
}

// requestFaults gives each reason of the cluster core its fault code.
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

// errBadSignal refuses a word or number that is no signal; its subject is that word.
var errBadSignal = errors.New("no such signal")

// subjectFaults are the errors whose fault tells nothing but the subject. Those of a start or a stop are faults that Supervisor's own supervisorctl knows:
// any other one ends its work on a list of names.
var subjectFaults = []struct {
	err  error
	code int
}{
	{err: supervisor.ErrBadName, code: rpc.BadName},
	{err: child.ErrClosed, code: rpc.BadName}, // its group was removed
	{err: process.ErrHeld, code: rpc.BadName}, // its group is being removed
	{err: supervisor.ErrAlreadyAdded, code: rpc.AlreadyAdded},
	{err: supervisor.ErrStillRunning, code: rpc.StillRunning},
	{err: supervisor.ErrAbnormalTermination, code: rpc.AbnormalTermination},
	{err: process.ErrAlreadyStarted, code: rpc.AlreadyStarted},
	{err: process.ErrNotRunning, code: rpc.NotRunning},
	{err: process.ErrDisabled, code: rpc.Disabled},
	{err: child.ErrNoStdin, code: rpc.NoFile},
	{err: errBadSignal, code: rpc.BadSignal},
}

// bareFaults are the errors whose fault has no detail.
var bareFaults = []struct {
	err  error
	code int
}{
	{err: supervisor.ErrEnding, code: rpc.ShutdownState},
	{err: logfile.ErrBadArguments, code: rpc.BadArguments},
	{err: logfile.ErrFailed, code: rpc.Failed},
}

// asFault turns the error of a row into the fault that callers see; nil stays nil.
func asFault(err error) error {
	if err == nil {
		return nil
	}
	var (
		fault   *rpc.Fault
		request *cluster.RequestError
		subject *subjectError
		command *child.CommandError
		noFile  *supervisor.NoFileError
		bad     *config.Error
		spawn   *child.SpawnError
		refused *child.RefusedError
		waits   *supervisor.WaitsError
		upgrade *UpgradeError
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
		return rpc.NewFault(rpc.SpawnError, name+"; "+refused.Why)
	case errors.As(err, &upgrade):
		return rpc.NewFault(upgradeFaults[upgrade.Kind], upgrade.Text)
	case errors.As(err, &waits):
		return rpc.NewFault(rpc.AbnormalTermination, name+": "+waits.Error())
	case errors.Is(err, child.ErrSilent) && errors.Is(err, supervisor.ErrAbnormalTermination):
		return rpc.NewFault(rpc.AbnormalTermination,
			name+"; it does not answer: one of its files may be on a disk that stands still")
	case errors.Is(err, child.ErrNullStdin):
		return rpc.NewFault(rpc.NoFile, name+"; "+child.ErrNullStdin.Error())
	case errors.Is(err, process.ErrUnknownState):
		return rpc.NewFault(rpc.AbnormalTermination,
			name+"; the daemon may not signal it, and does not know whether it runs")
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
		err = subject.err // which names it already
	}
	return rpc.AsFault(err)
}
