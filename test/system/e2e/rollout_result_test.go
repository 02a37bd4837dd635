package e2e

import (
	"fmt"
	"testing"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

func TestSecondBackGoesFurther(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", takesSets)
	defer h.Start().Stop()
	for version := 1; version <= 3; version++ {
		applySet(h, versioned("web", version))
	}
	for range 2 {
		var back ops.Rollout
		h.MustCall(&back, "ops.apply", map[string]any{"back": 0, "soak": 0})
		awaitRollout(h, back, "done")
	}
	awaitVersions(h, "web", "1 2 3 2 1")
}

// A program that was FATAL before a roll-out causes no rollback, but the roll-out is no success either.
func TestFatalProgramDegradesRollout(t *testing.T) {
	t.Parallel()
	const needsFile = `[program:worker]
command=/bin/sh -c "test -e %(here)s/database && exec @SELF@ play idle"
startretries=0
`
	h := daemontest.NewHost(t)
	h.Write("conf", takesSets)
	h.Write("database", "")
	defer h.Start().Stop()
	applySet(h, needsFile+versioned("web", 1))
	removeFile(h, "database")
	h.MustCall(nil, "supervisor.signalProcess", "worker", "KILL")
	h.AwaitLog("worker entered FATAL state", 1)

	has(t, "the roll-out", awaitRollout(h, beginRollout(h, needsFile+versioned("web", 2)), "degraded"),
		"some processes that should run do not", "worker is", "exit status 1")
	awaitVersions(h, "web", "1 2")

	h.Write("database", "")
	applySet(h, needsFile+versioned("web", 2))
	awaitRunning(h, "worker")
	awaitVersions(h, "web", "1 2")
}

// Neither of two nodes with unrelated sets has a majority, so the user decides which one follows.
func TestNodeOfAnotherClusterIsRefused(t *testing.T) {
	t.Parallel()
	c, _ := newFleet(t, 2, "")
	defer c.Stop()
	other, _ := newFleet(t, 2, "")
	applySet(c.Nodes[0].Host, versioned("web", 1))
	applySet(other.Nodes[0].Host, versioned("web", 7))
	other.Stop()

	c.Nodes[1].Stop()
	c.Nodes[1].Write("state/rollouts.json", other.Nodes[1].Read("state/rollouts.json"))
	c.Start(1)
	first := c.Nodes[0].Host
	first.Until("doctor names the other cluster", func() bool {
		return hasProblem(first, doctor.Behind, doctor.Error, "of different clusters")
	})
	err := first.Call(nil, "ops.apply", map[string]any{"soak": 0}, map[string]any{"a.conf": first.Expand(versioned("web", 2))})
	has(t, "the refusal", fmt.Sprint(err), "another cluster", "remove rollouts.json")

	c.Nodes[1].Stop()
	removeFile(c.Nodes[1].Host, "state/rollouts.json")
	c.Start(1)
	c.AwaitAgreement(0, 1)
	awaitSetNumbers(first, 1, 1)
	applySet(first, versioned("web", 2))
	awaitVersions(first, "web", "1 2")
}

// Applying the same files changes nothing, but it is no success while a program of the set fails its alive_check.
func TestUnhealthyProgramDegradesRollout(t *testing.T) {
	t.Parallel()
	const worker = `[program:worker]
command=@SELF@ play idle
alive_check=/bin/sh -c "test -e %(here)s/healthy"
alive_period=1
alive_failures=1
alive_action=none
`
	h := daemontest.NewHost(t)
	h.Write("conf", takesSets)
	h.Write("healthy", "")
	defer h.Start().Stop()
	applySet(h, worker)
	removeFile(h, "healthy")
	h.Until("the worker is unhealthy", func() bool { return hasProblem(h, doctor.Unhealthy, doctor.Error, "") })
	lines := awaitRollout(h, beginRollout(h, worker), "degraded")
	has(t, "the roll-out", lines, "worker is RUNNING, but it is unhealthy")
}
