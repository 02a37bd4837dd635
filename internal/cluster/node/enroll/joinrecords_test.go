package enroll

import (
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/node/certs"
	"github.com/supvisors/supvisors/internal/lib/caller"
)

// Only the issuer knows about the join token, and only the other node knows about the revocation.
func TestIssuerAsksForRevocations(t *testing.T) {
	one := founder(t)
	two := one.add("two")
	two.mu.Lock()
	two.IsTokenRevoked = func(id caller.TokenID) bool { return id.Name == "ann" }
	two.mu.Unlock()
	joinBy := func(maker string) error {
		text, err := one.JoinToken(time.Hour, 1)
		if err == nil {
			err = one.RecordOrigin(t.Context(), text, certs.Grant{Uses: 1}, certs.Origin{Lineage: caller.Lineage{{Name: maker}}})
		}
		if err != nil {
			t.Fatal(err)
		}
		token, _ := certs.ParseToken(text)
		_, err = Join(t.Context(), token, newcomer("three", listen(t)))
		return err
	}
	if err := joinBy("ann"); err == nil || !strings.Contains(err.Error(), certs.ErrTokenRevoked.Error()) {
		t.Errorf("the join token of a revoked maker gives %v", err)
	}
	if err := joinBy("bob"); err != nil {
		t.Error(err)
	}
}

func TestJoinTokensAreRevokedWithTheirIssuer(t *testing.T) {
	one := founder(t)
	two := one.add("two")
	one.copyKeyTo(two)
	for _, h := range []*host{one, two} {
		_, err := h.JoinToken(time.Hour, 1)
		mustSucceed(t, err)
	}
	one.syncWith(two)
	two.revokeUnnoticed(one)
	var issuers []string
	for _, r := range two.Shared().JoinTokens {
		if r.IsValid(time.Now()) {
			issuers = append(issuers, r.Issuer)
		}
	}
	if len(issuers) != 1 || issuers[0] != two.Node.Key() {
		t.Errorf("the valid tokens are from %q, want only %q", issuers, two.Node.Key())
	}
}
