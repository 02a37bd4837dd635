package supervisor

import (
	"errors"
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// Errors of the Supervisor. Those of package child and the refusals of package process are returned as they are, all wrapped
// with the name of what they are about.
var (
	ErrBadName             = errors.New("no such process or group")
	ErrAlreadyAdded        = errors.New("group is already active")
	ErrStillRunning        = errors.New("group has processes that run")
	ErrAbnormalTermination = errors.New("process ended before it was running")
	ErrEnding              = errors.New("the daemon is shutting down")
)

// ErrNoSchedule refuses to resume a process that is no job.
var ErrNoSchedule = errors.New("it has no schedule")

// NoFileError says that there is no log file to read or to clear.
type NoFileError struct{ Path string } // "" when none is configured

// Error implements error.
func (e *NoFileError) Error() string {
	if e.Path == "" {
		return "no log file is configured"
	}
	return "no log file " + e.Path
}

// WaitsError says that a start waits for a dependency that will not become ready unless a user acts. The request stays pending.
type WaitsError struct {
	Missing string
	Names   process.NameList // the dependencies that Missing lists
	Culprit string           // of that, or further down
}

// Error implements error.
func (e *WaitsError) Error() string {
	if slices.Contains(e.Names.Names(), e.Culprit) {
		return "it waits for " + e.Missing
	}
	return "it waits for " + e.Missing + ", and that for " + e.Culprit
}

// Unwrap tells what clients of Supervisor are told.
func (e *WaitsError) Unwrap() error { return ErrAbnormalTermination }

// Result is what became of one process in an operation on many.
type Result struct {
	Group, Name string
	Err         error // nil when it was done
	// Resumed is the process if it is a job of which a start has only resumed the schedule. It is nil otherwise.
	Resumed *process.Info
}
