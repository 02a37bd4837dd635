package dashboard

import (
	"encoding/json"
	"net/http"
	"net/url"
	"slices"

	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// routeAccess lists the access level that POST routes require. A POST route that is not listed requires
// rpc.Admin.
var needs = map[string]rpc.Access{
	"POST /ui/api/stream/{conn}":   rpc.Read,
	"POST /ui/api/forecast":        rpc.Read,
	"POST /ui/api/ops/{deed}":      rpc.Read, // the RPC method authorizes, and logs rejections in the history
	"POST /ui/api/config/{method}": rpc.Read, // the RPC method authorizes the call
	"POST /ui/api/jobs":            rpc.Act,  // the minimum; serveNewJob checks each action
}

// restrictedRoutes lists the routes that are open to users who may access only some programs, each with a check
// of the query. All other routes are forbidden to these users.
var partial = map[string]func(who caller.Caller, q url.Values) bool{
	"GET /ui":                  anything,
	"/ui/":                     anything,
	"GET /ui/static/{name...}": anything,
	// The handlers of these routes filter out programs that the user may not access.
	"GET /ui/api/snapshot":         anything,
	"GET /ui/api/stream":           anything,
	"POST /ui/api/stream/{conn}":   anything,
	"GET /ui/api/jobs":             anything,
	"POST /ui/api/jobs":            anything,
	"GET /ui/api/moments":          anything,
	"GET /ui/api/sequences":        anything,
	"GET /ui/api/previews":         anything,
	"GET /ui/api/rules":            anything,
	"GET /ui/api/ops/{question}":   anything,
	"POST /ui/api/ops/{deed}":      anything,
	"GET /ui/api/signout":          anything,
	"POST /ui/api/forecast":        anything,
	"GET /ui/api/log":              namesOwn,
	"GET /ui/api/log/file":         namesOwn,
	"GET /ui/api/log/search":       namesOwn,
	"GET /ui/api/config":           namesOwn,
	"GET /ui/api/runs":             namesOwn,
	"GET /ui/api/checks":           namesOwn,
	"POST /ui/api/config/{method}": anything, // the RPC methods reject other programs
	"GET /ui/api/stats": func(who caller.Caller, q url.Values) bool {
		return q.Get("process") == "" || namesOwn(who, q)
	},
	"GET /ui/api/usage": func(who caller.Caller, q url.Values) bool {
		return !slices.ContainsFunc(rpc.SplitList(q.Get("process")),
			func(name string) bool { return !ownLog(who, name, "") })
	},
	"GET /ui/api/plan": func(who caller.Caller, q url.Values) bool {
		return (q.Get("process") != "" || q.Get("app") != "") &&
			(q.Get("process") == "" || who.May(q.Get("process"))) && (q.Get("app") == "" || who.MayAll(q.Get("app")))
	},
}

func anything(caller.Caller, url.Values) bool { return true }

func namesOwn(who caller.Caller, q url.Values) bool {
	return ownLog(who, q.Get("process"), q.Get("channel"))
}

// mayReadLog reports whether the user may read a log. Users restricted to some programs may never read the
// daemon's log.
func ownLog(who caller.Caller, name, channel string) bool {
	return who.Programs == "" || name != "" && channel != "main" && who.May(process.ParseNamespec(name).String())
}

// requirePermission wraps h so that it responds with 403 to users who may not use the route.
func permitted(pattern string, h http.HandlerFunc) http.HandlerFunc {
	need, declared := needs[pattern]
	if !declared {
		need = rpc.Read
		if len(pattern) > 5 && pattern[:5] == "POST " {
			need = rpc.Admin
		}
	}
	allows := partial[pattern]
	return func(w http.ResponseWriter, r *http.Request) {
		if fault := rpc.Permit(r.Context(), need); fault != nil {
			refuse(w, http.StatusForbidden, fault.Text)
			return
		}
		if who := caller.From(r.Context()); who.Programs != "" && (allows == nil || !allows(who, r.URL.Query())) {
			refuse(w, http.StatusForbidden, notOwn)
			return
		}
		h(w, r)
	}
}

// outOfScopeText is the error for a program that the user may not access. The text does not reveal whether the
// program exists.
const notOwn = "FORBIDDEN: this user has only some programs"

// scope filters API documents down to the processes that a user may access.
type own struct{ caller.Caller }

func ownOf(r *http.Request) own { return own{caller.From(r.Context())} }

func (o own) all() bool { return o.Programs == "" }

// filter returns the elements for which keep returns true. For an unrestricted user it returns list unchanged.
func filter[T any](o own, list []T, keep func(*T) bool) []T {
	if o.all() {
		return list
	}
	kept := []T{}
	for _, one := range list {
		if keep(&one) {
			kept = append(kept, one)
		}
	}
	return kept
}

func (o own) snapshot(s *Snapshot) *Snapshot {
	if s != nil && !o.all() {
		s.Nodes, s.Applications = filter(o, s.Nodes, o.node), filter(o, s.Applications, o.application)
		s.Jobs, s.Moments = filter(o, s.Jobs, o.job), filter(o, s.Moments, o.moment)
	}
	return s
}

func (o own) node(n *Node) bool {
	n.Held = filter(o, n.Held, func(name *string) bool { return o.May(*name) })
	n.Locks = filter(o, n.Locks, func(name *string) bool { return o.MayAll(*name) })
	return true
}

// filterApplication removes the processes that the user may not access, and reports whether any remain. It also
// clears the application-wide status unless the user may access the whole application.
func (o own) application(a *Application) bool {
	if !o.MayAll(a.Name) {
		a.Verdict = ""
		a.Formula = ""
		a.Partial = true
	}
	a.Processes = filter(o, a.Processes, func(p *Process) bool { return o.May(p.Name) })
	return len(a.Processes) > 0
}

func (o own) moment(m *Moment) bool {
	switch {
	case m.Process != "":
		return o.May(m.Process)
	case m.App != "":
		return o.MayAll(m.App)
	}
	return m.Kind == "cluster"
}

// allowsJob reports whether the user requested the job or may access its target.
func (o own) job(j *Job) bool {
	return j.User == nameOf(o.Caller) || o.request(j.JobRequest) && j.Target != ""
}

// allowsRequest reports whether the user may access the target of r. An action without a target applies only to
// the user's own programs.
func (o own) request(r JobRequest) bool {
	if o.all() {
		return true
	}
	if name := processOf(r); name != "" {
		return o.May(process.ParseNamespec(name).String())
	}
	switch r.Action {
	case "start_all", "stop_all", "start_group", "stop_group", "restart_group", "enable", "disable":
		// The RPC methods themselves skip or reject programs that the user may not access.
		return true
	}
	return appOf(r) != "" && o.MayAll(appOf(r))
}

func (o own) sequence(s *Sequence) bool {
	s.Steps = filter(o, s.Steps, func(one *Step) bool { return o.May(one.Process) })
	return len(s.Steps) > 0
}

func (o own) place(p *Place) bool { return o.May(p.Process) }

// filterMessage returns a stream event reduced to what the user may see. It returns false if the event must not
// be sent at all.
func (o own) message(m message) (message, bool) {
	if o.all() {
		return m, true
	}
	switch m.event {
	case "change":
		return narrowed(m, func(c *Change) bool {
			c.Nodes, c.Applications = filter(o, c.Nodes, o.node), filter(o, c.Applications, o.application)
			c.Gone = filter(o, c.Gone, func(name *string) bool { return o.MaySome(*name) })
			return true
		})
	case "moment":
		return narrowed(m, o.moment)
	case "sequence":
		return narrowed(m, o.sequence)
	case "job":
		return narrowed(m, o.job)
	case "stats":
		return narrowed(m, func(s *Stats) bool {
			for name := range s.Processes {
				if !o.May(name) {
					delete(s.Processes, name)
				}
			}
			return true
		})
	case "hello", "log", "resync": // these events are created for this user
		return m, true
	}
	return m, false
}

// filterDocument decodes a broadcast event, applies keep to it and encodes the result. It returns false if the
// event must be dropped.
func narrowed[T any](m message, keep func(*T) bool) (message, bool) {
	var document T
	if json.Unmarshal(m.data, &document) != nil || !keep(&document) {
		return m, false
	}
	return message{event: m.event, data: encode(document)}, true
}

// allowsLogs reports whether the user may follow all of the logs.
func (o own) watching(logs []LogWatch) bool {
	return !slices.ContainsFunc(logs, func(l LogWatch) bool { return !ownLog(o.Caller, l.Process, l.Channel) })
}
