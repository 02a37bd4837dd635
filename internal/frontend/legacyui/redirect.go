package legacyui

import (
	"net/http"
	"net/url"
	"strings"
)

// redirectTarget maps the URL of a Supvisors page to the corresponding dashboard URL, or returns "" for any
// other URL. Action parameters are dropped.
func redirectTarget(r *http.Request, self string) string {
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		return ""
	}
	q := r.URL.Query()
	node := url.PathEscape(q.Get("ident"))
	app := url.PathEscape(q.Get("appname"))
	if node == "" {
		node = url.PathEscape(self)
	}
	switch strings.TrimLeft(r.URL.Path, "/") {
	case "", "index.html":
		if q.Has("action") || q.Has("message") || q.Has("processname") {
			return "" // these parameters belong to Supervisor's status page
		}
		return "ui/"
	case "proc_instance.html":
		if group, name, ok := strings.Cut(q.Get("processname"), ":"); ok {
			return "ui/processes/" + url.PathEscape(group) + "/" + url.PathEscape(name) + "?node=" +
				url.QueryEscape(q.Get("ident"))
		}
		return "ui/nodes/" + node
	case "host_instance.html":
		return "ui/nodes/" + node + "/host"
	case "maintail.html":
		return "ui/nodes/" + node + "/log"
	case "application.html":
		if app == "" {
			return "ui/"
		}
		to := "ui/apps/" + app
		if strategy := q.Get("strategy"); strategy != "" {
			to += "?strategy=" + url.QueryEscape(strategy)
		}
		return to
	case "conciliation.html":
		return "ui/conflicts"
	}
	return ""
}
