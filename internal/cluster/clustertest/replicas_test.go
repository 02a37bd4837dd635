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
		s := Replicas{Seed: *first + n, Rules: simRules(t), Quiet: *seeds > 1}
		w, err := s.Run()
		fmt.Print(w.Transcript())
		if err != nil {
			failures++
			t.Errorf("-seeds 1 -first %d: %v", s.Seed, err)
		}
	}
}

// TestReplicasAgain replays seeds that once revealed a bug.
func TestReplicasAgain(t *testing.T) {
	for seed, what := range map[uint64]string{
		8445:  "a node is undrained during the restart of a program with replicas=all",
		12972: "a scale removes the start of one replica of a program with autostart=false",
		26683: "a node is upgraded while it waits for the settings of a peer",
		41648: "an upgrade interrupts the move of a FATAL replica",
		95960: "the Master is upgraded while a drain moves a replica",
	} {
		if _, err := (Replicas{Seed: seed, Rules: simRules(t), Quiet: true}).Run(); err != nil {
			t.Errorf("-seeds 1 -first %d: %s: %v", seed, what, err)
		}
	}
}

func TestReplicaStoriesAreDeterministic(t *testing.T) {
	for seed := range uint64(storytest.Count(10)) {
		s := Replicas{Seed: seed, Rules: simRules(t)}
		first, _ := s.Run()
		second, _ := s.Run()
		if first.Transcript() != second.Transcript() {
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
			Fix:     "case c.progressOf(l, r) == ReplicaChanging:",
			Without: "case false:",
			Test:    "TestSimulationReplicas", Violation: "down at a time",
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
			Fix:     "return h.info.State == process.Fatal &&",
			Without: "return h.info.State == process.Unknown &&",
			Test:    "TestSimulationReplicas", Violation: "although a node could run it",
		},
		{
			Fault:   "a change of replicas is acknowledged before it is stored",
			File:    "internal/cluster/replica_requests.go",
			Fix:     "c.nodesWithout(r.records)",
			Without: "c.nodesWithout(nil)",
			Test:    "TestSimulationReplicas", Violation: "does not have on disk",
		},
		{
			Fault:   "a stop of replicas succeeds while they are stopping",
			File:    "internal/cluster/replica_view.go",
			Fix:     " || !h.info.isDown() {",
			Without: " {",
			Test:    "TestSimulationReplicas", Violation: "too early",
		},
		{
			Fault:   "the settings of replicas are ordered by the wall clock alone",
			File:    "internal/cluster/settings.go",
			Fix:     "max(c.settings.current.Clock()+1, ",
			Without: "max(0, ",
			Test:    "TestSimulationReplicas", Violation: "is lost|starts the stopped",
		},
		{
			Fault:   "a node brings foreign settings of replicas into the cluster",
			File:    "internal/cluster/settings_lineage.go",
			Fix:     "c.settings.current = settings.Set{}",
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
	})
}
