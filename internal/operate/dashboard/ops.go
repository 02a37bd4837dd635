package dashboard

import (
	"encoding/json"
	"net/http"
	"net/url"
	"strconv"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/rpc"
)

// opsQueries maps the read-only ops.* methods that pages may call to functions that build their arguments from
// a URL query.
var opsQueries = map[string]func(url.Values) []any{
	"why":            nameArgument,
	"crashes":        flags,
	"token_list":     withJoinTokens,
	"fleet":          noArguments,
	"apps":           flags,
	"data":           flags,
	"replicas":       flags,
	"releases":       flags,
	"rollout_output": flags,
	"services":       flags,
	"owners":         noArguments,
	"voters":         noArguments,
	"secret_list":    nameArgument,
}

func nameArgument(q url.Values) []any { return []any{q.Get("name")} }

func withJoinTokens(url.Values) []any { return []any{rpc.Map{{Name: "join_tokens", Value: true}}} }

func noArguments(url.Values) []any { return nil }

// flags converts a URL query into the single options argument of an ops.* method.
func flags(q url.Values) []any {
	options := rpc.Map{}
	for name := range q {
		var value any = q.Get(name)
		switch name {
		case "names", "nodes":
			var list []any
			for _, part := range rpc.SplitList(q.Get(name)) {
				list = append(list, part)
			}
			value = list
		case "n", "serial", "seen":
			if n, err := strconv.Atoi(q.Get(name)); err == nil {
				value = n // an invalid number stays a string, which the method rejects
			}
		}
		options = append(options, rpc.Member{Name: name, Value: value})
	}
	return []any{options}
}

func (d *Dashboard) serveOpsQuery(w http.ResponseWriter, r *http.Request) {
	name := r.PathValue("question")
	arguments := opsQueries[name]
	if arguments == nil {
		writeError(w, http.StatusNotFound, "there is no query "+name)
		return
	}
	if name == "apps" { // Pages ask for the counts after each change, and receive the problems by their stream.
		r = r.WithContext(api.WithLatestProblems(r.Context()))
	}
	d.serveOpsMethod(w, r, name, arguments(r.URL.Query()))
}

func (d *Dashboard) serveOpsCommand(w http.ResponseWriter, r *http.Request) {
	name := r.PathValue("deed")
	if !ops.TraitsOf(ops.Prefix + name).IsDashboardAction {
		writeError(w, http.StatusNotFound, "there is no action "+name)
		return
	}
	var body json.RawMessage
	if !readJSON(w, r, &body) {
		return
	}
	value, _ := rpc.ParseJSON(body)
	arguments, ok := value.([]any)
	if !ok {
		writeError(w, http.StatusBadRequest, "the body is not a list of arguments")
		return
	}
	d.serveOpsMethod(w, r, name, arguments)
}

// statuses maps RPC fault codes to HTTP status codes. All other faults become 400.
var statuses = map[int]int{
	rpc.BadName:      http.StatusNotFound,
	rpc.Forbidden:    http.StatusForbidden,
	rpc.AlreadyAdded: http.StatusConflict,
}

// serveOpsMethod calls an ops.* method and responds with its result, as the REST API does. The method
// authorizes the caller.
func (d *Dashboard) serveOpsMethod(w http.ResponseWriter, r *http.Request, name string, arguments []any) {
	value, err := d.cfg.Table.Call(r.Context(), ops.Prefix+name, arguments)
	var data []byte
	if err == nil {
		data, err = rpc.AppendJSON(nil, value)
	}
	if err != nil {
		writeFault(w, err)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	w.Write(data) // fails only if the client has disconnected
}
