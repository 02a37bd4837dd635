package enroll

import (
	"context"
	"crypto/tls"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/node/certs"
)

// lossyToken returns a token for one host. Its server admits the first request, calls onLoss, and loses the response.
func (h *host) lossyToken(onLoss func()) certs.Token {
	h.t.Helper()
	text, err := h.JoinToken(time.Hour, 1)
	if err != nil {
		h.t.Fatal(err)
	}
	token, err := certs.ParseToken(text)
	if err != nil {
		h.t.Fatal(err)
	}
	var hasLost atomic.Bool
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !hasLost.Swap(true) {
			h.JoinHandler().ServeHTTP(httptest.NewRecorder(), r)
			onLoss()
			panic(http.ErrAbortHandler)
		}
		h.JoinHandler().ServeHTTP(w, r)
	})}
	ln := listen(h.t)
	go server.Serve(tls.NewListener(ln, h.Node.Server()))
	h.t.Cleanup(func() { server.Close() })
	token.Address = ln.Addr().String()
	return token
}

func TestJoinRetriesAfterLostResponse(t *testing.T) {
	one := founder(t)
	if _, err := Join(t.Context(), one.lossyToken(func() {}), newcomer("two", listen(t))); err != nil {
		t.Fatal(err)
	}
	if s := one.Shared(); len(s.Nodes) != 2 || len(s.Revoked) != 0 {
		t.Errorf("the members are %v, and %v are revoked; want two and none", s.Nodes, s.Revoked)
	}
}

func TestOnlySameHostCanRepeatJoin(t *testing.T) {
	one := founder(t)
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	token := one.lossyToken(interrupt)
	key, err := certs.NewKey()
	if err != nil {
		t.Fatal(err)
	}
	namesake := newcomer("two", listen(t))
	two, renamed := namesake, newcomer("three", listen(t))
	two.Key, renamed.Key = key, key
	if _, err := Join(ctx, token, two); !errors.Is(err, ErrUnanswered) {
		t.Fatalf("the interrupted join returned %v, want %v", err, ErrUnanswered)
	}
	for _, other := range []Newcomer{namesake, renamed} {
		if _, err := Join(t.Context(), token, other); err == nil || !strings.Contains(err.Error(), certs.ErrToken.Error()) {
			t.Errorf("another host named %s got %v, want %v", other.Nick, err, certs.ErrToken)
		}
	}
	if _, err := Join(t.Context(), token, two); err != nil {
		t.Errorf("the repeated join returned %v", err)
	}
	if err := one.Revoke(t.Context(), "two", map[string]bool{}); err != nil {
		t.Fatal(err)
	}
	if _, err := Join(t.Context(), token, two); err == nil {
		t.Error("a revoked host has joined with its used token")
	}
}
