package port

import (
	"cmp"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/access/auth"
	"github.com/supvisors/supvisors/internal/access/listener"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/rest"
	"github.com/supvisors/supvisors/rpc"
)

// authRoutes maps each kind of access to the authentication settings of its routes.
var authRoutes = map[base.Access]auth.Route{
	base.Login:  {API: caller.Page, SameSite: true},
	base.Site:   {API: caller.Page},
	base.XMLRPC: {API: caller.XMLRPC, SameSite: true},
	base.REST:   {API: caller.REST, JSON: true, SameSite: true},
	base.Key:    {API: caller.REST, JSON: true, HasAPIKeys: true},
}

// handler builds the HTTP handler with all routes that are served on this listener.
func (o *openListener) handler(routes []base.Route) (http.Handler, error) {
	handlers := map[string]http.Handler{}
	for _, r := range routes {
		h, err := r.At(&o.Listener)
		if err != nil {
			return nil, err
		}
		if h == nil {
			continue
		}
		h = o.protect(h, r.Access)
		for _, pattern := range r.Patterns {
			handlers[pattern] = h
		}
	}
	router := newRouter(handlers)
	if o.IsRESTOnly {
		return rest.CORS(o.Rest.Origins, http.StripPrefix(o.Rest.Prefix, router)), nil
	}
	return router, nil
}

// router matches the exact path first, and then the longest prefix pattern, which ends with "*". gorilla/mux is
// not used, because it tries a regular expression for each route and copies the request twice.
type router struct {
	handlers map[string]http.Handler // by pattern
	starred  []string                // patterns that end with "*", longest first
}

func newRouter(handlers map[string]http.Handler) router {
	starred := slices.DeleteFunc(slices.Collect(maps.Keys(handlers)), func(pattern string) bool {
		return !strings.HasSuffix(pattern, "*")
	})
	slices.SortFunc(starred, func(a, b string) int { return cmp.Compare(len(b), len(a)) })
	return router{handlers: handlers, starred: starred}
}

func (ro router) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if h := ro.handlers[r.URL.Path]; h != nil {
		h.ServeHTTP(w, r)
		return
	}
	for _, pattern := range ro.starred {
		if strings.HasPrefix(r.URL.Path, pattern[:len(pattern)-1]) {
			ro.handlers[pattern].ServeHTTP(w, r)
			return
		}
	}
	http.NotFound(w, r)
}

// protect wraps h with the authentication that the given kind of access requires.
func (o *openListener) protect(h http.Handler, a base.Access) http.Handler {
	if a.Kind() == base.Peer {
		return o.port.verifyPeer(listener.ExemptPeer(o.port.Gate.ProtectPeer(h, a&base.Essential != 0)))
	}
	route := authRoutes[a.Kind()]
	route.AuthorizesItself = a&base.SelfAuthorizing != 0
	route.NeedsVerifiedCaller = a&base.Verified != 0
	route.Operable, _ = h.(auth.Operable)
	if a.Kind() == base.REST && o.Rest != nil {
		route.Origins = o.Rest.Origins
	}
	route.JSON = route.JSON || o.IsRESTOnly
	// XML-RPC requests are not held back during startup here, because each call waits separately
	// (callsAfterStart).
	if route.API != caller.XMLRPC {
		route.Wait = o.port.AwaitStart
	}
	refuse := rest.Busy
	if route.API == caller.XMLRPC {
		refuse = writeBusyFault
	}
	// The login comes first, so that a refused caller takes no room from the others.
	h = o.authenticator.Protect(o.port.clients.Admit(h, refuse), route)
	if a.Kind() == base.REST && o.Rest != nil && !o.IsRESTOnly {
		h = rest.CORS(o.Rest.Origins, h)
	}
	return h
}

// writeBusyFault is the counterpart of rest.Busy for XML-RPC.
func writeBusyFault(w http.ResponseWriter, reason string) {
	w.Header().Set("Content-Type", "text/xml")
	_, _ = w.Write(rpc.EncodeFault(rpc.NewFault(rpc.Busy, reason))) // An error means that the client has disconnected.
}
