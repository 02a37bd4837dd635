package child

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/safepath"
	"github.com/supvisors/supvisors/internal/secret"
)

// Errors of the actor. The refusals of process.Machine (process.ErrAlreadyStarted, process.ErrNotRunning …) are returned as
// they are.
var (
	ErrClosed    = errors.New("process is no longer managed")
	ErrNoStdin   = errors.New("stdin is closed")         // the child has none, or has closed it
	ErrStdinFull = errors.New("stdin takes no more")     // the child does not read what it was sent before
	ErrSilent    = errors.New("process does not answer") // see WithPatience
)

// ErrNullStdin refuses input for a process that reads /dev/null.
var ErrNullStdin = errors.New("its standard input is /dev/null: set stdin=pipe to send it input")

// Kinds of CommandError.
var (
	ErrBadCommand    = errors.New("bad command line")
	ErrNotFound      = errors.New("command not found")
	ErrNotExecutable = errors.New("command not executable")
)

// CommandError tells in Supervisor's words why a command line cannot be run. It unwraps to its kind.
type CommandError struct {
	Kind error // ErrBadCommand, ErrNotFound or ErrNotExecutable
	Text string
}

func (e *CommandError) Error() string { return e.Text }
func (e *CommandError) Unwrap() error { return e.Kind }

// Fault is the text of the fault that Supervisor's startProcess answers.
func (e *CommandError) Fault() string {
	if e.Kind == ErrNotFound {
		return "NO_FILE: " + e.Text
	}
	return "NOT_EXECUTABLE: " + e.Text
}

// SpawnError is a start that went wrong at once; Text is the spawnerr that clients see.
type SpawnError struct {
	Text          string
	IsExplanation bool // Text contains no words of Supervisor, only the cause
}

func (e *SpawnError) Error() string { return e.Text }

// Explain adds the cause that Text tells, if it does, to other words.
func (e *SpawnError) Explain(words string) string {
	if e.IsExplanation {
		return explained(words, e.Text)
	}
	_, cause, _ := strings.Cut(e.Text, because)
	return explained(words, cause)
}

// SignalError is a signal that the kernel refused to send.
type SignalError struct {
	PID    int
	Signal syscall.Signal
	Err    error
}

func (e *SignalError) Error() string {
	return fmt.Sprintf("signal %s to pid %d: %v", unix.SignalName(e.Signal), e.PID, e.Err)
}
func (e *SignalError) Unwrap() error { return e.Err }

// spawnErrText words the error of Spawner.Spawn, or of opening a log, as Supervisor's spawnerr, and adds the cause.
func spawnErrText(name string, err error) string {
	var refused *SpawnError
	if errors.As(err, &refused) {
		return refused.Text
	}
	if safepath.Refusal(err) != nil {
		return fmt.Sprintf("cannot start '%s': %v", name, redactError(err))
	}
	var errno syscall.Errno
	if !errors.As(err, &errno) {
		return fmt.Sprintf("unknown error making dispatchers for '%s': %v", name, redactError(err))
	}
	var call *os.SyscallError
	forked := errors.As(err, &call) && call.Syscall == "fork"
	switch {
	case forked && errno == unix.EAGAIN:
		return explained(fmt.Sprintf("Too many processes in process table to spawn '%s'", name), resourceCause(errno))
	case errno == unix.EMFILE:
		return explained(fmt.Sprintf("too many open files to spawn '%s'", name), resourceCause(errno))
	case forked:
		return explained(fmt.Sprintf("unknown error during fork for '%s': %s", name, errnoName(errno)),
			resourceCause(errno))
	}
	cause := secret.RedactIndented(logCause(err))
	return explained(fmt.Sprintf("unknown error making dispatchers for '%s': %s", name, errnoName(errno)), cause)
}

// redactError returns err, or a redacted substitute if err quotes a path that an indented option has continued.
func redactError(err error) error {
	if text := secret.RedactIndented(err.Error()); text != err.Error() {
		return errors.New(text + ": an indented line continues the path: remove the indentation")
	}
	return err
}
