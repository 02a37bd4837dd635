package auth

import (
	"context"
	"crypto/subtle"
	"net/http"
	"net/netip"
	"net/url"
	"path"
	"reflect"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/rpc"
)

// maxProxyUser limits the length of a user name from a proxy, in bytes.
const maxProxyUser = 256

// A trustedProxy is the [proxy_login] section that is in force. It is immutable.
type trustedProxy struct {
	config.ProxyLogin
	// ctx is canceled when the section changes or is removed. That ends the open requests of the proxy's users.
	ctx    context.Context
	cancel context.CancelFunc
}

// Configure applies the users and the [proxy_login] section of cfg. node is the nickname of the local node.
func (g *Gate) Configure(cfg *config.Config, node string) {
	// In this order, the ports stay closed while one kind of login replaces the other.
	if cfg.ProxyLogin != nil {
		g.setProxy(cfg.ProxyLogin)
	}
	g.SetUsers(cfg.Users, node)
	if cfg.ProxyLogin == nil {
		g.setProxy(nil)
	}
}

// setProxy applies the [proxy_login] section. Nil turns single sign-on off.
func (g *Gate) setProxy(section *config.ProxyLogin) {
	before := g.proxy.Load()
	if before != nil && reflect.DeepEqual(&before.ProxyLogin, section) {
		return
	}
	var next *trustedProxy
	if section != nil {
		next = &trustedProxy{ProxyLogin: *section}
		next.ctx, next.cancel = context.WithCancel(context.Background())
	}
	g.proxy.Store(next)
	if before != nil {
		before.cancel()
	}
}

// proxyFor returns the proxy that may log users in on a route of this listener, or nil.
func (a *Authenticator) proxyFor(route *Route) *trustedProxy {
	if a.Unix || route.HasAPIKeys {
		return nil
	}
	return a.proxy.Load()
}

// isOwnLogin reports whether credentials are meant for this daemon. A proxy may also pass on the credentials of
// its identity provider, which must not count as a failed login.
func (a *Authenticator) isOwnLogin(users map[string]*principal, name, password string) bool {
	return users[name] != nil || name != "" && (name == a.Username || name == a.ReadOnlyUsername) ||
		name == config.TokenUser && strings.HasPrefix(password, tokenPrefix)
}

// isTLSEndedLocally reports whether the trusted proxy has received r over TLS, and has passed it on over loopback.
func (a *Authenticator) isTLSEndedLocally(r *http.Request, route *Route) bool {
	proxy := a.proxyFor(route)
	return proxy != nil && proxy.hasSent(r) && parseHop(r.RemoteAddr).IsLoopback() &&
		r.Header.Get("X-Forwarded-Proto") == "https"
}

// hasSent reports whether r comes from a trusted address and has the proxy's secret. Without a secret, no request
// counts as the proxy's, because every process at a trusted address could send the same headers.
func (p *trustedProxy) hasSent(r *http.Request) bool {
	if p.Secret == "" || !p.trusts(parseHop(r.RemoteAddr)) {
		return false
	}
	sent := r.Header.Get("Proxy-Secret")
	return subtle.ConstantTimeCompare([]byte(sent), []byte(p.Secret.Reveal())) == 1
}

func (p *trustedProxy) trusts(addr netip.Addr) bool {
	return slices.ContainsFunc(p.Trusted, func(network netip.Prefix) bool { return network.Contains(addr) })
}

// clientAddress returns the last untrusted address in X-Forwarded-For. The client may have written the entries
// before that one. If the list ends early or is malformed, the result is the farthest trusted address.
func (p *trustedProxy) clientAddress(r *http.Request) string {
	client := parseHop(r.RemoteAddr)
	for _, item := range slices.Backward(headerList(r.Header, "X-Forwarded-For")) {
		hop := parseHop(item)
		if !p.trusts(client) || !hop.IsValid() {
			break
		}
		client = hop
	}
	return client.String()
}

// parseHop parses an IP address with an optional port. It returns the zero Addr for any other text.
func parseHop(text string) netip.Addr {
	addr, err := netip.ParseAddr(text)
	if err != nil {
		withPort, _ := netip.ParseAddrPort(text)
		addr = withPort.Addr()
	}
	return addr.Unmap().WithZone("")
}

// headerList returns the comma-separated items of all headers with this name.
func headerList(h http.Header, name string) []string {
	items := strings.Split(strings.Join(h.Values(name), ","), ",")
	for i, item := range items {
		items[i] = strings.TrimSpace(item)
	}
	return items
}

// groupsOf returns the groups that the proxy has sent. Most providers separate them by commas, and authentik by "|".
// In a list with commas, "|" is part of a name.
func (p *trustedProxy) groupsOf(r *http.Request) []string {
	groups := headerList(r.Header, p.GroupsHeader)
	if len(groups) == 1 {
		for group := range strings.SplitSeq(groups[0], "|") {
			groups = append(groups, strings.TrimSpace(group))
		}
	}
	return groups
}

// roleOf returns the highest role of a user with these groups, or "" if the user has none.
func (p *trustedProxy) roleOf(groups []string) string {
	isMember := func(group string) bool { return group == "*" || slices.Contains(groups, group) }
	switch {
	case slices.ContainsFunc(p.Admin, isMember):
		return rpc.Admin.Role()
	case slices.ContainsFunc(p.Operate, isMember):
		return rpc.Act.Role()
	case slices.ContainsFunc(p.Read, isMember):
		return rpc.Read.Role()
	}
	return ""
}

// logInByProxy is the part of authenticate for a request in which the trusted proxy names the user.
func (g *Gate) logInByProxy(
	r *http.Request, route *Route, p *trustedProxy, client caller.Caller,
) (caller.Caller, *principal, *rejection) {
	// Two headers mean that the proxy has added its own to one of the client.
	reason := "the proxy must send one valid user name in " + p.UserHeader
	if names := r.Header.Values(p.UserHeader); len(names) == 1 && isValidProxyUser(names[0]) {
		client.User = names[0]
		client.Role = p.roleOf(p.groupsOf(r))
		reason = "no group of this user has a role in [proxy_login]"
		if client.Role != "" {
			admitted, login, err := g.admitProxyUser(p, client)
			if err == nil {
				return admitted, login, nil
			}
			reason = reasonOf(err)
		}
	}
	g.Record(caller.With(r.Context(), client), "login", reason, true)
	return client, nil, &rejection{status: http.StatusForbidden, reason: reason, asJSON: route.JSON}
}

// isValidProxyUser reports whether a name is safe to log, and cannot be mistaken for the name of a token.
func isValidProxyUser(name string) bool {
	return len(name) <= maxProxyUser && utf8.ValidString(name) && !strings.ContainsFunc(name, unicode.IsControl) &&
		!strings.HasPrefix(name, tokenUserPrefix)
}

// isFromOtherSite reports whether a browser has sent r for a page whose origin is neither this daemon nor in
// cors_origins. Unlike http.CrossOriginProtection it also judges GET requests, because those export data.
func (route *Route) isFromOtherSite(r *http.Request) bool {
	source := r.Header.Get("Origin")
	if slices.Contains(route.Origins, source) {
		return false
	}
	if site := r.Header.Get("Sec-Fetch-Site"); site != "" {
		return site != "same-origin" && site != "none"
	}
	if source == "" {
		source = r.Referer()
	}
	page, err := url.Parse(source)
	return source != "" && (err != nil || !strings.EqualFold(page.Host, r.Host))
}

// opensPage reports whether r only opens the dashboard or the status page. Other sites may link to these pages,
// and the identity provider redirects to them after a login.
func opensPage(r *http.Request) bool {
	if !isReadOnlyRequest(r) || r.URL.Query().Has("action") || r.Header.Get("Upgrade") != "" {
		return false
	}
	page := path.Clean(r.URL.Path)
	return page == "/" || page == "/index.html" || page == "/ui" ||
		strings.HasPrefix(page, "/ui/") && !strings.HasPrefix(page, "/ui/api/")
}
