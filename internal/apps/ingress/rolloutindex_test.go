package ingress

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
)

func TestUndeployedAppIsSummarizedOnce(t *testing.T) {
	gone := claimingRollout("gone", rollout.Done, 1)
	gone.Claims, gone.FromClaims, gone.Clock = nil, gone.Claims, 7
	all := []rollout.Rollout{claimingRollout("shop", rollout.Done, 2), gone}
	all[0].ID.Serial, all[1].ID.Serial = 1, 2
	var index rolloutIndex
	c := clusterState{View: &cluster.View{}}
	c.rollouts, c.summary = index.read(all)
	if len(c.rollouts) != 1 || c.describeClaims()["shop.test"].App != "shop" || c.describeDeploy("gone").Deploy != 7 {
		t.Errorf("%d active roll-outs, claims %v, deploys %v", len(c.rollouts), c.describeClaims(), c.summary.deploys)
	}
	if want := sha256.Sum256([]byte("rollout gone 2 true\nrollout shop 1 true\n")); c.digest() != fmt.Sprintf("%x", want) {
		t.Errorf("the digest of %q differs from that of the previous release", c.summary.facts)
	}
	if again, _ := index.read(all); &again[0] != &c.rollouts[0] {
		t.Error("unchanged roll-outs were indexed again")
	}
	all = slices.Clone(all)
	all[1].Phase = rollout.Committing
	if c.rollouts, _ = index.read(all); !c.isRollingOut("gone") {
		t.Error("a running roll-out is missing")
	}
}
