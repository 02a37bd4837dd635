package clustertest

import (
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/planttest"
)

// TestSimulationRollouts runs the Rollouts scenario with many seeds. A failure message shows how to replay the
// seed.
func TestSimulationRollouts(t *testing.T) {
	t.Parallel()
	for n := range uint64(*seeds) {
		story := Rollouts{Seed: *first + n, Quiet: true}
		if _, err := story.Run(); err != nil {
			story.Quiet = false
			w, _ := story.Run()
			lines := strings.Split(w.Transcript(), "\n")
			ending := strings.Join(lines[max(0, len(lines)-120):], "\n")
			t.Fatalf("-run SimulationRollouts -seeds 1 -first %d: %v\n%s", story.Seed, err, ending)
		}
	}
}

// TestRegressionsRollouts plays the seeds that once revealed bugs.
func TestRegressionsRollouts(t *testing.T) {
	for seed, about := range map[uint64]string{
		601:  "a node returns with the old set while a process fails to start with the new one",
		664:  "the Master reboots in the stage Confirming, and is back before the roll-out continues",
		824:  "a tolerated process crashes after its node has confirmed",
		1007: "a user and a roll-out start a process at the same moment",
		2300: "a node that the roll-out has left out returns, and the Master distributes a missing process",
		4122: "a node that the roll-out has left out returns, and the roll-out starts a missing process",

		20270105000494: "the Master distributes a process between the stop and the start of its restart in place",
	} {
		if _, err := (Rollouts{Seed: seed, Quiet: true}).Run(); err != nil {
			t.Errorf("%s: %v", about, err)
		}
	}
}

// TestPlantedRollouts plants bugs in the roll-out and cluster cores, and expects the invariants of Rollouts to
// detect them.
func TestPlantedRollouts(t *testing.T) {
	const (
		test   = "TestSimulationRollouts"
		master = "internal/apps/rollout/master.go"
	)
	planttest.Find(t, []planttest.Bug{
		{
			Fault: "a process starts with the old version on a node that the roll-out has left out",
			File:  "internal/cluster/core.go", Fix: "c.participants = ev.Participants",
			Test: "TestRegressionsRollouts", Violation: "does not run",
		},
		{
			Fault: "a roll-out is done although processes have ended with a short reboot",
			File:  master, Fix: " && c.launched[r.Subject] == r.ID",
			Test: "TestRegressionsRollouts", Violation: "does not run",
		},
		{
			Fault: "a roll-out is done although a tolerated process has failed in the stage Confirming",
			File:  master, Fix: "c.addLateFailures(r)",
			Test: "TestRegressionsRollouts", Violation: "does not run",
		},
		{
			Fault: "a roll-out does not start the processes that it adds",
			File:  master, Fix: "r.Stage = Starting\n\t}\n}",
			Without: "r.Stage = Confirming\nc.launched[r.Subject] = r.ID\n\t}\n}",
			Test:    test, Violation: "is done, but .* does not run",
		},
		{
			Fault: "a roll-out is done although processes have ended with a lost node",
			File:  master, Fix: "return len(c.lostNodes(r)) > 0", Without: "return false",
			Test: test, Violation: "is done, but .* does not run",
		},
		{
			Fault: "a job starts a process that has started elsewhere since the job was planned",
			File:  "internal/cluster/plan/decide.go", Fix: "case e.isUp():", Without: "case false:",
			Test: test, Violation: "runs twice",
		},
		{
			Fault: "a roll-out starts a process that a user has stopped",
			File:  "internal/cluster/startmissing.go",
			Fix:   "if c.becomesDesired(p, ", Without: "if c.isStoppedByUser(p) || c.becomesDesired(p, ",
			Test: test, Violation: "which a user has stopped",
		},
		{
			Fault: "a process that has failed is not listed as missing",
			File:  "internal/cluster/missing.go",
			Fix:   "!p.Desired || p.hasChild()", Without: "!p.Desired || p.hasChild() || p.State == process.Exited",
			Test: test, Violation: "as missing: got false, want true",
		},
	})
}
