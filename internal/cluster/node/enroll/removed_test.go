package enroll

import (
	"errors"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/node/certs"
)

func TestRemovedNodeLosesItsRights(t *testing.T) {
	one := founder(t)
	two := one.add("two")
	one.copyKeyTo(two)
	two.SetRemoved(t.Context(), "one", true)
	one.syncWith(two)
	key, err := os.ReadFile(one.dir.Path(certs.AuthorityKey))
	mustSucceed(t, err)
	renewal, err := two.Node.RenewalRequest()
	mustSucceed(t, err)
	_, tokenErr := one.JoinToken(time.Minute, 1)
	_, signErr := one.sign(renewal, two.Node.Key(), "two")
	for _, tt := range []struct {
		name      string
		got, want error
	}{
		{name: "issuing a join token", got: tokenErr, want: errRemovedSigner},
		{name: "renewing a certificate", got: signErr, want: certs.ErrNoAuthority},
		{name: "receiving the key", got: one.acceptAuthorityKey(key, "two"), want: errRemovedSigner},
		{name: "its gossip with a member", got: one.BeforeGossip(t.Context(), two.address), want: errRemoved},
		{name: "a member's gossip with it", got: two.BeforeGossip(t.Context(), one.address), want: errRemoved},
	} {
		if !errors.Is(tt.got, tt.want) {
			t.Errorf("%s: got %v, want %v", tt.name, tt.got, tt.want)
		}
	}
	plan := two.planRotation(false)
	if !slices.Equal(plan.Removed, []string{"one"}) || !slices.Equal(plan.Renewed, []string{"two"}) {
		t.Errorf("a rotation renews %q and leaves out %q, want two and one", plan.Renewed, plan.Removed)
	}
}

// Each undrain calls Readmit. A new entry would override a removal that the node has not heard of yet.
func TestReadmitChangesNothingForMember(t *testing.T) {
	one := founder(t)
	before := one.Shared().Nodes[one.Node.Key()]
	one.Readmit(t.Context())
	if got := one.Shared().Nodes[one.Node.Key()]; got != before {
		t.Errorf("got the entry %+v, want %+v", got, before)
	}
}
