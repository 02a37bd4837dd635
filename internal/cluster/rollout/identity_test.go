package rollout

import (
	"encoding/json"
	"slices"
	"testing"
)

// separate moves nodes to the other side of the network. They also forget the nodes that they have heard from.
func (s *story) separate(nodes ...string) {
	for _, node := range nodes {
		s.side[node] = true
	}
	for _, node := range nodes {
		s.reboot(node)
	}
	s.run()
}

// rejoin ends the separation of some nodes, and starts them again as members of the cluster.
func (s *story) rejoin(nodes ...string) {
	clear(s.side)
	s.changes = nil
	for _, node := range nodes {
		s.host(node).isAlone = false
		s.reboot(node)
	}
	s.run()
}

func (s *story) reboot(node string) {
	s.kill(s.host(node))
	s.boot(s.host(node))
}

// wipe replaces the disks of some nodes by empty ones.
func (s *story) wipe(nodes ...string) {
	for _, node := range nodes {
		s.host(node).disk, s.host(node).uses = []byte("{}"), map[Subject]Version{}
	}
}

// dropIdentity makes the disks of some nodes look as if an earlier release had written them.
func (s *story) dropIdentity(nodes ...string) {
	for _, node := range nodes {
		saved := s.host(node).core.Saved()
		saved.Identity = Identity{}
		s.host(node).disk, _ = json.Marshal(saved)
	}
}

// rollOutThrice gives a side of the network more roll-outs than the cluster has had.
func (s *story) rollOutThrice(master string) {
	for range 3 {
		s.begin(master, 1, "")
		s.run()
	}
}

// wantSum checks that some nodes use the same set.
func (s *story) wantSum(sum string, nodes ...string) {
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
			stories(t, 3, func(s *story) {
				production := s.host("n2").uses[mainSet].Sum
				if test.isNew {
					s.wipe(test.newcomer)
				}
				s.host(test.newcomer).isAlone = test.isAlone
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
				if kept := s.host(test.newcomer).core.Saved().Holdings[mainSet].Kept; len(kept) != 1 {
					t.Errorf("the newcomer keeps %+v for a rollback, want only the cluster's set", kept)
				}
				s.checkRest()
			})
		})
	}
}

func TestTwoClustersKeepTheirOwnSets(t *testing.T) {
	stories(t, 4, func(s *story) {
		production := s.host("n1").uses[mainSet].Sum
		s.wipe("n3", "n4")
		s.separate("n3", "n4")
		s.rollOutThrice("n3")
		staging := s.host("n3").uses[mainSet].Sum
		s.rejoin("n3", "n4")
		s.wantSum(production, "n1", "n2")
		s.wantSum(staging, "n3", "n4")
		if got := s.host("n2").core.Strangers(); !slices.Equal(got, []string{"n3", "n4"}) {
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
	stories(t, 3, func(s *story) {
		s.kill(s.host("n1"))
		s.kill(s.host("n3"))
		s.wipe("n1", "n2", "n3")
		s.host("n2").isAlone = true
		s.separate("n2")
		s.rollOutThrice("n2")
		want := s.host("n2").uses[mainSet].Sum
		s.rejoin("n2", "n1", "n3")
		s.wantSum(want, "n1", "n2", "n3")
		s.checkRest()
	})
}

func TestUpgradeGivesAClusterOneIdentity(t *testing.T) {
	stories(t, 3, func(s *story) {
		s.kill(s.host("n3"))
		s.run()
		s.rollOutThrice("n1")
		want := s.host("n1").uses[mainSet].Sum
		s.boot(s.host("n3")) // only to read its disk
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
			if kept := saved.Holdings[mainSet].Kept; kept[0].Number != 1 {
				t.Errorf("%s keeps %+v, want set 1 first", h.name, kept)
			}
		}
	})
}
