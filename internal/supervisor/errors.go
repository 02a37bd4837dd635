package supervisor

import (
	"errors"
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// The methods of Supervisor return these errors, as well as errors from the packages child and process. All are
// wrapped with the name of the process or group concerned.
var (
	ErrBadName             = errors.New("no such process or group")
	ErrAlreadyAdded        = errors.New("group is already active")
	ErrStillRunning        = errors.New("group has processes that run")
	ErrAbnormalTermination = errors.New("process ended before it was running")
	ErrShuttingDown        = errors.New("the daemon is shutting down")
	ErrOwnedByRollout      = errors.New("a roll-out owns the group until all its processes run the new version")
)

// ErrNoSchedule is returned by ResumeJob for a process that has no schedule.
var ErrNoSchedule = errors.New("it has no schedule")

// ErrReplicaArgs is returned by StartProcessArgs for a replica, which would lose the arguments on its next node.
var ErrReplicaArgs = errors.New("a replica takes no extra arguments; add them to the command option of its program")

// DependencyError reports that a start waits for a dependency that will not become ready unless a user
// intervenes. The start request stays pending.
type DependencyError struct {
	Missing   string
	Names     process.NameList // Names are the dependencies that Missing describes.
	BlockedBy string           // BlockedBy is the direct or indirect dependency that blocks the start.
}

// Error implements error.
func (e *DependencyError) Error() string {
	if slices.Contains(e.Names.Names(), e.BlockedBy) {
		return "it waits for " + e.Missing
	}
	return "it waits for " + e.Missing + ", which waits for " + e.BlockedBy
}

// Unwrap returns ErrAbnormalTermination, which is the error that clients of Supervisor expect.
func (e *DependencyError) Unwrap() error { return ErrAbnormalTermination }

// Result is the outcome for one process of an operation on several processes.
type Result struct {
	Group, Name string
	Err         error // Err is nil on success.
	// Resumed describes the process if it is a job and the start only resumed its schedule. Otherwise it is
	// nil.
	Resumed *process.Info
}
