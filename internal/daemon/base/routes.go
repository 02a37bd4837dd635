package base

import (
	"net/http"
	"slices"

	"github.com/supvisors/supvisors/internal/config"
)

// Access says which clients may use a route.
type Access int

const (
	// Login admits clients that may log in at the listener. Cross-site requests may only read.
	Login Access = iota
	// Site is like Login, but the handler itself deals with cross-site requests.
	Site
	// XMLRPC is like Login, for XML-RPC clients.
	XMLRPC
	// REST is like Login, but errors are sent as JSON, and pages from cors_origins may use the route.
	REST
	// Key is for routes whose handler checks an API key or another credential itself.
	Key
	// Peer admits only signed requests from other cluster nodes. A standalone daemon rejects all requests.
	Peer

	// SelfAuthorizing marks a handler that checks the caller's role and permitted processes itself, as in
	// Login|SelfAuthorizing. On all other routes, users may only read, admins may do everything, and users that are
	// limited to some processes are rejected.
	SelfAuthorizing Access = 1 << 8
	// Verified marks a route that reveals files of the host: REST|Verified. See [auth.RequireVerified].
	Verified Access = 1 << 9
	// Essential marks a route without which the cluster cannot keep programs running: Peer|Essential. It stays open
	// while the node distrusts its peers, so its handler must refuse what a stranger could misuse.
	Essential Access = 1 << 10
)

// Kind returns the access without its flags.
func (a Access) Kind() Access { return a &^ (SelfAuthorizing | Verified | Essential) }

// A Route is an HTTP endpoint that a part serves.
type Route struct {
	Access Access
	// At returns the route's handler for a listener, or nil if that listener does not serve the route.
	At       func(*Listener) (http.Handler, error)
	Patterns []string
}

// Handle registers a handler on all listeners except dedicated REST listeners. The pattern is an exact path, or a
// prefix followed by "*". The longest matching pattern wins.
func (h *Hooks) Handle(pattern string, a Access, handler http.Handler) {
	h.HandleAt(a, func(l *Listener) (http.Handler, error) {
		if l.IsRESTOnly {
			return nil, nil
		}
		return handler, nil
	}, pattern)
}

// HandleAt registers patterns whose handler depends on the listener. The function at returns nil for a listener that
// does not serve them.
func (h *Hooks) HandleAt(a Access, at func(*Listener) (http.Handler, error), patterns ...string) {
	h.routes = append(h.routes, Route{Access: a, At: at, Patterns: patterns})
}

// Routes returns the routes that have been registered so far.
func (h *Hooks) Routes() []Route { return h.routes }

// HandleAPI registers a key-protected API on the listeners that name it in their apis option. On listeners without the
// Supvisors REST API, the handler also receives all unknown paths.
func (h *Hooks) HandleAPI(api string, at func(*Listener) (http.Handler, error), roots []string) {
	h.HandleAt(Key, func(l *Listener) (http.Handler, error) {
		if !l.Serves(api) {
			return nil, nil
		}
		return at(l)
	}, PatternsBelow(roots)...)
	h.HandleAt(Key, func(l *Listener) (http.Handler, error) {
		if !l.Serves(api) || l.Serves("supvisors") {
			return nil, nil
		}
		return at(l)
	}, "*")
}

// PatternsBelow returns patterns that match all paths whose first segment is one of roots.
func PatternsBelow(roots []string) (patterns []string) {
	for _, root := range roots {
		patterns = append(patterns, "/"+root, "/"+root+"/*")
	}
	return patterns
}

// A Listener describes a TCP port or Unix socket to the routes that it serves.
type Listener struct {
	// InetServer holds the listener's options. The address and TLS options are empty for a Unix socket.
	config.InetServer
	// IsRESTOnly is true for a dedicated REST listener, which a [rest:x] section configures.
	IsRESTOnly bool
	// Rest holds the options for REST clients. It is nil if the defaults apply.
	Rest *config.Rest
	// Names lists the host names by which browsers may reach the listener without a login.
	Names []string
	// RequiresLogin reports whether any users are configured, in which case clients must log in.
	RequiresLogin func() bool
}

// Serves reports whether l is a dedicated REST listener whose apis option names the API.
func (l *Listener) Serves(api string) bool { return l.IsRESTOnly && slices.Contains(l.Rest.APIs, api) }
