package eventlog

import (
	"fmt"

	"github.com/supvisors/supvisors/internal/process"
)

// ProcessRecord converts a process state change to a record if clients of the Horizon agent API know such an
// event: the process is running, has stopped, or cannot be started. The source is the Agreement or Service of
// the process's application.
func ProcessRecord(c process.Change, source Source) (Record, bool) {
	name := c.Info.Namespec()
	var r Record
	switch c.Info.State {
	case process.Running:
		r = Record{Code: CodeContainerRunning, Message: fmt.Sprintf("Process %s is running (pid %d).", name, c.PID)}
	case process.Stopped:
		// The process was not running: the configuration was just loaded, or a restart was canceled.
		if c.From != process.Stopping {
			return Record{}, false
		}
		r = Record{Code: CodeContainerStopped, Message: fmt.Sprintf("Process %s was stopped.", name)}
	case process.Exited:
		r = Record{
			Code:    CodeContainerStopped,
			Message: fmt.Sprintf("Process %s has exited (%s).", name, describeExit(c.Info)),
		}
	case process.Fatal:
		r = Record{
			Severity: Error,
			Code:     CodeContainerStartError,
			Message:  fmt.Sprintf("Process %s could not be started: %s.", name, fatalReason(c.Info)),
		}
	default:
		return Record{}, false
	}
	r.Source = source
	return r, true
}

func describeExit(i process.Info) string {
	text := fmt.Sprintf("exit status %d", i.ExitStatus)
	if i.ExitStatus < 0 {
		text = "killed by a signal"
	}
	if i.Expected {
		return text + ", expected"
	}
	return text + ", not expected"
}

func fatalReason(i process.Info) string {
	if i.SpawnErr != "" {
		return i.SpawnErr
	}
	return "it exited too quickly"
}
