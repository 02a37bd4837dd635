package ingress

import (
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/apps/rollout"
)

func TestNodeThatBootsDuringRolloutKeepsEntries(t *testing.T) {
	var b tableBuilder
	booting := shopCluster(rollout.Committing, 2)
	booting.Programs = nil
	if got, want := describeRoutes(&b, booting), "[/]"; got != want {
		t.Errorf("before a peer has connected, the routes are %q, want %q", got, want)
	}
	if got, want := describeRoutes(&b, shopCluster(rollout.Committing, 2)), "[/]"; got != want {
		t.Errorf("while no replica runs, the routes are %q, want %q", got, want)
	}
	if got, want := describeRoutes(&b, shopCluster(rollout.Committing, 2, 2)), "[] 2[/ /v2/]"; got != want {
		t.Errorf("with a replica, the routes are %q, want %q", got, want)
	}
}

func TestClaimedNameWithoutEntryIsUnrouted(t *testing.T) {
	c := shopCluster(rollout.Committing, 2, 1)
	c.rollouts[0].Claims = append(c.rollouts[0].Claims, rollout.DomainClaim{Name: "new.test"})
	if got := new(tableBuilder).build(c, shopNode{}).UnroutedNames; !slices.Equal(got, []string{"new.test"}) {
		t.Errorf("the unrouted names are %v, want only new.test", got)
	}
}
