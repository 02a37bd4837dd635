package auth

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"
)

func mustCreate(t *testing.T, tokens *Tokens, token Token) (secret string) {
	t.Helper()
	secret, err := tokens.Create(token)
	if err != nil {
		t.Fatal(err)
	}
	return secret
}

func TestDetachedGateRefusesOnlyEarlierTokens(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, _ := gateOf(users)
		h := (&Authenticator{Gate: g}).Protect(whoami, Route{})
		expect := func(what, login string, want int) {
			t.Helper()
			if got, _, _ := ask(t, h, login); got != want {
				t.Errorf("%s: got the status %d, want %d", what, got, want)
			}
		}
		earlier := "Bearer " + mustCreate(t, g.Tokens, Token{Name: "earlier", Role: "read"})
		g.Detach(time.Now())
		time.Sleep(time.Second)
		later := "Bearer " + mustCreate(t, g.Tokens, Token{Name: "later", Role: "read"})
		expect("a token of the cluster", earlier, http.StatusUnauthorized)
		expect("a token that was created after the node left", later, http.StatusOK)
		expect("a user of the node", "rita:pw-rita", http.StatusOK)
		g.Attach()
		expect("a token of the cluster, after the node has joined again", earlier, http.StatusOK)
	})
}

// Detach ends the streams of tokens. A running command continues, because that command may be removing the node.
func TestDetachEndsStreamsOfTokens(t *testing.T) {
	for _, tt := range []struct {
		name, method  string
		isToken, ends bool
	}{
		{name: "a stream of a token", method: http.MethodGet, isToken: true, ends: true},
		{name: "a command of a token", method: http.MethodPost, isToken: true},
		{name: "a stream of a user", method: http.MethodGet},
	} {
		synctest.Test(t, func(t *testing.T) {
			g, _ := gateOf(users)
			r := httptest.NewRequestWithContext(t.Context(), tt.method, "/", nil)
			r.SetBasicAuth("rita", "pw-rita")
			if tt.isToken {
				r.SetBasicAuth("token", mustCreate(t, g.Tokens, Token{Name: "ci", Role: "admin"}))
			}
			h := http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
				g.Detach(time.Now())
				synctest.Wait()
				if hasEnded := r.Context().Err() != nil; hasEnded != tt.ends {
					t.Errorf("%s has ended: %t, want %t", tt.name, hasEnded, tt.ends)
				}
			})
			(&Authenticator{Gate: g}).Protect(h, Route{AuthorizesItself: true}).ServeHTTP(httptest.NewRecorder(), r)
		})
	}
}
