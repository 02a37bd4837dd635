package legacyui

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/rpc"
)

// action is what the links of the status page do. Its message tells what came of it, in Supervisor's words.
type action struct {
	one bool // about one process, whose name it gets
	run func(ctx context.Context, t Table, name string) (message string)
}

var actions = map[string]action{
	"refresh":    {one: false, run: refresh},
	"stopall":    {one: false, run: stopAll},
	"restartall": {one: false, run: restartAll},
	"start":      {one: true, run: start},
	"stop":       {one: true, run: stop},
	"restart":    {one: true, run: restart},
	"clearlog":   {one: true, run: clearLog},
}

// act does the action that is asked for and sends the browser back to the page, which shows the message. That is also what keeps a
// reload from doing it again.
func (p *Pages) act(w http.ResponseWriter, r *http.Request, word string) {
	a, known := actions[word]
	name := field(r, "processname")
	switch {
	case !known:
		p.fail(w, http.StatusBadRequest, "unknown action "+word)
		return
	case a.one && name == "":
		p.fail(w, http.StatusBadRequest, word+" needs a processname")
		return
	}
	if fault := rpc.Permit(r.Context(), rpc.Act); fault != nil {
		p.fail(w, http.StatusForbidden, fault.Text)
		return
	}
	if a.one && !caller.From(r.Context()).May(name) {
		p.fail(w, http.StatusForbidden, rpc.NewFault(rpc.Forbidden, "this user has no "+name).Text)
		return
	}
	switch p.judge(r) {
	case foreign:
		p.warnings.Warn(p.Log, "action of another site refused",
			"remote", r.RemoteAddr, "origin", r.Header.Get("Origin"), "referer", r.Referer())
		p.fail(w, http.StatusForbidden, "a page of another site must not do this")
		return
	case unknown:
		p.show(w, http.StatusOK, confirmPage{action: word, name: name})
		return
	}
	message := ""
	if a.one {
		message = p.missing(r.Context(), name)
	}
	if message == "" {
		message = a.run(r.Context(), p.Table, name)
	}
	w.Header().Set("Location", "./?message="+quote(message))
	p.fail(w, http.StatusMovedPermanently, http.StatusText(http.StatusMovedPermanently))
}

// missing is the message for a name that is not that of one process; the methods would take group:* too.
func (p *Pages) missing(ctx context.Context, name string) string {
	_, err := p.Table.Call(ctx, "supervisor.getProcessInfo", []any{name})
	switch {
	case err == nil:
		return ""
	case rpc.AsFault(err).Code == rpc.BadName:
		return "No such process named " + name
	}
	return unexpected(err)
}

func refresh(context.Context, Table, string) string { return "Page refreshed at " + ctime() }

func stopAll(ctx context.Context, t Table, _ string) string {
	if _, err := t.Call(ctx, "supervisor.stopAllProcesses", nil); err != nil {
		return unexpected(err)
	}
	return "All stopped at " + ctime()
}

// restartAll starts what it has stopped even if the client has gone. If the daemon is upgraded meanwhile, its next image does.
func restartAll(ctx context.Context, t Table, _ string) string {
	ctx, done := supervisor.ForRestart(rpc.Whole(ctx))
	defer done()
	obstacles, err := findStartObstacles(ctx, t, true)
	if err == nil {
		_, err = t.Call(ctx, "supervisor.stopAllProcesses", nil)
	}
	if err == nil {
		err = startAllExcept(ctx, t, obstacles)
	}
	if err != nil && err != rpc.ErrTryAgain {
		return unexpected(err)
	}
	return "All restarted at " + ctime()
}

func start(ctx context.Context, t Table, name string) string {
	if refusal := refuseSecondCopy(ctx, t, name); refusal != "" {
		return refusal
	}
	if _, err := t.Call(ctx, "supervisor.startProcess", []any{name}); err != nil {
		return notStarted(name, err)
	}
	return fmt.Sprintf("Process %s started", name)
}

func stop(ctx context.Context, t Table, name string) string {
	if _, err := t.Call(ctx, "supervisor.stopProcess", []any{name}); err != nil {
		return unexpected(err)
	}
	return fmt.Sprintf("Process %s stopped", name)
}

// restart starts a process that did not run, too, and one that it has stopped as restartAll does.
func restart(ctx context.Context, t Table, name string) string {
	if refusal := refuseSecondCopy(ctx, t, name); refusal != "" {
		return refusal
	}
	ctx, done := supervisor.ForRestart(rpc.Whole(ctx))
	defer done()
	_, err := t.Call(ctx, "supervisor.stopProcess", []any{name})
	if err == nil || rpc.AsFault(err).Code == rpc.NotRunning {
		_, err = t.Call(ctx, "supervisor.startProcess", []any{name})
	}
	if err != nil && err != rpc.ErrTryAgain {
		return notStarted(name, err)
	}
	return fmt.Sprintf("Process %s restarted", name)
}

func clearLog(ctx context.Context, t Table, name string) string {
	if _, err := t.Call(ctx, "supervisor.clearProcessLogs", []any{name}); err != nil {
		return unexpected(err)
	}
	return fmt.Sprintf("Log for %s cleared", name)
}

// startFaults are the faults for which the page has words of its own.
var startFaults = map[int]string{
	rpc.NoFile:              "no such file",
	rpc.NotExecutable:       "file not executable",
	rpc.AlreadyStarted:      "already started",
	rpc.SpawnError:          "spawn error",
	rpc.AbnormalTermination: "abnormal termination",
}

func notStarted(name string, err error) string {
	text, ok := startFaults[rpc.AsFault(err).Code]
	if !ok {
		text = unexpected(err)
	}
	return fmt.Sprintf("ERROR: Process %s: %s", name, text)
}

func unexpected(err error) string {
	fault := rpc.AsFault(err)
	return fmt.Sprintf("unexpected rpc fault [%d] %s", fault.Code, fault.Text)
}

// ctime is the local time as C writes it.
func ctime() string { return time.Now().Format(time.ANSIC) }

// quoting makes of Go's form of a query what Python's quote makes.
var quoting = strings.NewReplacer("+", "%20", "%2F", "/")

// quote writes a text so that it can be part of an address.
func quote(s string) string { return quoting.Replace(url.QueryEscape(s)) }
