package node

import (
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node/gossip"
)

// TestClone starts a clone of the host n2. The clone reports the name conflict, stays out of the cluster and
// starts no process, and the other nodes are unaffected. When n2 stops, the clone replaces it.
func TestClone(t *testing.T) {
	members := newClusterOf(t, 3, sameSecret, func(i int, cfg *Config) {
		cfg.Core.Instances, cfg.Gossip.Peers = cfg.Core.Instances[:2], cfg.Gossip.Peers[:2]
		if i == 2 {
			cfg.Core.Self = cfg.Core.Instances[1].Identifier
			cfg.Gossip.Keyring = gossip.NewKeyring(sameSecret(i), cfg.Core.Self)
		}
	})
	first, clone := members[1], members[2]
	runAll(t, members[:2])
	await(t, "two on n2", members[0], func(v *cluster.View) bool {
		return slices.Equal(runningOn(v, "two"), []string{"n2"})
	})
	seen := members[0].Watch(1000)
	defer seen.Close()
	clone.run(t)
	await(t, "the clone takes no part", clone, func(v *cluster.View) bool {
		return v.Self.Modes.State == cluster.Off &&
			strings.Contains(v.Self.Problem, first.cfg.Gossip.Advertise.String()) &&
			strings.Contains(v.Self.Problem, clone.cfg.Gossip.Advertise.String())
	})
	for _, p := range clone.local.All() {
		if p.Info.State.IsRunning() {
			t.Errorf("the clone runs %s", p.Info.Name)
		}
	}
	if states := history(t, seen, first.cfg.Core.Self,
		func(*cluster.View) bool { return len(seen.C) == 0 }); len(states) != 1 {
		t.Errorf("n1 saw n2 %v", states)
	}
	first.kill()
	await(t, "the clone takes its place", clone, inOperation)
}
