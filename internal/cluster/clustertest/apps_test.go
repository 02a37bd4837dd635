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
		s := Apps{Story: &storytest.Choices{Seed: *first + n}, Quiet: *seeds > 1}
		w, err := s.Run()
		fmt.Print(w.Transcript())
		if err != nil {
			t.Errorf("-seeds 1 -first %d: %v\nThe story, for testdata/stories/apps:\n%s", *first+n, err, s.Story)
		}
		if t.Failed() && storytest.IsBrief() {
			return
		}
	}
}

// TestRegressionsApps plays the stored stories, which once revealed bugs.
func TestRegressionsApps(t *testing.T) {
	storytest.Replay(t, "testdata/stories/apps", func(t *testing.T, story *storytest.Choices) error {
		_, err := Apps{Story: story, Quiet: true}.Run()
		return err
	})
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
			File:    "internal/apps/rollout/master.go",
			Fix:     "if r.IsFinal || !r.TakesPart(node) {",
			Without: "if !r.TakesPart(node) {",
			Test:    "TestSimulationApps", Violation: "is undone",
		},
		{
			Fault:   "the nodes replace the replicas of an app without the Master's grant",
			File:    "internal/cluster/replica_claims.go",
			Fix:     "claim.IsForRollout && l.isForced()",
			Without: "claim.IsForRollout",
			Test:    "TestSimulationApps", Violation: "down at a time|last serving",
		},
		{
			Fault:   "a drain stops a further replica before a failed deploy is rolled back",
			File:    "internal/cluster/replica_budget.go",
			Fix:     "l.awaitsRollback(h):",
			Without: "false:",
			Test:    "TestRegressionsApps", Violation: "down at a time",
		},
		{
			Fault:   "a FATAL replica is retried for ever on the one node that cannot start it",
			File:    "internal/cluster/replica_retry.go",
			Fix:     "p.FatalRetries >= retriesPerRound",
			Without: "false",
			Test:    "TestRetriedReplicaLeavesBrokenNode", Violation: "runs on -, want n2",
		},
		{
			Fault:   "the stop of a FATAL replica is confirmed before its retry is cancelled",
			File:    "internal/cluster/replica_view.go",
			Fix:     "awaitsStop := ",
			Without: "awaitsStop := false && ",
			Test:    "TestRegressionsApps", Violation: "starts the stopped",
		},
		{
			Fault:   "a node starts a replica that a user has stopped after it had failed",
			File:    "internal/cluster/replica_local.go",
			Fix:     "case request.Value != settings.Stopped:",
			Without: "case request.Value != settings.Stopped, hasEnded:",
			Test:    "TestStopEndsRetries", Violation: "starts the stopped",
		},
	})
}
