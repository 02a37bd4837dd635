package process

import (
	"fmt"
	"syscall"

	"github.com/supvisors/supvisors/internal/lib/posix"
)

// ExitText returns the exit code that clients see, which is -1 if a signal killed the process, and the text for
// Supervisor's log: "exit status 3" or "terminated by SIGSEGV (core dumped)".
func ExitText(status syscall.WaitStatus) (code int, text string) {
	switch {
	case status == Unwatched:
		return -1, "exit status unknown"
	case status.Exited():
		return status.ExitStatus(), fmt.Sprintf("exit status %d", status.ExitStatus())
	case status.Signaled():
		text = "terminated by " + SignalName(status.Signal())
		if status.CoreDump() {
			text += " (core dumped)"
		}
		return -1, text
	}
	return -1, fmt.Sprintf("unknown termination cause 0x%04x", rawStatus(status))
}

// shellSignalBase is added to a signal number to form the exit status that a shell reports for a killed
// process.
const shellSignalBase = 128

// shellStatus returns the exit code, or 128 plus the number of the signal. It returns 0 if the status is unknown.
func shellStatus(status syscall.WaitStatus) int {
	switch {
	case status == Unwatched:
		return 0
	case status.Signaled():
		return shellSignalBase + int(status.Signal())
	}
	return max(0, status.ExitStatus())
}

// SignalName returns the name of a signal with its "SIG", or "signal 42" for one without a name.
func SignalName(sig syscall.Signal) string {
	if name := posix.SignalName(sig); name != "" {
		return name
	}
	return fmt.Sprintf("signal %d", int(sig))
}
