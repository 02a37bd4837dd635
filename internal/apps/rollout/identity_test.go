package rollout

import (
	"encoding/json"
	"slices"
	"testing"
)

// separate moves nodes to the other side of a network partition. It also reboots them, so that they forget
// their peers.
func (s *scenario) separate(nodes ...string) {
	for _, node := range nodes {
		s.side[node] = true
	}
	for _, node := range nodes {
		s.reboot(node)
	}
	s.run()
}

// rejoin heals the partition, and restarts the given nodes as members of the cluster.
func (s *scenario) rejoin(nodes ...string) {
	clear(s.side)
	s.changes = nil
	for _, node := range nodes {
		s.host(node).isStandalone = false
		s.reboot(node)
	}
	s.run()
}

func (s *scenario) reboot(node string) {
	s.kill(s.host(node))
	s.boot(s.host(node))
}

// wipe replaces the disks of some nodes by empty ones.
func (s *scenario) wipe(nodes ...string) {
	for _, node := range nodes {
		s.host(node).disk, s.host(node).uses = []byte("{}"), map[Subject]Version{}
	}
}

// dropIdentity removes the cluster identity from the disks of the given nodes, as if an older release had
// written them.
func (s *scenario) dropIdentity(nodes ...string) {
	for _, node := range nodes {
		saved := s.host(node).core.Saved()
		saved.Identity = Identity{}
		s.host(node).disk, _ = json.Marshal(saved)
	}
}

// rollOutThrice runs three roll-outs, so that one side of a partition has more roll-outs than the other side.
func (s *scenario) rollOutThrice(master string) {
	for range 3 {
		s.begin(master, 1, "")
		s.run()
	}
}

// wantSum checks that the given nodes use the configuration set with this hash.
func (s *scenario) wantSum(sum string, nodes ...string) {
	s.t.Helper()
	for _, node := range nodes {
		if got := s.host(node).uses[mainSet].Sum; got != sum {
			s.t.Errorf("%s uses the set %q, want %q", node, got, sum)
		}
	}
}

func TestNewcomerFollowsTheCluster(t *testing.T) {
	tests := []struct {
		name                    string
		newcomer                string
		isAlone, isNew, isOlder bool
	}{
		{name: "tested without a cluster", newcomer: "n3", isAlone: true, isNew: true},
		{name: "tested without a cluster, and becomes the Master", newcomer: "n1", isAlone: true, isNew: true},
		{name: "from another cluster", newcomer: "n3", isNew: true},
		{name: "a member that ran without the cluster", newcomer: "n3", isAlone: true},
		{name: "tested with an earlier release", newcomer: "n3", isAlone: true, isNew: true, isOlder: true},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			runScenarios(t, 3, func(s *scenario) {
				production := s.host("n2").uses[mainSet].Sum
				if test.isNew {
					s.wipe(test.newcomer)
				}
				s.host(test.newcomer).isStandalone = test.isAlone
				s.separate(test.newcomer)
				s.rollOutThrice(test.newcomer)
				if test.isOlder {
					s.dropIdentity(test.newcomer)
				}
				s.rejoin(test.newcomer)
				s.wantSum(production, "n1", "n2", "n3")
				if want := []string{test.newcomer + ":1"}; !slices.Equal(s.changes, want) {
					t.Errorf("the changes are %q, want %q", s.changes, want)
				}
				if kept := s.host(test.newcomer).core.Saved().Inventories[mainSet].Retained; len(kept) != 1 {
					t.Errorf("the newcomer keeps %+v for a rollback, want only the cluster's set", kept)
				}
				s.checkIdle()
			})
		})
	}
}

func TestTwoClustersKeepTheirOwnSets(t *testing.T) {
	runScenarios(t, 4, func(s *scenario) {
		production := s.host("n1").uses[mainSet].Sum
		s.wipe("n3", "n4")
		s.separate("n3", "n4")
		s.rollOutThrice("n3")
		staging := s.host("n3").uses[mainSet].Sum
		s.rejoin("n3", "n4")
		s.wantSum(production, "n1", "n2")
		s.wantSum(staging, "n3", "n4")
		if got := s.host("n2").core.ForeignNodes(); !slices.Equal(got, []string{"n3", "n4"}) {
			t.Errorf("the strangers of n2 are %q, want n3 and n4", got)
		}
		if _, err := s.order(s.host("n1"), mainSet, 1, ""); err == nil {
			t.Error("a roll-out to the nodes of both clusters has begun")
		}

		// The remedy is to remove the state file of the nodes that should follow.
		s.wipe("n3", "n4")
		s.rejoin("n3", "n4")
		s.wantSum(production, "n1", "n2", "n3", "n4")
	})
}

func TestNewNodesTakeTheSetsOfASingleDaemon(t *testing.T) {
	runScenarios(t, 3, func(s *scenario) {
		s.kill(s.host("n1"))
		s.kill(s.host("n3"))
		s.wipe("n1", "n2", "n3")
		s.host("n2").isStandalone = true
		s.separate("n2")
		s.rollOutThrice("n2")
		want := s.host("n2").uses[mainSet].Sum
		s.rejoin("n2", "n1", "n3")
		s.wantSum(want, "n1", "n2", "n3")
		s.checkIdle()
	})
}

func TestUpgradeGivesAClusterOneIdentity(t *testing.T) {
	runScenarios(t, 3, func(s *scenario) {
		s.kill(s.host("n3"))
		s.run()
		s.rollOutThrice("n1")
		want := s.host("n1").uses[mainSet].Sum
		// Boot n3 only so that dropIdentity can read its saved state.
		s.boot(s.host("n3"))
		s.dropIdentity("n1", "n2", "n3")
		s.kill(s.host("n3"))
		s.rejoin("n1", "n2")
		s.rejoin("n3")
		s.wantSum(want, "n1", "n2", "n3")
		identity := s.host("n1").core.Saved().Identity
		for _, h := range s.nodes {
			saved := h.core.Saved()
			if saved.Identity.ID == "" || saved.Identity.ID != identity.ID {
				t.Errorf("%s has the identity %+v, want %+v", h.name, saved.Identity, identity)
			}
			if kept := saved.Inventories[mainSet].Retained; kept[0].Number != 1 {
				t.Errorf("%s keeps %+v, want set 1 first", h.name, kept)
			}
		}
	})
}
