package auth

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/testutil/handlertest"
	"github.com/supvisors/supvisors/rpc"
)

func TestRouteRestrictions(t *testing.T) {
	withoutUsers, _ := gateOf(nil)
	withUsers, _ := gateOf(users)
	withProxy, _ := gateOf(nil)
	withProxy.Configure(proxyConfig(), "one")
	withoutTokens := NewGate(func(context.Context, string, string, bool) {})
	rita := http.Header{"Authorization": {"Basic cml0YTpwdy1yaXRh"}}
	token := http.Header{"Authorization": {"Bearer " + tokenPrefix + "x"}}
	otherSite := http.Header{"Sec-Fetch-Site": {"cross-site"}}
	viaProxy := proxyRequest(t).Header
	viaProxy.Set("Sec-Fetch-Site", "cross-site")
	socketViaProxy := viaProxy.Clone()
	socketViaProxy.Set("Upgrade", "websocket")
	verified, lenient := Route{NeedsVerifiedCaller: true}, Route{AuthorizesItself: true}
	for _, tt := range []struct {
		name    string
		at      Authenticator
		route   Route
		request string
		header  http.Header
		want    int
	}{
		{"a change by another site", Authenticator{Gate: withoutUsers}, Route{SameSite: true}, "POST /", otherSite, 403},
		{"a change by the same site", Authenticator{Gate: withoutUsers}, Route{SameSite: true}, "POST /", nil, 200},
		{"an unverified caller", Authenticator{Gate: withoutUsers}, verified, "GET /", nil, 403},
		{"a verified caller", Authenticator{Gate: withUsers}, verified, "GET /", rita, 200},
		{"a link to the dashboard", Authenticator{Gate: withProxy}, lenient, "GET /", viaProxy, 200},
		{"a link with an action", Authenticator{Gate: withProxy}, lenient, "GET /?action=stopall", viaProxy, 403},
		{"a form of another site", Authenticator{Gate: withProxy}, lenient, "POST /", viaProxy, 403},
		{"a WebSocket of another site", Authenticator{Gate: withProxy}, lenient, "GET /", socketViaProxy, 403},
		{"a token at an open port that has none", Authenticator{Gate: withoutTokens}, lenient, "GET /", token, 200},
		{"a token at a closed port that has none", Authenticator{Gate: withoutTokens, AlwaysRequiresLogin: true},
			lenient, "GET /", token, 401},
	} {
		method, target, _ := strings.Cut(tt.request, " ")
		r := httptest.NewRequestWithContext(t.Context(), method, target, nil)
		if tt.header != nil {
			r.Header = tt.header
		}
		w := httptest.NewRecorder()
		tt.at.Protect(whoami, tt.route).ServeHTTP(w, r)
		if w.Code != tt.want {
			t.Errorf("%s: got %d %q, want the status %d", tt.name, w.Code, w.Body, tt.want)
		}
	}
	for range withProxy.proxyLogins.Range {
		t.Fatal("the gate still holds a login of the proxy, want none after the requests have ended")
	}
}

// The daemon's own user is verified without a login. The audit log names its program, and whether it uses MCP.
func TestLocalCaller(t *testing.T) {
	g, _ := gateOf(nil)
	g.ProgramOf = func(int) string { return "backup" }
	callers := make(chan caller.Caller, 1)
	h := http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { callers <- caller.From(r.Context()) })
	client := handlertest.ServeUnix(t, (&Authenticator{Gate: g, Unix: true}).Protect(h, Route{NeedsVerifiedCaller: true}))
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://localhost", nil)
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("User-Agent", caller.MCPAgent)
	resp, err := client.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		t.Fatalf("got the status %d, want 200 for the daemon's own user", resp.StatusCode)
	}
	if got := <-callers; got.Program != "backup" || got.API != caller.MCP {
		t.Errorf("got the caller %#v, want the program backup and the API MCP", got)
	}
}

func TestRouteWaitsBeforeItsHandler(t *testing.T) {
	g, _ := gateOf(nil)
	var steps []string
	route := Route{Wait: func(context.Context) { steps = append(steps, "wait") }}
	h := http.HandlerFunc(func(http.ResponseWriter, *http.Request) { steps = append(steps, "serve") })
	ask(t, (&Authenticator{Gate: g}).Protect(h, route), "")
	if want := []string{"wait", "serve"}; !slices.Equal(steps, want) {
		t.Errorf("got the steps %q, want %q", steps, want)
	}
}

// A client must not take the stream of a removed user for complete.
func TestStreamOfRemovedUserIsAborted(t *testing.T) {
	g, _ := gateOf(users)
	h := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.(http.Flusher).Flush()
		g.SetUsers(nil, "one")
		<-r.Context().Done()
	})
	defer func() {
		if got := recover(); got != http.ErrAbortHandler {
			t.Errorf("the handler has ended with %v, want %v", got, http.ErrAbortHandler)
		}
	}()
	ask(t, (&Authenticator{Gate: g}).Protect(h, Route{}), "rita:pw-rita")
}

func TestOnlyHolderLearnsThatTokenExpired(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, _ := gateOf(users)
		secret := mustCreate(t, g.Tokens, Token{Name: "svt_ci", Expires: time.Now().Add(time.Hour)})
		time.Sleep(time.Hour)
		for given, want := range map[string]string{
			secret:      "the token svt_ci expired on 2000-01-01 01:00 UTC",
			"svt_ci":    "",
			"svt_wrong": "",
		} {
			code, _, header := ask(t, (&Authenticator{Gate: g}).Protect(whoami, Route{}), "Bearer "+given)
			if got := header.Get(rpc.ReasonHeader); code != http.StatusUnauthorized || got != want {
				t.Errorf("%s: got %d with the reason %q, want 401 with %q", given, code, got, want)
			}
		}
	})
}

func TestLockoutTableIsBounded(t *testing.T) {
	var table lockoutTable
	for i := range maxTrackedKeys + 1 {
		table.recordAttempt(lockoutKey{user: fmt.Sprint(i)}, false, time.Now())
	}
	if got := len(table.counts); got != maxTrackedKeys {
		t.Errorf("the table has %d names, want %d", got, maxTrackedKeys)
	}
}

func TestHostsOfPeersAreKnown(t *testing.T) {
	cfg := &config.Config{Supvisors: &config.Supvisors{Instances: []config.Instance{{Host: "Two.Example.com"}}}}
	if got := HostsOf(cfg); !slices.Contains(got, "two.example.com") {
		t.Errorf("got the names %q, want two.example.com among them", got)
	}
}
