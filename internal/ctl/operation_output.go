package ctl

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/rpc"
)

// wording has the messages and exit statuses of a verb.
type wording struct {
	// successText is printed after the name of the process if the action succeeds.
	successText string
	// faults maps the expected fault codes to the texts that are printed for them.
	faults map[int]string
	// printsRawFailure is set if the fault FAILED is printed as the server's text alone.
	printsRawFailure bool
	// noGroupStatus is the exit status for an unknown group.
	noGroupStatus int
}

var wordings = map[ops.Verb]wording{
	ops.Start: {
		successText:   "started",
		noGroupStatus: exitInvalidArgs,
		faults: map[int]string{
			rpc.BadName:             "no such process",
			rpc.NoFile:              "no such file",
			rpc.NotExecutable:       "file is not executable",
			rpc.AlreadyStarted:      "already started",
			rpc.SpawnError:          "spawn error",
			rpc.AbnormalTermination: "abnormal termination",
		},
	},
	ops.Stop: {
		successText:      "stopped",
		noGroupStatus:    exitGeneric,
		printsRawFailure: true,
		faults:           signalFaults,
	},
	ops.Signal: {
		successText:      "signalled",
		noGroupStatus:    exitGeneric,
		printsRawFailure: true,
		faults:           signalFaults,
	},
	ops.Clear: {
		successText: "cleared",
		faults:      map[int]string{rpc.BadName: "no such process", rpc.Failed: "failed"},
	},
}

var signalFaults = map[int]string{
	rpc.BadName:    "no such process",
	rpc.BadSignal:  "bad signal name",
	rpc.NotRunning: "not running",
}

// printEvent prints an event of an operation, and updates the exit status.
func printEvent(c *control, e ops.Event) error {
	mayBeAboutStart := e.Verb == ops.Start || e.Kind == ops.EventRejected
	if e.IsFailure() && isFailedStart(e.Status) && mayBeAboutStart {
		name, _, _ := strings.Cut(e.Name, " ") // The node of a replica may follow its name.
		c.advice.recordFailedStart(name)
	}
	switch e.Kind {
	case ops.EventRejected:
		c.fail(exitGeneric, "%s: ERROR (%s)", e.Name, console.Sanitize(e.Text))
	case ops.EventNoGroup:
		c.failUnknownName(wordings[e.Verb].noGroupStatus, "%s: ERROR (no such group)", e.Name)
	case ops.EventResult, ops.EventNoProcess:
		return printResult(c, e)
	case ops.EventAdvice:
		c.advisef("%s", e.Text)
	default:
		c.notef("%s", e.Text)
	}
	return nil
}

// printResult prints the result of an action on one process, and updates the exit status.
func printResult(c *control, e ops.Event) error {
	w, name, code, text := wordings[e.Verb], e.Name, e.Status, e.Text
	words, expected := w.faults[code]
	switch {
	case code == rpc.Success:
		instead := faultHint(text) // The daemon may have done something else, such as resume a job.
		c.printf("%s: %s", name, cmp.Or(instead, w.successText))
	case expected:
		c.sawUnknownName = c.sawUnknownName || code == rpc.BadName
		c.explainedNames[name] = faultHint(text) != ""
		c.printWithHint(name+": ERROR ("+words+")", name, faultHint(text))
		if code == rpc.BadSignal {
			c.adviseOnScreen("The first argument is a signal, such as HUP, USR1 or 15.")
		}
	case code == rpc.Failed && w.printsRawFailure:
		c.printf("%s", text)
	case code == rpc.Failed:
		c.printf("%s: ERROR (%s)", name, strings.TrimPrefix(text, "FAILED: "))
	case code == ops.StatusIncomplete:
		c.printf("%s: ERROR (%s)", name, console.Sanitize(text))
	case code == rpc.Disabled:
		c.printf("%s: ERROR disabled", name)
	case code == rpc.Forbidden:
		c.printf("%s: ERROR (%s)", name, strings.TrimPrefix(text, "FORBIDDEN: "))
	default:
		return pyError{class: "ValueError", text: fmt.Sprintf("Unknown result code %d for %s", code, name)}
	}
	if !e.IsFailure() {
		return nil
	}
	switch code {
	case rpc.SpawnError, rpc.AbnormalTermination, rpc.NotRunning:
		c.exitStatus = exitNotRunning
	default:
		c.exitStatus = exitGeneric
	}
	return nil
}
