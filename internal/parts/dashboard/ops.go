package dashboard

import (
	"cmp"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"github.com/supvisors/supvisors/rpc"
)

// questions are the rows of ops.* that the pages ask, with what makes their arguments of a query.
var questions = map[string]func(url.Values) []any{
	"why":        func(q url.Values) []any { return []any{q.Get("name")} },
	"crashes":    flags,
	"token_list": noArguments,
	"fleet":      noArguments,
}

func noArguments(url.Values) []any { return nil }

// deeds are those that change something. Their arguments come as a list.
var deeds = []string{"token_create", "token_revoke"}

// flags makes the one argument of a row that takes the flags of its command.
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
		case "n":
			if n, err := strconv.Atoi(q.Get(name)); err == nil {
				value = n // else the row says what is wrong
			}
		}
		options = append(options, rpc.Member{Name: name, Value: value})
	}
	return []any{options}
}

func (d *Dashboard) serveQuestion(w http.ResponseWriter, r *http.Request) {
	name := r.PathValue("question")
	arguments := questions[name]
	if arguments == nil {
		refuse(w, http.StatusNotFound, "there is no question "+name)
		return
	}
	d.serveRow(w, r, name, arguments(r.URL.Query()))
}

func (d *Dashboard) serveDeed(w http.ResponseWriter, r *http.Request) {
	name := r.PathValue("deed")
	if !slices.Contains(deeds, name) {
		refuse(w, http.StatusNotFound, "there is no action "+name)
		return
	}
	var body json.RawMessage
	if !readJSON(w, r, &body) {
		return
	}
	value, _ := rpc.ParseJSON(body)
	arguments, ok := value.([]any)
	if !ok {
		refuse(w, http.StatusBadRequest, "the body is no list of arguments")
		return
	}
	d.serveRow(w, r, name, arguments)
}

// statuses are those of faults; that of others is 400.
var statuses = map[int]int{
	rpc.BadName:      http.StatusNotFound,
	rpc.Forbidden:    http.StatusForbidden,
	rpc.AlreadyAdded: http.StatusConflict,
}

// serveRow answers with the value of a row, as REST does. The row knows who may call it.
func (d *Dashboard) serveRow(w http.ResponseWriter, r *http.Request, name string, arguments []any) {
	value, err := d.cfg.Table.Call(r.Context(), "ops."+name, arguments)
	var data []byte
	if err == nil {
		data, err = rpc.AppendJSON(nil, value)
	}
	if err != nil {
		refuse(w, cmp.Or(statuses[rpc.AsFault(err).Code], http.StatusBadRequest), faultText(err))
		return
	}
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	w.Write(data) // an error means that the browser has gone
}
