package auth

import (
	"context"
	"fmt"
	"math"
	"net"
	"net/http"
	"os/user"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/access/listener/peercred"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/recent"
	"github.com/supvisors/supvisors/rest"
	"github.com/supvisors/supvisors/rpc"
)

// An Authenticator authenticates the requests that arrive on one TCP port or Unix socket.
type Authenticator struct {
	*Gate
	config.Login
	// Unix is true for a Unix socket, where the file mode decides which users may connect.
	Unix bool
	// AlwaysRequiresLogin makes a TCP port require a login even if the node has no users.
	AlwaysRequiresLogin bool
	// IsLoginOptional lets clients omit the username and password that are configured for this listener.
	IsLoginOptional bool
	// Hosts lists the host names that browsers may use while no login is required. Nil allows all names.
	Hosts *KnownHosts
}

// A Route describes how the requests for one HTTP handler are authenticated and authorized.
type Route struct {
	// API is the interface that the route belongs to, such as REST or XML-RPC.
	API caller.API
	// JSON makes rejections use a JSON body, for clients that are programs.
	JSON bool
	// SameSite rejects cross-origin browser requests unless they are read-only. If it is false, the handler
	// must protect itself against cross-site request forgery.
	SameSite bool
	// AuthorizesItself is true if the handler checks the caller's role and programs. Otherwise changes need the
	// admin role (see [Operable]), and users who are limited to some programs are rejected.
	AuthorizesItself bool
	// HasAPIKeys is true if the handler has its own API keys. Requests without a login are then passed to the
	// handler, which must authenticate them itself.
	HasAPIKeys bool
	// NeedsVerifiedCaller restricts the route to verified callers; see [RequireVerified].
	NeedsVerifiedCaller bool
	// Origins lists the origins that are exempt from SameSite. It comes from the option cors_origins.
	Origins []string
	// Operable, if not nil, names the changes that need only the role operate.
	Operable Operable
	// Wait, if not nil, is called before the handler and may block to delay the request.
	Wait func(context.Context)
}

// Operable is implemented by handlers that allow some changes with the role operate instead of admin. Operates
// reports whether r is such a request.
type Operable interface{ Operates(r *http.Request) bool }

// Protect returns a handler that authenticates and authorizes each request before it calls h. The request's
// context holds the caller, and is canceled when the caller's user or token is changed or revoked.
func (a *Authenticator) Protect(h http.Handler, route Route) http.Handler {
	sites := http.NewCrossOriginProtection()
	for _, origin := range route.Origins {
		_ = sites.AddTrustedOrigin(origin) // The REST gateway reports a malformed origin.
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		client, login, rejected := a.authenticate(r, &route)
		if rejected != nil {
			rejected.write(w)
			return
		}
		if login != nil && login.release != nil {
			defer login.release()
		}
		ctx := WithRoleLimit(caller.WithRequest(r.Context(), client))
		if r.TLS != nil || a.isTLSEndedLocally(r, &route) {
			ctx = context.WithValue(ctx, tlsKey{}, true)
		}
		stop := func() bool { return true }
		if !a.isVerifiedLogin(login) {
			request := r
			ctx = caller.WithVerifier(ctx, func() bool { return isFromOwner(request) })
		}
		if login != nil && login.ctx.Done() != nil {
			var cancel context.CancelFunc
			ctx, cancel = context.WithCancel(ctx)
			defer cancel()
			stop = context.AfterFunc(login.ctx, cancel)
			if login.isToken() && isReadOnlyRequest(r) {
				defer context.AfterFunc(a.untilDetached(), cancel)()
			}
		}
		r = r.WithContext(ctx)
		if host := forwardedHost(r.Header); host != "" {
			r.Host = host
		}
		out := &statusRecorder{ResponseWriter: w, status: http.StatusOK}
		rejected = route.authorize(r, sites)
		// A browser sends the proxy's session cookie with the requests of any site.
		if a.proxyFor(&route) != nil && route.isFromOtherSite(r) && !opensPage(r) {
			rejected = &rejection{status: http.StatusForbidden, reason: otherSiteReason, asJSON: route.JSON}
		}
		if rejected != nil {
			rejected.write(out)
		} else {
			if route.Wait != nil {
				route.Wait(ctx)
			}
			h.ServeHTTP(out, r)
		}
		a.recordRequest(r, &route, out.status, rejected)
		isLoginRevoked := !stop()
		if isLoginRevoked && out.flushed {
			// Abort the connection, so that the client does not take the stream for complete.
			panic(http.ErrAbortHandler)
		}
	})
}

// authenticate returns the caller of a request, or the reason to reject the request. login is nil if the caller
// has not logged in.
func (a *Authenticator) authenticate(
	r *http.Request, route *Route,
) (client caller.Caller, login *principal, rejected *rejection) {
	client = a.identifyPeer(r)
	client.API = route.API
	if r.UserAgent() == caller.MCPAgent {
		client.API = caller.MCP
	}
	name, password := parseCredentials(r)
	users := a.users.Load().byName
	if proxy := a.proxyFor(route); proxy != nil && proxy.hasSent(r) {
		client.Address = proxy.clientAddress(r)
		if r.Header.Get(proxy.UserHeader) != "" && !a.isOwnLogin(users, name, password) {
			return a.logInByProxy(r, route, proxy, client)
		}
	}
	if !a.requiresLogin(users, name, password, route.HasAPIKeys) {
		// Only browsers are checked, because DNS rebinding cannot make other programs send requests.
		if a.Hosts != nil && !route.HasAPIKeys && isBrowser(r) {
			rejected = a.Hosts.checkHost(r)
		}
		client.Anonymous = !a.Unix && !route.HasAPIKeys
		return client, nil, rejected
	}
	account := client.User
	client.User = name
	m, locked := a.logIn(caller.With(r.Context(), client), a.Login, users, password)
	switch {
	case locked > 0:
		rejected = &rejection{
			status:     http.StatusTooManyRequests,
			reason:     "Too Many Requests: too many wrong passwords",
			retryAfter: locked,
			asJSON:     route.JSON,
		}
	case m != nil && a.isStaleToken(m):
		reason := "Unauthorized: this node has left its cluster, so it no longer accepts the cluster's tokens"
		rejected = &rejection{status: http.StatusUnauthorized, reason: reason, asJSON: route.JSON}
	case m != nil:
		client.User = m.Name
		client.Role = m.Role
		client.Programs, client.Nodes = strings.Join(m.Programs, ","), strings.Join(m.Nodes, ",")
		// A non-empty role shows the handler that this caller has logged in and needs no API key.
		if route.HasAPIKeys && client.Role == "" {
			client.Role = rpc.Admin.Role()
		}
	case route.HasAPIKeys && len(users) == 0:
		client.User = account // The handler rejects the credentials with its own error message.
	default:
		rejected = &rejection{status: http.StatusUnauthorized, reason: "Unauthorized", asJSON: route.JSON}
		rejected.expiry = a.Tokens.describeExpiry(password)
		rejected.omitsPrompt = password != "" && isFromDashboardScript(r)
	}
	return client, m, rejected
}

// isFromDashboardScript reports whether an open page of the dashboard has sent r in the background.
func isFromDashboardScript(r *http.Request) bool {
	return strings.HasPrefix(r.URL.Path, "/ui/api/") && !strings.Contains(r.Header.Get("Accept"), "text/html")
}

// identifyPeer identifies the client from its connection alone, ignoring any credentials in the request.
func (a *Authenticator) identifyPeer(r *http.Request) caller.Caller {
	if !a.Unix {
		host, _, err := net.SplitHostPort(r.RemoteAddr)
		if err != nil {
			host = r.RemoteAddr
		}
		return caller.Caller{Address: host}
	}
	client := caller.Caller{Address: caller.Unix}
	if uid, err := peercred.User(r); err == nil {
		client.User = lookUpAccountName(uid)
	}
	if a.ProgramOf != nil {
		client.Program = a.ProgramOf(peercred.Process(r))
	}
	return client
}

// accountNames caches the names of system users by UID. Entries are never refreshed.
var accountNames recent.Map[int, string]

// lookUpAccountName returns the name of a system user, or the UID in decimal if the user has no name.
func lookUpAccountName(uid int) string {
	if name, known := accountNames.Load(uid); known {
		return name
	}
	name := strconv.Itoa(uid)
	if account, err := user.LookupId(name); err == nil {
		name = account.Username
	}
	accountNames.Store(uid, name)
	return name
}

// parseCredentials returns the user name and password of a request. A bearer token is returned as the password
// of the user config.TokenUser.
func parseCredentials(r *http.Request) (name, password string) {
	if scheme, secret, _ := strings.Cut(r.Header.Get("Authorization"), " "); strings.EqualFold(scheme, "Bearer") {
		return config.TokenUser, strings.TrimSpace(secret)
	}
	name, password, _ = r.BasicAuth()
	return name, password
}

// requiresLogin reports whether a request must have valid credentials. The result is always true if name is a
// configured user. When the result is false, any credentials that the request carries are ignored.
func (a *Authenticator) requiresLogin(users map[string]*principal, name, password string, keys bool) bool {
	switch {
	case users[name] != nil:
		return true
	case keys:
		return name != "" && name == a.Username || name == config.TokenUser && strings.HasPrefix(password, tokenPrefix)
	case a.Username+a.Password.Reveal() != "" && !a.IsLoginOptional, name == config.TokenUser && !a.Tokens.isEmpty():
		return true
	}
	// The users are read again, because a reread may just have replaced the proxy with users.
	return !a.Unix && (a.AlwaysRequiresLogin || len(users) > 0 || a.proxy.Load() != nil || a.HasUsers())
}

const otherSiteReason = "requests from a page of another site are not allowed"

// authorize returns the reason why the authenticated caller may not send r, or nil if the request is allowed.
func (route *Route) authorize(r *http.Request, sites *http.CrossOriginProtection) *rejection {
	if route.SameSite {
		if err := sites.Check(r); err != nil && route.API == caller.REST {
			return &rejection{
				status: http.StatusForbidden,
				reason: otherSiteReason,
				asJSON: true,
			}
		} else if err != nil {
			return &rejection{status: http.StatusForbidden, reason: err.Error()}
		}
	}
	if route.AuthorizesItself {
		return nil
	}
	if caller.From(r.Context()).Programs != "" {
		const reason = "this request requires access to all programs"
		return &rejection{status: http.StatusForbidden, reason: reason, asJSON: true}
	}
	need := rpc.Admin
	if isReadOnlyRequest(r) {
		need = rpc.Read
	} else if route.Operable != nil && route.Operable.Operates(r) {
		need = rpc.Act
	}
	if fault := rpc.Permit(r.Context(), need); fault != nil {
		return &rejection{status: http.StatusForbidden, reason: reasonOf(fault), asJSON: true}
	}
	if route.NeedsVerifiedCaller {
		if err := RequireVerified(r.Context()); err != nil {
			return &rejection{status: http.StatusForbidden, reason: reasonOf(err), asJSON: true}
		}
	}
	return nil
}

// isBrowser reports whether r has one of the headers that browsers send and that a web page cannot suppress.
func isBrowser(r *http.Request) bool {
	return strings.HasPrefix(r.UserAgent(), "Mozilla/") ||
		slices.ContainsFunc([]string{"Accept-Language", "Origin", "Referer", "Sec-Fetch-Site"}, func(name string) bool {
			return r.Header.Get(name) != ""
		})
}

// forwardedHost returns the host that the browser used to reach the first proxy, which is also the host in its
// Origin header. It reads Forwarded (RFC 7239) or X-Forwarded-Host, and returns "" if neither names a host. A
// web page cannot make a browser send these headers to another site.
func forwardedHost(h http.Header) string {
	first, _, _ := strings.Cut(h.Get("Forwarded"), ",")
	for pair := range strings.SplitSeq(first, ";") {
		if name, value, _ := strings.Cut(strings.TrimSpace(pair), "="); strings.EqualFold(name, "host") {
			return strings.Trim(value, `"`)
		}
	}
	first, _, _ = strings.Cut(h.Get("X-Forwarded-Host"), ",")
	return strings.TrimSpace(first)
}

func isReadOnlyRequest(r *http.Request) bool {
	return r.Method == http.MethodGet || r.Method == http.MethodHead || r.Method == http.MethodOptions
}

// recordRequest writes an audit record for a request that changed something or was rejected. It skips RPC
// calls, which the method table has already recorded.
func (g *Gate) recordRequest(r *http.Request, route *Route, status int, rejected *rejection) {
	forbidden := status == http.StatusUnauthorized || status == http.StatusForbidden
	lacksCredentials := status == http.StatusUnauthorized && r.Header.Get("Authorization") == "" &&
		r.URL.Query().Get("apikey") == ""
	result := "ok"
	switch {
	case !route.HasAPIKeys && (status != http.StatusForbidden || caller.MarkAudited(r.Context())),
		isReadOnlyRequest(r) && !forbidden,
		caller.From(r.Context()).Role == "" && precedesKeyCheck(status),
		lacksCredentials:
		return
	case route.HasAPIKeys && rejected != nil:
		result = "FORBIDDEN: " + rejected.reason
	case status >= http.StatusBadRequest:
		result = fmt.Sprintf("%d %s", status, http.StatusText(status))
	}
	g.Record(r.Context(), r.Method+" "+r.URL.Path, result, forbidden)
}

// precedesKeyCheck reports whether a handler with its own API keys may send the status before it has checked a
// key. Such a request changes nothing, and recording it would let unauthenticated clients fill the audit log.
func precedesKeyCheck(status int) bool {
	switch status {
	case http.StatusBadRequest, http.StatusNotFound, http.StatusMethodNotAllowed, http.StatusGone:
		return true
	}
	return false
}

// LoginStatus is for handlers that have their own API keys. It reports whether the caller has logged in, and
// whether r is a read-only request of a caller who is not an admin.
func LoginStatus(r *http.Request) (known, readOnly bool) {
	role := caller.From(r.Context()).Role
	return role != "", isReadOnlyRequest(r) && role != rpc.Admin.Role()
}

// WithRoleLimit returns a context that permits only the RPC methods that the caller's role allows. It returns
// ctx unchanged if the caller has no role.
func WithRoleLimit(ctx context.Context) context.Context {
	if role := caller.From(ctx).Role; role != "" {
		return rpc.WithAccess(ctx, rpc.AccessOf(role))
	}
	return ctx
}

// A statusRecorder records the status of a response, and whether the handler has flushed it. Only a flushed
// response is treated as a stream. Any other response is delivered even if the request has revoked its own
// login.
type statusRecorder struct {
	http.ResponseWriter
	status  int
	flushed bool
}

func (a *statusRecorder) Unwrap() http.ResponseWriter { return a.ResponseWriter }

func (a *statusRecorder) WriteHeader(status int) {
	a.status = status
	a.ResponseWriter.WriteHeader(status)
}

func (a *statusRecorder) Flush() { _ = a.FlushError() } // The next write reports the error.

func (a *statusRecorder) FlushError() error {
	a.flushed = true
	return http.NewResponseController(a.ResponseWriter).Flush()
}

// A rejection describes the HTTP error response for a request that is not served.
type rejection struct {
	status     int
	reason     string
	retryAfter time.Duration // retryAfter is sent as the Retry-After header if it is positive.
	asJSON     bool
	// expiry is sent as rpc.ReasonHeader. It is empty unless the request has a token that has expired.
	expiry string
	// omitsPrompt keeps a browser from asking for a password. The browser would hold back the response meanwhile, so
	// a page could not distinguish an expired login from an unreachable node.
	omitsPrompt bool
}

func (e *rejection) write(w http.ResponseWriter) {
	if e.expiry != "" {
		w.Header().Set(rpc.ReasonHeader, e.expiry)
	}
	if e.retryAfter > 0 {
		w.Header().Set("Retry-After", fmt.Sprint(math.Ceil(e.retryAfter.Seconds())))
	}
	switch {
	case e.status == http.StatusForbidden && e.asJSON:
		rest.Forbidden(w, e.reason)
	case e.status == http.StatusTooManyRequests && e.asJSON:
		rest.TooManyRequests(w, e.reason)
	case e.asJSON:
		rest.Unauthorized(w)
	default:
		if e.status == http.StatusUnauthorized && !e.omitsPrompt {
			w.Header().Set("WWW-Authenticate", `Basic realm="default"`)
		}
		http.Error(w, e.reason, e.status)
	}
}
