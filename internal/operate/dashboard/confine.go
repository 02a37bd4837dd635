package dashboard

import (
	"encoding/json"
	"net/http"
	"net/url"
	"slices"

	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// routeAccess lists the access level that routes require. If it is not listed, a POST route requires rpc.Admin, and
// any other rpc.Read.
var routeAccess = map[string]rpc.Access{
	"GET /ui/api/users":            rpc.Admin,
	"POST /ui/api/stream/{conn}":   rpc.Read,
	"POST /ui/api/forecast":        rpc.Read,
	"POST /ui/api/ops/{deed}":      rpc.Read, // the RPC method authorizes, and logs rejections in the history
	"POST /ui/api/config/{method}": rpc.Read, // the RPC method authorizes the call
	"POST /ui/api/jobs":            rpc.Act,  // the minimum; serveNewJob checks each action
	"POST /ui/api/batch":           rpc.Act,  // the same
}

// restrictedRoutes lists the routes that are open to users who may access only some programs, each with a check
// of the query. All other routes are forbidden to these users.
var restrictedRoutes = map[string]func(user caller.Caller, q url.Values) bool{
	"GET /ui":                  allowAlways,
	"/ui/":                     allowAlways,
	"GET /ui/static/{name...}": allowAlways,
	// The handlers of these routes filter out programs that the user may not access.
	"GET /ui/api/snapshot":         allowAlways,
	"GET /ui/api/stream":           allowAlways,
	"POST /ui/api/stream/{conn}":   allowAlways,
	"GET /ui/api/jobs":             allowAlways,
	"POST /ui/api/jobs":            allowAlways,
	"POST /ui/api/batch":           allowAlways,
	"GET /ui/api/activity":         allowAlways,
	"GET /ui/api/releases":         allowAlways,
	"GET /ui/api/app/failed":       allowAlways,
	"GET /ui/api/app/files":        allowAlways,
	"GET /ui/api/moments":          allowAlways,
	"GET /ui/api/sequences":        allowAlways,
	"GET /ui/api/previews":         allowAlways,
	"GET /ui/api/rules":            allowAlways,
	"GET /ui/api/ops/{question}":   allowAlways,
	"POST /ui/api/ops/{deed}":      allowAlways,
	"GET /ui/api/signout":          allowAlways,
	"POST /ui/api/forecast":        allowAlways,
	"GET /ui/api/log":              allowNamedProcess,
	"GET /ui/api/log/file":         allowNamedProcess,
	"GET /ui/api/log/search":       allowNamedProcess,
	"GET /ui/api/config":           allowNamedProcess,
	"GET /ui/api/runs":             allowNamedProcess,
	"GET /ui/api/checks":           allowNamedProcess,
	"POST /ui/api/config/{method}": allowAlways, // the RPC methods reject other programs
	"GET /ui/api/stats": func(user caller.Caller, q url.Values) bool {
		return q.Get("process") == "" || allowNamedProcess(user, q)
	},
	"GET /ui/api/usage": func(user caller.Caller, q url.Values) bool {
		return !slices.ContainsFunc(rpc.SplitList(q.Get("process")),
			func(name string) bool { return !mayReadLog(user, name, "") })
	},
	"GET /ui/api/plan": func(user caller.Caller, q url.Values) bool {
		return (q.Get("process") != "" || q.Get("app") != "") &&
			(q.Get("process") == "" || user.MayAccess(q.Get("process"))) &&
			(q.Get("app") == "" || user.MayAccessAll(q.Get("app")))
	},
}

func allowAlways(caller.Caller, url.Values) bool { return true }

func allowNamedProcess(user caller.Caller, q url.Values) bool {
	return mayReadLog(user, q.Get("process"), q.Get("channel"))
}

// mayReadLog reports whether the user may read a log. Users restricted to some programs may never read the
// daemon's log.
func mayReadLog(user caller.Caller, name, channel string) bool {
	return user.Programs == "" || name != "" && channel != "main" &&
		user.MayAccess(process.ParseNamespec(name).String())
}

// requirePermission wraps h so that it responds with 403 to users who may not use the route.
func requirePermission(pattern string, h http.HandlerFunc) http.HandlerFunc {
	need, declared := routeAccess[pattern]
	if !declared {
		need = rpc.Read
		if len(pattern) > 5 && pattern[:5] == "POST " {
			need = rpc.Admin
		}
	}
	allows := restrictedRoutes[pattern]
	return func(w http.ResponseWriter, r *http.Request) {
		if fault := rpc.Permit(r.Context(), need); fault != nil {
			writeError(w, http.StatusForbidden, fault.Text)
			return
		}
		if user := caller.From(r.Context()); user.Programs != "" && (allows == nil || !allows(user, r.URL.Query())) {
			writeError(w, http.StatusForbidden, outOfScopeText)
			return
		}
		h(w, r)
	}
}

// outOfScopeText is the error for a program that the user may not access. The text does not reveal whether the
// program exists.
const outOfScopeText = "FORBIDDEN: this user has access to only some programs"

// accessFilter narrows API documents down to the processes that a user may access.
type accessFilter struct{ caller.Caller }

func accessFilterOf(r *http.Request) accessFilter {
	return accessFilter{Caller: caller.From(r.Context())}
}

func (o accessFilter) isUnrestricted() bool { return o.Programs == "" }

// filter returns the elements for which keep returns true. For an unrestricted user it returns list unchanged.
func filter[T any](o accessFilter, list []T, keep func(*T) bool) []T {
	if o.isUnrestricted() {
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

func (o accessFilter) filterSnapshot(s *Snapshot) *Snapshot {
	if s != nil && !o.isUnrestricted() {
		s.Nodes, s.Applications = filter(o, s.Nodes, o.filterNode), filter(o, s.Applications, o.filterApplication)
		s.Jobs, s.Moments = filter(o, s.Jobs, o.allowsJob), filter(o, s.Moments, o.allowsEvent)
		s.Health = o.filterHealth(s.Health)
		s.Counts = o.filterCounts(s.Counts)
		o.filterCluster(&s.Cluster)
	}
	if s != nil {
		o.filterProblems(&s.Problems)
	}
	return s
}

func (o accessFilter) filterCluster(c *Cluster) {
	c.Loss = nil
	c.Disabled = filter(o, c.Disabled, func(p *DisabledProgram) bool { return o.MayAccess(p.Name) })
}

func (o accessFilter) filterNode(n *Node) bool {
	n.Held = filter(o, n.Held, func(name *string) bool { return o.MayAccess(*name) })
	n.Draining = filter(o, n.Draining, func(name *string) bool { return o.MayAccess(*name) })
	n.Locks = filter(o, n.Locks, func(name *string) bool { return o.MayAccessAll(*name) })
	return true
}

// filterApplication removes the processes that the user may not access, and reports whether any remain. It also
// clears the application-wide status unless the user may access the whole application.
func (o accessFilter) filterApplication(a *Application) bool {
	if !o.MayAccessAll(a.Name) {
		a.Verdict = ""
		a.Formula = ""
		a.Partial = true
	}
	a.Processes = filter(o, a.Processes, func(p *Process) bool { return o.MayAccess(p.Name) })
	return len(a.Processes) > 0
}

func (o accessFilter) allowsEvent(m *Moment) bool {
	switch {
	case m.Process != "":
		return o.MayAccess(m.Process)
	case m.App != "":
		return o.MayAccessAll(m.App)
	}
	return m.Kind == "cluster"
}

// allowsJob reports whether the user requested the job or may access its target. It removes the end of the log from
// another user's job, because that user may have read the lines of other programs in a shared file.
func (o accessFilter) allowsJob(j *Job) bool {
	if o.isUnrestricted() || j.User == nameOf(o.Caller) {
		return true
	}
	j.Tail = ""
	return o.allowsRequest(j.JobRequest) && j.Target != ""
}

// allowsRequest reports whether the user may access the target of r. An action without a target applies only to
// the user's own programs.
func (o accessFilter) allowsRequest(r JobRequest) bool {
	if o.isUnrestricted() {
		return true
	}
	if name := processOf(r); name != "" {
		return o.MayAccess(process.ParseNamespec(name).String())
	}
	switch r.Action {
	case "start_all", "stop_all", "start_group", "stop_group", "restart_group", "enable", "disable":
		// The RPC methods themselves skip or reject programs that the user may not access.
		return true
	}
	return appOf(r) != "" && o.MayAccessAll(appOf(r))
}

func (o accessFilter) filterSequence(s *Sequence) bool {
	s.Steps = filter(o, s.Steps, func(one *Step) bool { return o.MayAccess(one.Process) })
	return len(s.Steps) > 0
}

func (o accessFilter) allowsPlacement(p *Place) bool { return o.MayAccess(p.Process) }

// filterMessage returns a stream event reduced to what the user may see. It returns false if the event must not
// be sent at all.
func (o accessFilter) filterMessage(m message) (message, bool) {
	if o.isUnrestricted() && !m.hasProblems {
		return m, true
	}
	switch m.event {
	case "change":
		return filterDocument(m, func(c *Change) bool {
			c.Nodes, c.Applications = filter(o, c.Nodes, o.filterNode), filter(o, c.Applications, o.filterApplication)
			c.Gone = filter(o, c.Gone, func(name *string) bool { return o.MayAccessSome(*name) })
			c.Health = o.filterHealth(c.Health)
			c.Counts = o.filterCounts(c.Counts)
			if c.Cluster != nil && !o.isUnrestricted() {
				o.filterCluster(c.Cluster)
			}
			if c.Problems != nil {
				o.filterProblems(c.Problems)
			}
			return true
		})
	case "moment":
		return filterDocument(m, o.allowsEvent)
	case "sequence":
		return filterDocument(m, o.filterSequence)
	case "job":
		return filterDocument(m, o.allowsJob)
	case "stats":
		return filterDocument(m, func(s *Stats) bool {
			for name := range s.Processes {
				if !o.MayAccess(name) {
					delete(s.Processes, name)
				}
			}
			return true
		})
	case "hello", "log", "resync", "rollout", "output": // these events are created for this user
		return m, true
	}
	return m, false
}

// filterDocument decodes a broadcast event, applies keep to it and encodes the result. It returns false if the
// event must be dropped.
func filterDocument[T any](m message, keep func(*T) bool) (message, bool) {
	var document T
	if json.Unmarshal(m.data, &document) != nil || !keep(&document) {
		return m, false
	}
	return message{event: m.event, data: encode(document)}, true
}

// allowsLogs reports whether the user may follow all of the logs.
func (o accessFilter) allowsLogs(logs []LogWatch) bool {
	return !slices.ContainsFunc(logs, func(l LogWatch) bool { return !mayReadLog(o.Caller, l.Process, l.Channel) })
}
