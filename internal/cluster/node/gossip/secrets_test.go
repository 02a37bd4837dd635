package gossip

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
)

// TestSecretsChange rotates the secret on two nodes, one node at a time, and checks that they accept each other
// at every step.
func TestSecretsChange(t *testing.T) {
	a, b := NewKeyring("old", "a"), NewKeyring("old", "b")
	ring, err := a.newRing()
	if err != nil {
		t.Fatal(err)
	}
	for i, step := range [][]string{{"old", "new"}, {"new", "old"}, {"new"}} {
		for _, changed := range []*Keyring{a, b} {
			if err := changed.SetSecrets(step); err != nil {
				t.Fatal(err)
			}
			for _, way := range [][2]*Keyring{{a, b}, {b, a}} {
				if err := ask(way[0], way[1]); err != nil {
					t.Errorf("step %d: %v", i+1, err)
				}
				if !way[1].isValidHello(1, way[0].hello(1)) {
					t.Errorf("step %d: the hello is refused", i+1)
				}
			}
		}
		want := make([][]byte, len(step))
		for i, secret := range step {
			k := keysOf(secret)
			want[i] = k.gossip[:]
		}
		if !slices.EqualFunc(ring.GetKeys(), want, slices.Equal) {
			t.Errorf("step %d: memberlist has other keys", i+1)
		}
	}
	if err := ask(NewKeyring("old", "c"), a); !errors.Is(err, ErrSignature) {
		t.Errorf("the old secret: %v", err)
	}
	if a.SetSecrets(nil) == nil {
		t.Error("no secret is one")
	}
}

// ask sends a signed request from one node to another.
func ask(from, to *Keyring) error {
	r := httptest.NewRequest(http.MethodGet, "/cluster/x", nil)
	from.Sign(r, to.self, nil)
	w := httptest.NewRecorder()
	if _, err := to.Verify(w, r); err != nil {
		return err
	}
	resp := w.Result()
	resp.Request = r
	return from.VerifyResponse(resp)
}

// TestShutOut checks that only the requests of the revoked node are canceled.
func TestShutOut(t *testing.T) {
	var c activeRequests
	one, leave := c.register(t.Context(), "one")
	defer leave()
	two, leave := c.register(t.Context(), "two")
	defer leave()
	keyring := &Keyring{requests: activeRequests{all: c.all}}
	keyring.CancelRequests(map[string]bool{"one": true})
	if !errors.Is(context.Cause(one), errRevoked) || two.Err() != nil {
		t.Errorf("%v, %v", context.Cause(one), two.Err())
	}
}
