package clustertest

import (
	"fmt"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/planttest"
	"github.com/supvisors/supvisors/internal/testutil/storytest"
)

// TestSimulationApps runs the Apps scenario. With -seeds 1, it prints the transcript.
func TestSimulationApps(t *testing.T) {
	t.Parallel()
	for n := range uint64(*seeds) {
		s := Apps{Seed: *first + n, Quiet: *seeds > 1}
		w, err := s.Run()
		fmt.Print(w.Transcript())
		if err != nil {
			t.Errorf("-seeds 1 -first %d: %v", s.Seed, err)
		}
		if t.Failed() && storytest.IsBrief() {
			return
		}
	}
}

// TestAppsAgain replays seeds that once revealed a bug.
func TestAppsAgain(t *testing.T) {
	for seed, what := range map[uint64]string{
		23:   "a user stops a FATAL replica before a deploy",
		39:   "a first version fails after a node has returned that missed an undeploy",
		487:  "two Masters leave out all nodes between them",
		598:  "only a node that was left out has the replicas that an undeploy removes",
		1067: "a node that was left out returns, and a program has replicas=all",
		1431: "a node that was left out returns, and starts a replica of the old version",
		1893: "nodes that take no part return from a split with replicas of the old version",
		2573: "a failed version brings back a scaled program with another count",
	} {
		if _, err := (Apps{Seed: seed, Quiet: true}).Run(); err != nil {
			t.Errorf("-seeds 1 -first %d: %s: %v", seed, what, err)
		}
	}
}

// TestPlantedInApps is like TestPlanted, for the roll-outs of apps.
func TestPlantedInApps(t *testing.T) {
	planttest.Find(t, []planttest.Bug{
		{
			Fault:   "the rollback of an app lowers a count that scale has set",
			File:    "internal/cluster/replica_proposal.go",
			Fix:     "p.proposal.IsRollback &&",
			Without: "false &&",
			Test:    "TestSimulationApps", Violation: "does not run version|replicas at rest|have moved",
		},
		{
			Fault:   "the rollback of an app is undone when a replica fails",
			File:    "internal/cluster/rollout/master.go",
			Fix:     "if r.IsFinal || !r.takesPart(node) {",
			Without: "if !r.takesPart(node) {",
			Test:    "TestSimulationApps", Violation: "is undone",
		},
		{
			Fault:   "all nodes restart the replicas of an app at once",
			File:    "internal/cluster/rollout/master.go",
			Fix:     "if r.IsAllAtOnce {",
			Without: "if true {",
			Test:    "TestSimulationApps", Violation: "down at a time",
		},
		{
			Fault:   "a deploy starts a replica that a user has stopped while it was FATAL",
			File:    "internal/cluster/replica_local.go",
			Fix:     "case hasEnded &&",
			Without: "case false && hasEnded &&",
			Test:    "TestSimulationApps", Violation: "starts the stopped",
		},
	})
}
