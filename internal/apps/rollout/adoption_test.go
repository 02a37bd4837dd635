package rollout

import (
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/storytest"
)

var blogApp = NewSubject(App, "blog")

func TestNewcomerBringsItsApps(t *testing.T) {
	tests := []struct {
		name string
		// size includes the newcomer, which has deployed blog and shop.
		size                       int
		clusterHas                 Subject
		isFounderAlone, wasCluster bool
		wantDisplaced              []string
	}{
		{name: "empty cluster", size: 3},
		{name: "single empty node", size: 2},
		{name: "another app", size: 3, clusterHas: NewSubject(App, "wiki")},
		{name: "a set", size: 2, clusterHas: mainSet},
		{name: "both ran standalone", size: 2, clusterHas: NewSubject(App, "wiki"), isFounderAlone: true},
		{name: "two clusters of one node", size: 2, clusterHas: NewSubject(App, "wiki"), wasCluster: true},
		{name: "same name", size: 3, clusterHas: shopApp, wantDisplaced: []string{"shop"}},
		{name: "same name in two clusters", size: 3, clusterHas: shopApp, wasCluster: true, wantDisplaced: []string{"shop"}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			for seed := range uint64(storytest.Count(50)) {
				s := &scenario{world: newWorld(seed, tt.size), t: t}
				// n1 becomes the Master.
				newcomer, founder := s.nodes[seed%2], s.nodes[1-seed%2]
				newcomer.isStandalone = !tt.wasCluster
				founder.isStandalone = tt.isFounderAlone
				s.separate(newcomer.name)
				want := map[Subject]string{}
				deploy := func(h *host, subject Subject) {
					r, err := s.order(h, subject, 1, "")
					if err != nil {
						t.Fatal(err)
					}
					s.run()
					want[subject] = r.To.Sum
				}
				if tt.clusterHas != "" {
					deploy(founder, tt.clusterHas)
				}
				clusterSum := want[tt.clusterHas]
				deploy(newcomer, blogApp)
				deploy(newcomer, shopApp)
				want[tt.clusterHas] = clusterSum
				var displaced []string
				s.check = func(_ *host, task Task) {
					if task.Inventory.IsDisplaced() && task.Action == Adopt && task.Version.Number == 0 {
						displaced = append(displaced, task.Rollout.Subject.Name())
					}
				}
				s.rejoin(newcomer.name)
				s.checkIdle()
				if s.fault != "" || !slices.Equal(displaced, tt.wantDisplaced) {
					t.Fatalf("seed %d: %q is set aside, want %q; fault: %s", seed, displaced, tt.wantDisplaced, s.fault)
				}
				for subject, sum := range want {
					if got := founder.uses[subject].Sum; got != sum {
						t.Fatalf("seed %d: the cluster uses %q of %s, want %q", seed, got, subject, sum)
					}
				}
			}
		})
	}
}

func TestMasterKeepsItsAppAmongStandaloneDaemons(t *testing.T) {
	runScenarios(t, 2, func(s *scenario) {
		for _, h := range s.nodes {
			s.kill(h)
			s.wipe(h.name)
			h.isStandalone = true
		}
		s.separate("n2")
		s.reboot("n1")
		s.run()
		for _, h := range s.nodes {
			if _, err := s.order(h, shopApp, 1, ""); err != nil {
				t.Fatal(err)
			}
			s.run()
		}
		s.rejoin("n1", "n2")
		s.want("n2", "done", "n2:0 n2:1")
		s.checkIdle()
	})
}

func TestClusterKeepsItsDomain(t *testing.T) {
	for seed := range uint64(storytest.Count(60)) {
		s := &scenario{world: newWorld(seed, 2+int(seed%3)/2), t: t}
		founder, newcomer := s.nodes[0], s.nodes[1] // n1 becomes the Master.
		newcomer.isStandalone = true
		founder.isStandalone = seed%3 == 0
		s.separate(newcomer.name)
		s.claims = []DomainClaim{{Name: "shop.test"}}
		for _, deploy := range []struct {
			on  *host
			app Subject
		}{{on: newcomer, app: blogApp}, {on: founder, app: shopApp}} {
			if _, err := s.order(deploy.on, deploy.app, 1, ""); err != nil {
				t.Fatal(err)
			}
			s.run()
		}
		s.rejoin(newcomer.name)
		s.checkIdle()
		for _, h := range s.nodes {
			if got := DomainClaimants(h.core.Saved().Rollouts)["shop.test"]; !slices.Equal(got, []string{"shop", "blog"}) {
				t.Fatalf("seed %d: the claimants on %s are %q, want the cluster's app first; fault: %s", seed, h.name, got, s.fault)
			}
		}
	}
}
