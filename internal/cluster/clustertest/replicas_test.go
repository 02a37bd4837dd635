package clustertest

import (
	"fmt"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/planttest"
	"github.com/supvisors/supvisors/internal/testutil/storytest"
)

// TestSimulationReplicas runs the Replicas scenario. With -seeds 1, it prints the transcript.
func TestSimulationReplicas(t *testing.T) {
	t.Parallel()
	maxFailures := 10
	if storytest.IsBrief() {
		maxFailures = 1
	}
	failures := 0
	for n := uint64(0); n < uint64(*seeds) && failures < maxFailures; n++ {
		s := Replicas{Story: &storytest.Choices{Seed: *first + n}, Rules: simRules(t), Quiet: *seeds > 1}
		w, err := s.Run()
		fmt.Print(w.Transcript())
		if err != nil {
			failures++
			t.Errorf("-seeds 1 -first %d: %v\nThe story, for testdata/stories/replicas:\n%s", *first+n, err, s.Story)
		}
	}
}

// TestRegressionsReplicas plays the stored stories, which once revealed bugs.
func TestRegressionsReplicas(t *testing.T) {
	storytest.Replay(t, "testdata/stories/replicas", func(t *testing.T, story *storytest.Choices) error {
		_, err := Replicas{Story: story, Rules: simRules(t), Quiet: true}.Run()
		return err
	})
}

func TestReplicaStoriesAreDeterministic(t *testing.T) {
	for seed := range uint64(storytest.Count(10)) {
		s := Replicas{Story: &storytest.Choices{Seed: seed}, Rules: simRules(t)}
		first, _ := s.Run()
		replayed, _ := s.Run()
		s.Story = &storytest.Choices{Seed: seed}
		second, _ := s.Run()
		if first.Transcript() != second.Transcript() || first.Transcript() != replayed.Transcript() {
			t.Fatalf("seed %d: the transcripts differ", seed)
		}
	}
}

// TestPlantedInReplicas is like TestPlanted, for the rules of replicas.
func TestPlantedInReplicas(t *testing.T) {
	planttest.Find(t, []planttest.Bug{
		{
			Fault:   "a replica gets a new node before it has stopped on the old one",
			File:    "internal/cluster/replica_layout.go",
			Fix:     "n.shutdown != nil && info.State.IsStopped()",
			Without: "info.State == process.Stopping",
			Test:    "TestSimulationReplicas", Violation: "runs twice",
		},
		{
			Fault:   "a replica that is replaced in place loses its node",
			File:    "internal/cluster/replica_layout.go",
			Fix:     "range l.offers[n].Replacing {",
			Without: "range l.offers[n].Replacing[:0] {",
			Test:    "TestSimulationReplicas", Violation: "runs twice|has moved because",
		},
		{
			Fault:   "a node with a differing file removes the count of replicas after a power cut",
			File:    "internal/cluster/replica_layout.go",
			Fix:     "if !hasSeenChange && ",
			Without: "if false && !hasSeenChange && ",
			Test:    "TestSimulationReplicas", Violation: "acknowledged count is lost",
		},
		{
			Fault:   "replicas above a lowered max_per_node stay",
			File:    "internal/cluster/replica_schedule.go",
			Fix:     "case l.isOverLimit(h.node) || ",
			Without: "case ",
			Test:    "TestSimulationReplicas", Violation: "exceeds max_per_node",
		},
		{
			Fault:   "a drain moves all replicas at once",
			File:    "internal/cluster/replica_schedule.go",
			Fix:     `checkMove(next); found.reason != ""`,
			Without: "checkMove(next); false",
			Test:    "TestSimulationReplicas", Violation: "down at a time|last serving",
		},
		{
			Fault: "the Master grants the same part of a budget twice",
			File:  "internal/cluster/replica_claims.go",
			Fix:   "c.replica.isClaimed = true",
			Test:  "TestSimulationReplicas", Violation: "down at a time|last serving",
		},
		{
			Fault:   "a large max_unavailable lets the last serving replica stop",
			File:    "internal/cluster/replica_budget.go",
			Fix:     "b.serving <= 1",
			Without: "false",
			Test:    "TestSimulationReplicas", Violation: "last serving",
		},
		{
			Fault:   "a restart in turn stops replicas without the Master's grant",
			File:    "internal/cluster/replica_restart.go",
			Fix:     `if t.delay == "" {`,
			Without: "if true {",
			Test:    "TestSimulationReplicas", Violation: "down at a time|budget",
		},
		{
			Fault:   "the restart of an app starts stopped replicas",
			File:    "internal/cluster/replica_restart.go",
			Fix:     "sel.skipsStopped = true",
			Without: "",
			Test:    "TestSimulationReplicas", Violation: "is lost|starts the stopped",
		},
		{
			Fault: "the stale report of a woken node outranks the lease",
			File:  "internal/cluster/replica_rank.go",
			Fix:   "byLease = cmp.Compare(a.age, b.age)",
			Test:  "TestSimulationExclusiveReplicas", Violation: "removed the lease's owner",
		},
		{
			Fault:   "surplus copies of replicas stay",
			File:    "internal/cluster/replica_schedule.go",
			Fix:     "range r.copies[1:] {",
			Without: "range r.copies[:0] {",
			Test:    "TestSimulationReplicas", Violation: "surplus copy|still changing",
		},
		{
			Fault:   "a FATAL replica is not tried elsewhere",
			File:    "internal/cluster/replica_placement.go",
			Fix:     "return r.holder().info.isGivenUp() &&",
			Without: "return false &&",
			Test:    "TestSimulationReplicas", Violation: "although a node could run it",
		},
		{
			Fault:   "a change of replicas is acknowledged before it is stored",
			File:    "internal/cluster/replica_requests.go",
			Fix:     "s.settings.nodesWithout(r.records)",
			Without: "s.settings.nodesWithout(nil)",
			Test:    "TestSimulationReplicas", Violation: "does not have on disk",
		},
		{
			Fault:   "a stop of replicas succeeds while they are stopping",
			File:    "internal/cluster/replica_view.go",
			Fix:     " || !h.info.isDown()",
			Without: "",
			Test:    "TestSimulationReplicas", Violation: "too early",
		},
		{
			Fault:   "the settings of replicas are ordered by the wall clock alone",
			File:    "internal/cluster/settings.go",
			Fix:     "s.cfg.Clock.Next(",
			Without: "(",
			Test:    "TestSimulationReplicas", Violation: "is lost|starts the stopped",
		},
		{
			Fault:   "a node brings foreign settings of replicas into the cluster",
			File:    "internal/cluster/settings_lineage.go",
			Fix:     "s.moveRecords(from)",
			Without: "",
			Test:    "TestSimulationReplicas", Violation: "is lost|starts the stopped",
		},
		{
			Fault:   "a drain that waits for replicas keeps the Master busy",
			File:    "internal/cluster/replica_programs.go",
			Fix:     "if slices.Equal(drains, s.drains) {",
			Without: "if false {",
			Test:    "TestSimulationReplicas", Violation: "keep working",
		},
		{
			Fault:   "a restart stops a replica on a node that has not answered the Master",
			File:    "internal/cluster/replica_reach.go",
			Fix:     "call != nil && call.validUntil.After(now)",
			Without: "true",
			Test:    "TestSimulationReplicas", Violation: "cannot start it again",
		},
	})
}
