package child

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/lib/safepath"
	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/process"
)

// Actor methods return these errors. They also pass on the errors of process.Machine unchanged, such as
// process.ErrAlreadyStarted and process.ErrNotRunning.
var (
	ErrClosed = errors.New("process is no longer managed")
	// ErrNoStdin means that the child has no stdin or has closed it.
	ErrNoStdin = errors.New("stdin is closed")
	// ErrStdinFull means that the child has not read earlier input and the buffer is full.
	ErrStdinFull = errors.New("stdin is full: the process has not read its earlier input")
	// ErrUnresponsive means that the timeout set by WithBusyTimeout has expired.
	ErrUnresponsive = errors.New("process does not respond")
)

// ErrNullStdin is returned for input to a process whose stdin is /dev/null.
var ErrNullStdin = errors.New("its standard input is /dev/null: set stdin=pipe to send it input")

// These errors are the possible values of CommandError.Kind.
var (
	ErrBadCommand    = errors.New("bad command line")
	ErrNotFound      = errors.New("command not found")
	ErrNotExecutable = errors.New("command not executable")
)

// CommandError reports, with Supervisor's message, why a command line cannot be run. It unwraps to its Kind.
type CommandError struct {
	Kind error // Kind is ErrBadCommand, ErrNotFound or ErrNotExecutable.
	Text string
}

func (e *CommandError) Error() string { return e.Text }
func (e *CommandError) Unwrap() error { return e.Kind }

// Fault returns the XML-RPC fault string that Supervisor's startProcess returns for this error.
func (e *CommandError) Fault() string {
	if e.Kind == ErrNotFound {
		return "NO_FILE: " + e.Text
	}
	return "NOT_EXECUTABLE: " + e.Text
}

// ParseCommandFault reverses CommandError.Fault. It returns nil for any other spawn error.
func ParseCommandFault(spawnErr string) error {
	for _, kind := range []error{ErrNotFound, ErrNotExecutable} {
		e := &CommandError{Kind: kind}
		if text, isKind := strings.CutPrefix(spawnErr, e.Fault()); isKind {
			e.Text = text
			return e
		}
	}
	return nil
}

// SpawnError reports a start that failed immediately. Text is the spawnerr value that clients see.
type SpawnError struct {
	Text string
	// IsExplanation is true if Text is only an explanation, without a leading Supervisor message.
	IsExplanation bool
	// Kind classifies an error of Spawner.Spawn, or is empty.
	Kind process.SpawnErrKind
}

func (e *SpawnError) Error() string { return e.Text }

// Explain appends the explanation contained in e.Text, if there is one, to another message.
func (e *SpawnError) Explain(words string) string {
	if e.IsExplanation {
		return appendCause(words, e.Text)
	}
	_, cause, _ := strings.Cut(e.Text, causeSeparator)
	return appendCause(words, cause)
}

// SignalError reports that the kernel refused to send a signal.
type SignalError struct {
	PID    int
	Signal syscall.Signal
	Err    error
}

func (e *SignalError) Error() string {
	return fmt.Sprintf("signal %s to pid %d: %v", unix.SignalName(e.Signal), e.PID, e.Err)
}
func (e *SignalError) Unwrap() error { return e.Err }

// spawnErrText formats an error from Spawner.Spawn or from opening a log as Supervisor's spawnerr, followed by
// an explanation.
func spawnErrText(name string, err error) string {
	var refused *SpawnError
	if errors.As(err, &refused) {
		return refused.Text
	}
	if safepath.AsRefused(err) != nil {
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
		return appendCause(fmt.Sprintf("Too many processes in process table to spawn '%s'", name),
			explainResourceError(errno))
	case errno == unix.EMFILE:
		return appendCause(fmt.Sprintf("too many open files to spawn '%s'", name), explainResourceError(errno))
	case forked:
		return appendCause(fmt.Sprintf("unknown error during fork for '%s': %s", name, errnoName(errno)),
			explainResourceError(errno))
	}
	cause := secret.RedactIndented(explainLogError(err))
	return appendCause(fmt.Sprintf("unknown error making dispatchers for '%s': %s", name, errnoName(errno)), cause)
}

// redactError returns err, or a redacted copy if err quotes a multi-line path. Such a path results from a
// wrongly indented configuration line, which may contain a secret.
func redactError(err error) error {
	if text := secret.RedactIndented(err.Error()); text != err.Error() {
		return errors.New(text + ": an indented line continues the path: remove the indentation")
	}
	return err
}
