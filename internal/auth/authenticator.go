// Package auth identifies the client of a request and its permissions: by a login, a token or the owner of the other end of a Unix socket. A port without a
// login asks browsers to call it by a name that no page of another site can have.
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
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/listener/peercred"
	"github.com/supvisors/supvisors/internal/process/caller"
	"github.com/supvisors/supvisors/rest"
	"github.com/supvisors/supvisors/rpc"
)

// Authenticator settles the callers of one port or socket, each request once.
type Authenticator struct {
	*Gate
	config.Login
	Unix     bool        // a Unix socket: its mode decides which users may open it
	Guarded  bool        // it asks for a login even without users
	Optional bool        // its own login is right, but not asked for
	Hosts    *KnownHosts // by which browsers may call it while it asks for no login; nil for any
}

// Route is what a route says about its callers.
type Route struct {
	Door     caller.Door // the interface that it belongs to
	JSON     bool        // its clients are programs, which are refused in JSON
	SameSite bool        // pages of other sites may only look; without it, the handler sees to them
	Judges   bool        // the handler looks at the role and the programs of its caller; without it, only admins may act, and users of some programs are refused
	Keys     bool        // the handler has keys of its own: it decides about requests without the login of a user
	// Verified is true for a route that only verified callers may use; see [RequireVerified].
	Verified bool
	// Origins are the other sites whose pages may act despite SameSite (cors_origins).
	Origins []string
	// Wait, if set, has the request wait before the handler gets it.
	Wait func(context.Context)
}

// Operable is a handler with routes that act and need only the role operate.
type Operable interface{ Operates(r *http.Request) bool }

// Protect has h serve the requests whose callers may send them. h finds the caller in the context.
func (a *Authenticator) Protect(h http.Handler, route Route) http.Handler {
	sites := http.NewCrossOriginProtection()
	for _, origin := range route.Origins {
		_ = sites.AddTrustedOrigin(origin) // The REST gateway reports a malformed origin.
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		who, login, refused := a.settle(r, &route)
		if refused != nil {
			refused.answer(w)
			return
		}
		ctx := Limited(caller.Noting(r.Context(), who))
		stop := func() bool { return true }
		if !a.verifies(login) {
			request := r
			ctx = caller.WithVerifier(ctx, func() bool { return isFromOwner(request) })
		}
		if login != nil && login.ctx.Done() != nil {
			var cancel context.CancelFunc
			ctx, cancel = context.WithCancel(ctx)
			defer cancel()
			stop = context.AfterFunc(login.ctx, cancel)
			if login.isToken() && looks(r) {
				defer context.AfterFunc(a.untilDetached(), cancel)()
			}
		}
		r = r.WithContext(ctx)
		if host := outerHost(r.Header); host != "" {
			r.Host = host
		}
		out := &answer{ResponseWriter: w, status: http.StatusOK}
		refused = route.forbids(r, h, sites)
		if refused != nil {
			refused.answer(out)
		} else {
			if route.Wait != nil {
				route.Wait(ctx)
			}
			h.ServeHTTP(out, r)
		}
		a.recordRequest(r, &route, out.status, refused)
		if !stop() && out.flushed {
			panic(http.ErrAbortHandler) // a stream ends with its connection
		}
	})
}

// settle returns the caller of a request, or why the request is refused. login is nil if the caller has not logged in.
func (a *Authenticator) settle(r *http.Request, route *Route) (who caller.Caller, login *member, refused *refusal) {
	who = a.peerOf(r)
	who.Door = route.Door
	if r.UserAgent() == caller.MCPAgent {
		who.Door = caller.MCP
	}
	name, password := credentials(r)
	users := a.users.Load().byName
	if !a.asks(users, name, password, route.Keys) {
		if a.Hosts != nil && !route.Keys && isBrowser(r) { // no page can make other programs call it
			refused = a.Hosts.refuse(r)
		}
		who.Anonymous = !a.Unix && !route.Keys
		return who, nil, refused
	}
	account := who.User
	who.User = name
	m, locked := a.logIn(caller.With(r.Context(), who), a.Login, users, password)
	switch {
	case locked > 0:
		refused = &refusal{
			status: http.StatusTooManyRequests,
			why:    "Too Many Requests: too many wrong passwords",
			wait:   locked,
			json:   route.JSON,
		}
	case m != nil && a.isStaleToken(m):
		why := "Unauthorized: this node has left its cluster, so it no longer accepts the cluster's tokens"
		refused = &refusal{status: http.StatusUnauthorized, why: why, json: route.JSON}
	case m != nil:
		who.User = m.Name
		who.Role = m.Role
		who.Programs, who.Nodes = strings.Join(m.Programs, ","), strings.Join(m.Nodes, ",")
		if route.Keys && who.Role == "" { // the handler is to know that this caller needs no key
			who.Role = rpc.Admin.Role()
		}
	case route.Keys && len(users) == 0:
		who.User = account // the handler refuses the login in its own words
	default:
		refused = &refusal{status: http.StatusUnauthorized, why: "Unauthorized", json: route.JSON}
	}
	return who, m, refused
}

// peerOf returns what is known of the other end of a connection, whatever the request says.
func (a *Authenticator) peerOf(r *http.Request) caller.Caller {
	if !a.Unix {
		host, _, err := net.SplitHostPort(r.RemoteAddr)
		if err != nil {
			host = r.RemoteAddr
		}
		return caller.Caller{Address: host}
	}
	who := caller.Caller{Address: caller.Unix}
	if uid, err := peercred.User(r); err == nil {
		who.User = accountOf(uid)
	}
	if a.ProgramOf != nil {
		who.Program = a.ProgramOf(peercred.Process(r))
	}
	return who
}

// accounts are the names of users by their numbers, as they were when first needed.
var accounts sync.Map

// accountOf returns the name of a user, or his number if he has none.
func accountOf(uid int) string {
	if name, known := accounts.Load(uid); known {
		return name.(string)
	}
	name := strconv.Itoa(uid)
	if account, err := user.LookupId(name); err == nil {
		name = account.Username
	}
	accounts.Store(uid, name)
	return name
}

// credentials returns the login of a request: a token is the password of the user token.
func credentials(r *http.Request) (name, password string) {
	if scheme, secret, _ := strings.Cut(r.Header.Get("Authorization"), " "); strings.EqualFold(scheme, "Bearer") {
		return config.TokenUser, strings.TrimSpace(secret)
	}
	name, password, _ = r.BasicAuth()
	return name, password
}

// asks reports whether a request needs a right login. Where none is needed, one that is given does not count, unless its name is that of a user.
func (a *Authenticator) asks(users map[string]*member, name, password string, keys bool) bool {
	switch {
	case users[name] != nil:
		return true
	case keys:
		return name != "" && name == a.Username || name == config.TokenUser && strings.HasPrefix(password, tokenPrefix)
	case a.Username+a.Password.Reveal() != "" && !a.Optional, name == config.TokenUser && !a.Tokens.none():
		return true
	}
	return !a.Unix && (a.Guarded || len(users) > 0)
}

// forbids returns why a known caller must not send a request to h; nil if he may.
func (route *Route) forbids(r *http.Request, h http.Handler, sites *http.CrossOriginProtection) *refusal {
	if route.SameSite {
		if err := sites.Check(r); err != nil && route.Door == caller.REST {
			return &refusal{status: http.StatusForbidden, why: "a page of another site must not do this", json: true}
		} else if err != nil {
			return &refusal{status: http.StatusForbidden, why: err.Error()}
		}
	}
	if route.Judges {
		return nil
	}
	if caller.From(r.Context()).Programs != "" {
		return &refusal{status: http.StatusForbidden, why: "this user has only some programs", json: true}
	}
	need := rpc.Admin
	if looks(r) {
		need = rpc.Read
	} else if api, ok := h.(Operable); ok && api.Operates(r) {
		need = rpc.Act
	}
	if fault := rpc.Permit(r.Context(), need); fault != nil {
		return &refusal{status: http.StatusForbidden, why: reasonOf(fault), json: true}
	}
	if route.Verified {
		if err := RequireVerified(r.Context()); err != nil {
			return &refusal{status: http.StatusForbidden, why: reasonOf(err), json: true}
		}
	}
	return nil
}

// isBrowser looks for what browsers send with every request and a page cannot keep them from sending.
func isBrowser(r *http.Request) bool {
	return strings.HasPrefix(r.UserAgent(), "Mozilla/") ||
		slices.ContainsFunc([]string{"Accept-Language", "Origin", "Referer", "Sec-Fetch-Site"}, func(name string) bool {
			return r.Header.Get(name) != ""
		})
}

// outerHost returns the host by which a browser has called the first proxy, which is that of the Origin of its pages: from Forwarded (RFC 7239) or
// X-Forwarded-Host, "" when none tells it. No page can make a browser send such headers to another site.
func outerHost(h http.Header) string {
	first, _, _ := strings.Cut(h.Get("Forwarded"), ",")
	for pair := range strings.SplitSeq(first, ";") {
		if name, value, _ := strings.Cut(strings.TrimSpace(pair), "="); strings.EqualFold(name, "host") {
			return strings.Trim(value, `"`)
		}
	}
	first, _, _ = strings.Cut(h.Get("X-Forwarded-Host"), ",")
	return strings.TrimSpace(first)
}

func looks(r *http.Request) bool {
	return r.Method == http.MethodGet || r.Method == http.MethodHead || r.Method == http.MethodOptions
}

// recordRequest has the history know of a request that acted or was refused. Calls of the method table are there already.
func (g *Gate) recordRequest(r *http.Request, route *Route, status int, refused *refusal) {
	forbidden := status == http.StatusUnauthorized || status == http.StatusForbidden
	result := "ok"
	switch {
	case !route.Keys && (status != http.StatusForbidden || caller.Note(r.Context())),
		looks(r) && !forbidden,
		caller.From(r.Context()).Role == "" && precedesKeyCheck(status),
		status == http.StatusUnauthorized && r.Header.Get("Authorization") == "" && r.URL.Query().Get("apikey") == "": // without credentials
		return
	case route.Keys && refused != nil:
		result = "FORBIDDEN: " + refused.why
	case status >= http.StatusBadRequest:
		result = fmt.Sprintf("%d %s", status, http.StatusText(status))
	}
	g.Record(r.Context(), r.Method+" "+r.URL.Path, result, forbidden)
}

// precedesKeyCheck reports whether a handler with keys of its own may send the status before it has checked a key.
// Such a request changes nothing, and recording it would let any stranger fill the history.
func precedesKeyCheck(status int) bool {
	switch status {
	case http.StatusBadRequest, http.StatusNotFound, http.StatusMethodNotAllowed, http.StatusGone:
		return true
	}
	return false
}

// Known tells a handler with keys of its own whether the caller has logged in, and whether he may only look.
func Known(r *http.Request) (known, onlyLooks bool) {
	role := caller.From(r.Context()).Role
	return role != "", looks(r) && role != rpc.Admin.Role()
}

// Limited returns a context in which nothing can be done that the role of its caller does not allow.
func Limited(ctx context.Context) context.Context {
	if role := caller.From(ctx).Role; role != "" {
		return rpc.WithAccess(ctx, rpc.AccessOf(role))
	}
	return ctx
}

// answer knows its status, and whether it was sent piece by piece. One that was not is whole, even if the request has ended the right to make it.
type answer struct {
	http.ResponseWriter
	status  int
	flushed bool
}

func (a *answer) Unwrap() http.ResponseWriter { return a.ResponseWriter }

func (a *answer) WriteHeader(status int) {
	a.status = status
	a.ResponseWriter.WriteHeader(status)
}

func (a *answer) Flush() { _ = a.FlushError() } // the next write has the error

func (a *answer) FlushError() error {
	a.flushed = true
	return http.NewResponseController(a.ResponseWriter).Flush()
}

// refusal is why a request is not served.
type refusal struct {
	status int
	why    string
	wait   time.Duration // before the next request
	json   bool
}

func (e *refusal) answer(w http.ResponseWriter) {
	if e.wait > 0 {
		w.Header().Set("Retry-After", fmt.Sprint(math.Ceil(e.wait.Seconds())))
	}
	switch {
	case e.status == http.StatusForbidden && e.json:
		rest.Forbidden(w, e.why)
	case e.status == http.StatusTooManyRequests && e.json:
		rest.TooManyRequests(w, e.why)
	case e.json:
		rest.Unauthorized(w)
	default:
		if e.status == http.StatusUnauthorized {
			w.Header().Set("WWW-Authenticate", `Basic realm="default"`)
		}
		http.Error(w, e.why, e.status)
	}
}
