package port

import (
	"cmp"
	"maps"
	"net"
	"net/http"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/auth"
	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/rest"
)

// callers are what the routes of each access say about theirs.
var callers = map[base.Access]auth.Route{
	base.Login:  {Door: caller.Page, SameSite: true},
	base.Site:   {Door: caller.Page},
	base.XMLRPC: {Door: caller.XMLRPC, SameSite: true},
	base.REST:   {Door: caller.REST, JSON: true, SameSite: true},
	base.Key:    {Door: caller.REST, JSON: true, Keys: true},
}

// handler lays out all routes that there are at a listener.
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
	if o.Alone {
		return rest.CORS(o.Rest.Origins, http.StripPrefix(o.Rest.Prefix, router)), nil
	}
	return router, nil
}

// router finds the handler of a whole path, else that of the longest pattern that ends with a star. gorilla/mux would try a regular expression for each
// route, and copy the request twice.
type router struct {
	handlers map[string]http.Handler // by pattern
	starred  []string                // the longest first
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

// protect has the callers of h settled before it gets their requests.
func (o *openListener) protect(h http.Handler, a base.Access) http.Handler {
	if a.Kind() == base.Peer {
		return o.port.verified(o.port.Gate.ProtectPeer(h, a&base.Essential != 0))
	}
	route := callers[a.Kind()]
	route.Judges = a&base.Judges != 0
	route.Verified = a&base.Verified != 0
	if a.Kind() == base.REST && o.Rest != nil {
		route.Origins = o.Rest.Origins
	}
	route.JSON = route.JSON || o.Alone
	if route.Door != caller.XMLRPC { // its calls wait one by one, see callsAfterStart
		route.Wait = o.port.AwaitStart
	}
	h = o.authenticator.Protect(h, route)
	if a.Kind() == base.REST && o.Rest != nil && !o.Alone {
		h = rest.CORS(o.Rest.Origins, h)
	}
	return h
}

// plainFromHere refuses other hosts that do not speak TLS.
func plainFromHere(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.TLS == nil && !fromHere(r) {
			http.Error(w,
				"this port speaks TLS: call it by https://, or set plain_http=true in its [inet_http_server] section",
				http.StatusForbidden)
			return
		}
		h.ServeHTTP(w, r)
	})
}

// fromHere reports whether a request comes from this host.
func fromHere(r *http.Request) bool {
	host, _, err := net.SplitHostPort(r.RemoteAddr)
	ip := net.ParseIP(host)
	if err != nil || ip == nil {
		return false
	}
	if local, ok := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr); ip.IsLoopback() ||
		ok && local.IP.Equal(ip) {
		return true
	}
	own, err := net.InterfaceAddrs()
	if err != nil {
		return false
	}
	for _, a := range own {
		if network, ok := a.(*net.IPNet); ok && network.IP.Equal(ip) {
			return true
		}
	}
	return false
}
