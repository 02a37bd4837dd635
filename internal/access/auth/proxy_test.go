package auth

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"testing"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/caller"
)

func proxyConfig() *config.Config {
	return &config.Config{Users: users, ProxyLogin: &config.ProxyLogin{
		Trusted:      []netip.Prefix{netip.MustParsePrefix("192.0.2.0/24")},
		Secret:       "s",
		UserHeader:   "User",
		GroupsHeader: "Groups",
		Admin:        []string{"ops"},
		Operate:      []string{"dev"},
	}}
}

// proxyRequest returns a request of the trusted proxy for the operator ann.
func proxyRequest(t *testing.T) *http.Request {
	r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/export", nil)
	r.Header = http.Header{"Proxy-Secret": {"s"}, "User": {"ann"}, "Groups": {"dev"}}
	return r
}

// TestProxyWithoutSecret checks that the headers count for nothing, and that the port still asks for a login.
func TestProxyWithoutSecret(t *testing.T) {
	g, _ := gateOf(nil)
	cfg := proxyConfig()
	cfg.Users, cfg.ProxyLogin.Secret = nil, ""
	g.Configure(cfg, "one")
	r, w := proxyRequest(t), httptest.NewRecorder()
	r.Header.Del("Proxy-Secret")
	(&Authenticator{Gate: g}).Protect(http.NotFoundHandler(), Route{}).ServeHTTP(w, r)
	if w.Code != http.StatusUnauthorized {
		t.Errorf("got status %d, want 401", w.Code)
	}
}

func TestProxyLogin(t *testing.T) {
	g, _ := gateOf(nil)
	g.Configure(proxyConfig(), "one")
	const ann = "ann from 192.0.2.1: operate"
	for _, c := range []struct {
		name, from, want string
		header           http.Header
		route            Route
	}{
		{name: "highest role", header: http.Header{"Groups": {"dev, ops"}}, want: "ann from 192.0.2.1: admin"},
		{name: "groups of authentik", header: http.Header{"Groups": {"dev|ops"}}, want: "ann from 192.0.2.1: admin"},
		{name: "bar in a name", header: http.Header{"Groups": {"dev,former|ops"}}, want: ann},
		{name: "no role", header: http.Header{"Groups": {"devops"}}, want: "403"},
		{name: "no user", header: http.Header{"User": nil}, want: "401"},
		{name: "two users", header: http.Header{"User": {"ann", "bob"}}, want: "403"},
		{name: "name of a token", header: http.Header{"User": {"token:ci"}}, want: "403"},
		{name: "wrong secret", header: http.Header{"Proxy-Secret": {"x"}}, want: "401"},
		{name: "untrusted address", from: "198.51.100.1:1", want: "401"},
		{name: "token of the provider", header: http.Header{"Authorization": {"Bearer eyJ"}}, want: ann},
		{name: "own token", header: http.Header{"Authorization": {"Bearer svt_wrong"}}, want: "401"},
		{name: "own user", header: http.Header{"Authorization": {"Basic cml0YTpwdy1yaXRh"}},
			want: "rita from 192.0.2.1: read"},
		{name: "chain of proxies", header: http.Header{"X-Forwarded-For": {"10.0.0.1, 10.0.0.2", "192.0.2.9"}},
			want: "ann from 10.0.0.2: operate"},
		{name: "malformed chain", header: http.Header{"X-Forwarded-For": {"10.0.0.1, x"}}, want: ann},
		{name: "own page", header: http.Header{"Referer": {"http://example.com/ui/"}}, want: ann},
		{name: "other site", header: http.Header{"Referer": {"http://other.example/"}}, want: "403"},
		{name: "cors_origins", header: http.Header{"Origin": {"http://other.example"}},
			route: Route{Origins: []string{"http://other.example"}}, want: ann},
		{name: "device API", route: Route{HasAPIKeys: true}, want: "192.0.2.1: "},
	} {
		r, w := proxyRequest(t), httptest.NewRecorder()
		r.RemoteAddr = cmp.Or(c.from, r.RemoteAddr)
		maps.Copy(r.Header, c.header)
		served := ""
		(&Authenticator{Gate: g}).Protect(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			client := caller.From(r.Context())
			served = client.String() + ": " + client.Role
		}), c.route).ServeHTTP(w, r)
		if got := cmp.Or(served, fmt.Sprint(w.Code)); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestProxyChangeEndsLogins(t *testing.T) {
	g, _ := gateOf(nil)
	g.Configure(proxyConfig(), "one")
	_, login, _ := (&Authenticator{Gate: g}).authenticate(proxyRequest(t), &Route{})
	g.Configure(proxyConfig(), "one")
	if login.ctx.Err() != nil {
		t.Error("a reread without a change has ended the login")
	}
	g.Configure(&config.Config{}, "one")
	if login.ctx.Err() == nil {
		t.Error("the login outlives the section")
	}
}

func TestProxyThatEndsTLS(t *testing.T) {
	g, _ := gateOf(nil)
	cfg := proxyConfig()
	cfg.ProxyLogin.Trusted = append(cfg.ProxyLogin.Trusted, netip.MustParsePrefix("127.0.0.1/32"))
	g.Configure(cfg, "one")
	for _, c := range []struct {
		from, scheme string
		isPrivate    bool
	}{
		{from: "127.0.0.1:1", scheme: "https", isPrivate: true},
		{from: "127.0.0.1:1", scheme: "http"},
		{from: "192.0.2.1:1", scheme: "https"},
	} {
		r := proxyRequest(t)
		r.RemoteAddr = c.from
		r.Header.Set("X-Forwarded-For", "198.51.100.1")
		r.Header.Set("X-Forwarded-Proto", c.scheme)
		isPrivate := false
		(&Authenticator{Gate: g}).Protect(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			isPrivate = RequirePrivateConnection(r.Context()) == nil
		}), Route{}).ServeHTTP(httptest.NewRecorder(), r)
		if isPrivate != c.isPrivate {
			t.Errorf("%+v: got %v", c, isPrivate)
		}
	}
}
