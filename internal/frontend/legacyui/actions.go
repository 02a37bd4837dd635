package legacyui

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/api/control"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/rpc"
)

// action is an operation that a link on the status page triggers. It returns a result message in Supervisor's
// wording.
type action struct {
	needsProcess bool // set if the action requires a process name
	run          func(ctx context.Context, c *Config, name string) (message string)
}

var actions = map[string]action{
	"refresh":    {needsProcess: false, run: refresh},
	"stopall":    {needsProcess: false, run: stopAll},
	"restartall": {needsProcess: false, run: restartAll},
	"start":      {needsProcess: true, run: start},
	"stop":       {needsProcess: true, run: stop},
	"restart":    {needsProcess: true, run: restart},
	"clearlog":   {needsProcess: true, run: clearLog},
}

// runAction runs the requested action and redirects to the status page, which shows the result. The redirect
// keeps a reload from repeating the action.
func (p *Pages) runAction(w http.ResponseWriter, r *http.Request, actionName string) {
	a, known := actions[actionName]
	name := field(r, "processname")
	switch {
	case !known:
		p.fail(w, http.StatusBadRequest, "unknown action "+actionName)
		return
	case a.needsProcess && name == "":
		p.fail(w, http.StatusBadRequest, actionName+" needs a processname")
		return
	}
	if fault := rpc.Permit(r.Context(), rpc.Act); fault != nil {
		p.fail(w, http.StatusForbidden, fault.Text)
		return
	}
	if a.needsProcess && !caller.From(r.Context()).MayAccess(name) {
		p.fail(w, http.StatusForbidden, rpc.NewFault(rpc.Forbidden, "this user has no access to "+name).Text)
		return
	}
	switch p.checkOrigin(r) {
	case foreignOrigin:
		p.warnings.Warn(p.Log, "action of another site refused",
			"remote", r.RemoteAddr, "origin", r.Header.Get("Origin"), "referer", r.Referer())
		p.fail(w, http.StatusForbidden, "requests from pages of another site are not allowed")
		return
	case unknownOrigin:
		p.show(w, http.StatusOK, confirmPage{action: actionName, name: name})
		return
	}
	message := ""
	if a.needsProcess {
		message = p.checkProcessName(r.Context(), name)
	}
	if message == "" {
		message = a.run(r.Context(), &p.Config, name)
	}
	w.Header().Set("Location", "./?message="+quote(message))
	p.fail(w, http.StatusMovedPermanently, http.StatusText(http.StatusMovedPermanently))
}

// checkProcessName returns an error message unless name is a single process. The RPC methods would also accept
// "group:*".
func (p *Pages) checkProcessName(ctx context.Context, name string) string {
	_, err := p.Table.Call(ctx, "supervisor.getProcessInfo", []any{name})
	switch {
	case err == nil:
		return ""
	case rpc.AsFault(err).Code == rpc.BadName:
		return "No such process named " + name
	}
	return faultMessage(err)
}

func refresh(context.Context, *Config, string) string { return "Page refreshed at " + ctime() }

// operate runs an operation on this node, whose processes the page lists.
func operate(ctx context.Context, c *Config, verb ops.Verb, name string) ops.Report {
	runner := api.NewRunner(c.Supervisor, c.View, func(ctx context.Context, _, method string, args []any) (any, error) {
		return c.Table.Call(ctx, method, args)
	})
	report, err := runner.Complete(ctx, verb, ops.Request{Names: []string{name}, IsLocal: true})
	if err != nil && verb == ops.Restart { // The daemon is being upgraded, and the new binary completes the starts.
		return ops.Report{OK: true}
	}
	return report
}

func stopAll(ctx context.Context, c *Config, _ string) string {
	if err := operate(ctx, c, ops.Stop, "all").Err(); err != nil {
		return faultMessage(err)
	}
	return "All stopped at " + ctime()
}

// restartAll leaves it to the table on the page to show which starts have failed, as Supervisor does.
func restartAll(ctx context.Context, c *Config, _ string) string {
	if err := operate(ctx, c, ops.Restart, "all").Err(); err != nil {
		return faultMessage(err)
	}
	return "All restarted at " + ctime()
}

func start(ctx context.Context, c *Config, name string) string {
	return describeStart(operate(ctx, c, ops.Start, control.Literal(name)), name, "started")
}

func restart(ctx context.Context, c *Config, name string) string {
	return describeStart(operate(ctx, c, ops.Restart, control.Literal(name)), name, "restarted")
}

func stop(ctx context.Context, c *Config, name string) string {
	report := operate(ctx, c, ops.Stop, control.Literal(name))
	for _, e := range report.Events {
		if e.Status != rpc.Success {
			return faultMessage(e.Fault())
		}
	}
	if err := report.Err(); err != nil {
		return faultMessage(err)
	}
	return fmt.Sprintf("Process %s stopped", name)
}

// describeStart returns the message for the start or restart of one process.
func describeStart(report ops.Report, name, success string) string {
	for _, e := range report.Events {
		switch {
		case e.Kind == ops.EventRejected:
			return fmt.Sprintf("ERROR: Process %s: %s", name, e.Text)
		case e.Kind == ops.EventWarning:
			success += "; " + e.Text
		case e.IsFailure(), e.Status == rpc.AlreadyStarted:
			return startErrorMessage(name, e.Fault())
		}
	}
	if err := report.Err(); err != nil {
		return startErrorMessage(name, err)
	}
	return fmt.Sprintf("Process %s %s", name, success)
}

func clearLog(ctx context.Context, c *Config, name string) string {
	if _, err := c.Table.Call(ctx, "supervisor.clearProcessLogs", []any{name}); err != nil {
		return faultMessage(err)
	}
	return fmt.Sprintf("Log for %s cleared", name)
}

// startFaults maps RPC fault codes to the messages that the page shows for a failed start.
var startFaults = map[int]string{
	rpc.NoFile:              "no such file",
	rpc.NotExecutable:       "file not executable",
	rpc.AlreadyStarted:      "already started",
	rpc.SpawnError:          "spawn error",
	rpc.AbnormalTermination: "abnormal termination",
}

func startErrorMessage(name string, err error) string {
	text, ok := startFaults[rpc.AsFault(err).Code]
	if !ok {
		text = faultMessage(err)
	}
	return fmt.Sprintf("ERROR: Process %s: %s", name, text)
}

func faultMessage(err error) string {
	fault := rpc.AsFault(err)
	return fmt.Sprintf("unexpected rpc fault [%d] %s", fault.Code, fault.Text)
}

// ctime returns the local time in the format of C's ctime.
func ctime() string { return time.Now().Format(time.ANSIC) }

// quoting converts the output of url.QueryEscape to that of Python's urllib.parse.quote.
var quoting = strings.NewReplacer("+", "%20", "%2F", "/")

// quote escapes s for use in a URL, as Supervisor does.
func quote(s string) string { return quoting.Replace(url.QueryEscape(s)) }
