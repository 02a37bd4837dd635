package enroll

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/node/certs"
)

func TestJoinRefusesIdentifierOfRunningNode(t *testing.T) {
	tests := []struct {
		name, nick, identifier string
		seen                   bool // whether the node that answers sees the node "two"
	}{
		{name: "node that answers", nick: "new", identifier: "one:1"},
		{name: "node that answers, with its nick", nick: "one", identifier: "one:1"},
		{name: "other node", nick: "new", identifier: "two:1", seen: true},
		{name: "other node that is not seen yet", nick: "new", identifier: "two:1"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			one := founder(t)
			one.add("two")
			one.present["two:1"] = test.seen
			text, err := one.JoinToken(time.Minute, 1)
			if err != nil {
				t.Fatal(err)
			}
			token, err := certs.ParseToken(text)
			if err != nil {
				t.Fatal(err)
			}
			before, host := one.Shared(), newcomer(test.nick, listen(t))
			host.Identifier = test.identifier

			stranger := token
			stranger.Secret = "wrong"
			_, err = Join(t.Context(), stranger, host)
			if err == nil || !strings.Contains(err.Error(), certs.ErrToken.Error()) {
				t.Errorf("with a wrong token: got %v, want %v", err, certs.ErrToken)
			}
			_, err = Join(t.Context(), token, host)
			if err == nil || !strings.Contains(err.Error(), identifierHint) {
				t.Errorf("got %v, want an error with %q", err, identifierHint)
			}
			if got := one.Shared(); !reflect.DeepEqual(got, before) {
				t.Errorf("the cluster has changed: got %+v, want %+v", got, before)
			}
			if _, err := Join(t.Context(), token, newcomer("new", listen(t))); err != nil {
				t.Errorf("with free names and the same token: got %v, want no error", err)
			}
		})
	}
}

func TestJoinReplacesNodeThatIsDown(t *testing.T) {
	one := founder(t)
	old, ln := one.add("two"), listen(t)
	old.ln.Close()
	if _, err := one.join("two", ln); err != nil {
		t.Fatalf("got %v, want no error", err)
	}
	if !one.Node.Revoked(old.Node.Key()) {
		t.Error("the certificate of the old host is still valid")
	}
}
