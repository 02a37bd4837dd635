package auth

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/caller"
)

func TestRequestsOfPeers(t *testing.T) {
	anonymous := caller.Caller{Address: "192.0.2.1", Anonymous: true}
	for _, tt := range []struct {
		name                                string
		users                               []config.User
		hasSecret, hasOpenPort, isEssential bool
		client                              caller.Caller
		want                                int
	}{
		{name: "users and a secret", users: users, hasSecret: true, want: 200},
		{name: "users without a secret", users: users, want: 403},
		{name: "an essential route without a secret", users: users, isEssential: true, want: 200},
		{name: "anonymous, with an open port", hasOpenPort: true, client: anonymous, want: 200},
		{name: "anonymous, without an open port", client: anonymous, want: 403},
		{name: "anonymous, with users", users: users, hasSecret: true, hasOpenPort: true, client: anonymous, want: 403},
	} {
		g, _ := gateOf(tt.users)
		g.HasSecret = func() bool { return tt.hasSecret }
		g.HasOpenPort = tt.hasOpenPort
		r := httptest.NewRequestWithContext(caller.With(t.Context(), tt.client), http.MethodPost, "/", nil)
		w := httptest.NewRecorder()
		g.ProtectPeer(whoami, tt.isEssential).ServeHTTP(w, r)
		if w.Code != tt.want {
			t.Errorf("%s: got %d %q, want the status %d", tt.name, w.Code, w.Body, tt.want)
		}
	}
}

// Without a cluster secret, any host can claim that its client is verified.
func TestOnlyAuthenticatedPeerVerifiesItsClient(t *testing.T) {
	for _, hasSecret := range []bool{true, false} {
		g, _ := gateOf(nil)
		g.HasSecret = func() bool { return hasSecret }
		ctx := caller.With(t.Context(), caller.Caller{User: "ops", Address: "192.0.2.1"})
		ctx = caller.WithVerifier(ctx, func() bool { return true })
		isVerified := !hasSecret
		h := http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { isVerified = caller.IsVerified(r.Context()) })
		r := httptest.NewRequestWithContext(ctx, http.MethodPost, "/", nil)
		g.ProtectPeer(h, false).ServeHTTP(httptest.NewRecorder(), r)
		if isVerified != hasSecret {
			t.Errorf("secret %t: the client is verified: %t, want %t", hasSecret, isVerified, hasSecret)
		}
	}
}

// Without a cluster secret, any host could have added the token.
func TestTokenVerifiesOnlyWithAuthenticatedPeers(t *testing.T) {
	for hasSecret, want := range map[bool]int{true: http.StatusOK, false: http.StatusForbidden} {
		g, _ := gateOf(nil)
		g.HasSecret = func() bool { return hasSecret }
		login := "Bearer " + mustCreate(t, g.Tokens, Token{Name: "ci", Role: "admin"})
		h := (&Authenticator{Gate: g}).Protect(whoami, Route{NeedsVerifiedCaller: true})
		if got, text, _ := ask(t, h, login); got != want {
			t.Errorf("secret %t: got %d %q, want the status %d", hasSecret, got, text, want)
		}
	}
}
