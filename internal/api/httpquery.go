package api

import (
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/rpc"
)

// These limits apply to reading a body that a route does not expect.
const (
	maxUnusedBody     = 200
	unusedBodyTimeout = 10 * time.Second
)

// ParseQuery parses the query of an upload or a stream so that each name has one value. It joins the values of the
// names in lists with commas. Unlike [url.URL.Query], it returns a fault for a malformed or contradictory field. It
// drops harmless fields.
func ParseQuery(rawQuery string, lists ...string) (url.Values, error) {
	query := url.Values{}
	for pair := range strings.SplitSeq(rawQuery, "&") {
		field, err := url.ParseQuery(pair)
		if err != nil {
			return nil, rpc.NewFault(rpc.IncorrectParameters, fmt.Sprintf("%.60q: %v", pair, err))
		}
		for name := range field {
			if !isHarmlessField(name, field.Get(name)) {
				query.Add(name, field.Get(name))
			}
		}
	}
	for name, values := range query {
		values = slices.Compact(values)
		if len(values) > 1 && !slices.Contains(lists, name) {
			return nil, rpc.NewFault(rpc.IncorrectParameters, fmt.Sprintf("%.60s is given twice with different values", name))
		}
		query.Set(name, strings.Join(values, ","))
	}
	return query, nil
}

// isHarmlessField reports whether a field is wait=true or the cache buster _, which all ops routes accept.
func isHarmlessField(name, value string) bool {
	return name == "_" || name == "wait" && slices.Contains([]string{"true", "1", "on"}, strings.ToLower(value))
}

// AcceptOnly passes a request to h if it has no body, and its query has only the given names, each with one value.
// Other requests get status 400.
func AcceptOnly(h http.HandlerFunc, names ...string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, err := readQueryOptions(w, r, names, nil); err != nil {
			writeHTTPFault(w, err)
			return
		}
		h(w, r)
	})
}

// readQueryOptions returns the query of a route that takes the given names and no body. See ParseQuery for lists.
func readQueryOptions(w http.ResponseWriter, r *http.Request, names, lists []string) (url.Values, error) {
	query, err := parseQueryOptions(r.URL.RawQuery, names, lists)
	if err != nil {
		return nil, err
	}
	if start, isEmpty := peekBody(w, r); !isEmpty {
		return nil, rpc.NewFault(rpc.IncorrectParameters, fmt.Sprintf("unexpected body %#q; %s", start, listOptions(names)))
	}
	return query, nil
}

// parseQueryOptions is like ParseQuery, but accepts only the given names.
func parseQueryOptions(rawQuery string, names, lists []string) (url.Values, error) {
	query, err := ParseQuery(rawQuery, lists...)
	for _, name := range slices.Sorted(maps.Keys(query)) {
		if !slices.Contains(names, name) {
			return nil, rpc.NewFault(rpc.IncorrectParameters, fmt.Sprintf("unknown option %.60q; %s", name, listOptions(names)))
		}
	}
	return query, err
}

func listOptions(names []string) string {
	if len(names) == 0 {
		return "this route has no options"
	}
	return "the options of the query are " + strings.Join(names, ", ")
}

// peekBody returns the start of a request's body. An empty JSON value counts as an empty body, because some clients
// send one with every request.
func peekBody(w http.ResponseWriter, r *http.Request) (start string, isEmpty bool) {
	if r.ContentLength == 0 {
		return "", true
	}
	conn := http.NewResponseController(w)
	_ = conn.SetReadDeadline(time.Now().Add(unusedBodyTimeout)) // Only in-memory writers lack deadlines.
	data, err := io.ReadAll(io.LimitReader(r.Body, maxUnusedBody))
	start = strings.TrimSpace(string(data))
	if err != nil || len(data) == maxUnusedBody || !slices.Contains([]string{"", "{}", "[]", "null"}, start) {
		return start, false
	}
	_ = conn.SetReadDeadline(time.Time{})
	return "", true
}

// writeHTTPFault rejects a request with a JSON error, in the same format as the REST routes.
func writeHTTPFault(w http.ResponseWriter, err error) {
	fault := rpc.AsFault(err)
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("X-Supvisors-Fault", rpc.FaultName(fault.Code))
	status := http.StatusBadRequest
	if fault.Code == rpc.Forbidden {
		status = http.StatusForbidden
	}
	w.WriteHeader(status)
	// Encoding a string and a number cannot fail, and a write error only means that the client has disconnected.
	data, _ := rpc.AppendJSON(nil, rpc.Map{{Name: "message", Value: fault.Text}, {Name: "code", Value: fault.Code}})
	w.Write(append(data, '\n'))
}
