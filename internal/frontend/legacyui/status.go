package legacyui

import (
	"net/http"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
)

// statusPage is the table of processes.
type statusPage struct {
	Message string
	Rows    []row
	Version string
	Year    int
}

// row is one process in the status table. Its links are relative, because a proxy may add a path prefix.
type row struct {
	Shade       bool
	State       string
	Class       string
	Description string
	Name        string
	Tail        string
	Links       []link
}

// link is an action link in a row. A link without a name is a hidden placeholder.
type link struct {
	Name string
	Href string
	New  bool // opens another tab
}

// rowSize estimates the bytes of memory per process that rendering and sending the page takes.
const rowSize = 4 << 10

// status serves the process table and runs the actions of its links. A HEAD request never runs an action.
func (p *Pages) status(w http.ResponseWriter, r *http.Request) {
	if actionName := field(r, "action"); actionName != "" && r.Method != http.MethodHead {
		p.runAction(w, r, actionName)
		return
	}
	now := time.Now()
	page := statusPage{Message: field(r, "message"), Version: p.Version, Year: now.Year()}
	user := caller.From(r.Context())
	processes := p.Processes()
	if err := p.Table.Reserve(r.Context(), int64(len(processes))*rowSize); err != nil {
		p.sendBusy(w, err)
		return
	}
	for _, proc := range processes {
		if user.MayAccess(proc.Info.Namespec().String()) {
			page.Rows = append(page.Rows, newRow(proc.Info, now, len(page.Rows)%2 == 1))
		}
	}
	p.show(w, http.StatusOK, page)
}

func newRow(i process.Info, now time.Time, shade bool) row {
	name := i.Namespec().String()
	r := row{
		Shade:       shade,
		State:       strings.ToLower(i.State.String()),
		Class:       class(i.State),
		Description: i.Description(now, time.Local),
		Name:        name,
		Tail:        "tail.html?processname=" + quote(name),
		Links:       links(name, i.State, !i.NextRun.IsZero()),
	}
	for _, problem := range doctor.Process(&i, now) {
		// A flapping or unhealthy process may be RUNNING, so mark it as an error explicitly.
		if problem.Check == doctor.Flapping || problem.Check == doctor.Unhealthy {
			r.Class = class(process.Fatal)
			r.Description = string(problem.Check) + ", " + r.Description
		}
	}
	return r
}

// class returns the CSS class for a process state.
func class(s process.State) string {
	switch s {
	case process.Running:
		return "statusrunning"
	case process.Fatal, process.Backoff:
		return "statuserror"
	}
	return "statusnominal"
}

// links returns the links of a process: two slots for state-dependent actions, followed by the log links.
func links(name string, s process.State, scheduled bool) []link {
	quoted := quote(name)
	do := func(text, actionName string) link {
		return link{Name: text, Href: "index.html?processname=" + quoted + "&action=" + actionName}
	}
	var first, second link
	switch s {
	case process.Running:
		first, second = do("Restart", "restart"), do("Stop", "stop")
	case process.Starting, process.Backoff:
		second = do("Stop", "stop")
	case process.Stopped, process.Exited, process.Fatal:
		first = do("Start", "start")
		if scheduled {
			second = do("Stop", "stop")
		}
	}
	return []link{
		first, second, do("Clear Log", "clearlog"),
		{Name: "Tail -f Stdout", Href: "logtail/" + quoted, New: true},
		{Name: "Tail -f Stderr", Href: "logtail/" + quoted + "/stderr", New: true},
	}
}
