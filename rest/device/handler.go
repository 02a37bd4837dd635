package device

import (
	"cmp"
	"log/slog"
	"net/http"
	"strings"

	"github.com/supvisors/supvisors/rest/internal/door"
	"github.com/supvisors/supvisors/rest/internal/respond"
)

// Config is what a Handler serves, and to whom. Only Device is needed.
type Config struct {
	Device Device
	Door
	Log *slog.Logger // nil is slog.Default()
}

// Door admits clients without a key (Login, TrustLoopback and Hosts, Origins), and limits how long a body may take (BodyTimeout).
type Door = door.Door

// Handler is an http.Handler.
type Handler struct {
	cfg           Config
	authenticator *door.Authenticator
	routes        *door.Table[route]
}

// New returns the device API of a node. The error is an origin that is none.
func New(cfg Config) (*Handler, error) {
	cfg.Log = cmp.Or(cfg.Log, slog.Default())
	authenticator, err := door.New(cfg.Door, cfg.Log)
	if err != nil {
		return nil, err
	}
	h := &Handler{cfg: cfg, authenticator: authenticator, routes: door.NewTable[route]()}
	for i := range routes {
		h.routes.Add(routes[i].path, routes[i].verb, &routes[i])
	}
	return h, nil
}

// Roots returns what all paths of this API begin with, behind a slash. Of /supervisor/… those are of the fleet; the others are methods of Supervisor.
func Roots() []string {
	return []string{"ping", "v1", "v2", "supervisor/ping", "supervisor//ping", "supervisor/v1", "supervisor/v2"}
}

// Owns reports whether a path is one of this API. Of /supervisor/… that are those of the fleet; the others are methods of Supervisor.
//
// Deprecated: give a router the paths below Roots.
func Owns(path string) bool {
	path = strings.TrimPrefix(path, "/supervisor")
	return path == "/ping" || path == "/v1" || path == "/v2" || strings.HasPrefix(path, "/v1/") ||
		strings.HasPrefix(path, "/v2/")
}

// ServeHTTP implements http.Handler.
func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if h.authenticator.Refuses(r) {
		reply(w, inStatus, http.StatusForbidden, "a page of another site must not do this")
		return
	}
	h.serve(w, r, h.caller, false)
}

// ServeForwarded answers a request that another node of the cluster has forwarded for a caller with this scope. The calling code must have verified that
// the request came from that node. Such a request goes no further: the paths of the fleet do not exist for it.
func (h *Handler) ServeForwarded(w http.ResponseWriter, r *http.Request, scope Scope) {
	h.serve(w, r, func(*http.Request) (Scope, error) { return scope, nil }, true)
}

// serve answers a request of the caller that identify finds.
func (h *Handler) serve(
	w http.ResponseWriter, r *http.Request, identify func(*http.Request) (Scope, error), forwarded bool,
) {
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.Header().Set("Cache-Control", "no-store")
	match := h.find(r)
	if match.Path == "" || forwarded && match.Path == fleetPath {
		reply(w, inStatus, http.StatusNotFound, "Not found")
		return
	}
	if match.Route == nil {
		if !respond.Options(w, r, match.Allow) {
			reply(w, inStatus, http.StatusMethodNotAllowed, "Method not allowed")
		}
		return
	}
	c := &call{h: h, w: w, r: r, route: match.Route, params: match.Params, forwarded: forwarded}
	if err := c.do(identify); err != nil {
		c.fail(err)
	}
}

// find returns the route of a request, whose path may end in a slash.
func (h *Handler) find(r *http.Request) door.Match[route] {
	match := h.routes.Find(r)
	if path, slash := strings.CutSuffix(r.URL.EscapedPath(), "/"); match.Path == "" && slash {
		r = r.Clone(r.Context())
		r.URL.Path = strings.TrimSuffix(r.URL.Path, "/")
		r.URL.RawPath = path
		match = h.routes.Find(r)
	}
	return match
}

// Operates reports whether a user with the role operate may send a request although it acts.
func (h *Handler) Operates(r *http.Request) bool {
	route := h.find(r).Route
	return route != nil && route.access&operate != 0
}

// call is one request on its way.
type call struct {
	h *Handler
	w http.ResponseWriter
	r *http.Request
	*route
	params    map[string]string // of the path, escaped
	scope     Scope
	forwarded bool // by the fleet
}

// do checks what the caller may do, and does it.
func (c *call) do(identify func(*http.Request) (Scope, error)) (err error) {
	if c.access != open {
		c.scope, err = identify(c.r)
		if err != nil {
			return &unauthorized{why: err.Error()}
		}
		if !c.scope.may(c.access, c.looks()) {
			return errForeign
		}
	}
	if c.danger != "" && !c.h.cfg.Device.Allows(c.danger) {
		return &NotAllowed{What: c.danger}
	}
	return c.run(c)
}

// looks tells a request that only looks from one that acts.
func (c *call) looks() bool { return c.verb == http.MethodGet }
