package dispatch

import (
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/gorilla/mux"
)

// A Table maps paths and HTTP methods to routes of type R. Paths may have parameters in braces. A Table is safe
// for concurrent use once all routes are added.
type Table[R any] struct {
	router *mux.Router // router matches paths. Each mux route is named after its path template.
	verbs  map[string]map[string]*R
}

// NewTable returns a Table of the given routes. The endpoint function returns a route's path template and HTTP
// method. The Table keeps pointers into the routes slice.
func NewTable[R any](routes []R, endpoint func(*R) (path, verb string)) *Table[R] {
	t := &Table[R]{router: mux.NewRouter().UseEncodedPath(), verbs: map[string]map[string]*R{}}
	for i := range routes {
		path, verb := endpoint(&routes[i])
		t.Add(path, verb, &routes[i])
	}
	return t
}

// Add registers route for a path template and an HTTP method.
func (t *Table[R]) Add(path, verb string, route *R) {
	if t.verbs[path] == nil {
		t.verbs[path] = map[string]*R{}
		t.router.Path(path).Name(path)
	}
	t.verbs[path][verb] = route
}

// Match is the result of looking up a request in a Table.
type Match[R any] struct {
	Path   string            // Path is the matching path template, or "" if no path matches.
	Route  *R                // Route is nil if the path lacks the HTTP method. GET routes also serve HEAD.
	Params map[string]string // Params holds the path parameters, still URL-escaped.
	Allow  string            // Allow is the value for the Allow header if Route is nil.
}

// Find looks up the route for a request.
func (t *Table[R]) Find(r *http.Request) Match[R] {
	var match mux.RouteMatch
	if !t.router.Match(r, &match) {
		return Match[R]{}
	}
	m := Match[R]{Path: match.Route.GetName(), Params: match.Vars}
	verbs := t.verbs[m.Path]
	verb := r.Method
	if verb == http.MethodHead {
		verb = http.MethodGet
	}
	m.Route = verbs[verb]
	if m.Route == nil {
		m.Allow = allowHeader(verbs)
	}
	return m
}

// allowHeader returns the value of the Allow header for a path with the given routes.
func allowHeader[R any](verbs map[string]*R) string {
	list := append(slices.Sorted(maps.Keys(verbs)), http.MethodOptions)
	if verbs[http.MethodGet] != nil {
		list = append(list, http.MethodHead)
	}
	return strings.Join(list, ", ")
}
