package e2e

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/daemontest"
	"github.com/supvisors/supvisors/rpc"
)

// upgradeInPlace upgrades a daemon, and waits for the next image.
func upgradeInPlace(h *daemontest.Host) {
	h.T.Helper()
	const upgraded = "supervisord upgraded from"
	before := strings.Count(h.Read("log"), upgraded)
	h.MustCall(nil, "ops.upgrade")
	h.AwaitLog(upgraded, before+1)
}

func TestMigrationIsNotKilled(t *testing.T) {
	t.Parallel()
	begin := func(t *testing.T) (*daemontest.Host, *daemontest.Daemon, func(state string)) {
		t.Parallel()
		h, d := startReleasing(t, releasingWith("prepare_once="+heldCommand("migrate")))
		h.Write("migrate.hold", "")
		r := deployRelease(h, "1", "soak=0")
		awaitSteps(h, "migrate", "begin")
		return h, d, func(state string) {
			removeFile(h, "migrate.hold")
			awaitSteps(h, "migrate", "begin end")
			awaitRollout(h, r, state)
			d.Stop()
		}
	}
	t.Run("upgrade", func(t *testing.T) {
		h, _, finish := begin(t)
		upgraded := make(chan error, 1)
		go func() { upgraded <- h.Call(nil, "ops.upgrade") }()
		h.AwaitLog("the upgrade waits, because prepare_once of release 1 of web is running", 1)
		finish("done")
		mustSucceed(t, <-upgraded)
	})
	t.Run("reload", func(t *testing.T) {
		h, _, finish := begin(t)
		has(t, "the reload", fmt.Sprint(h.Call(nil, "supervisor.restart")), "prepare_once of release 1 of web is running")
		finish("done")
	})
	t.Run("rollback", func(t *testing.T) {
		h, _, finish := begin(t)
		h.MustCall(nil, "ops.deploy", "web", map[string]any{"back": 0})
		finish("back")
	})
	t.Run("shutdown", func(t *testing.T) {
		h, d, _ := begin(t)
		d.Stop()
		awaitSteps(h, "migrate", "begin term")
		h.AwaitLog("the shutdown has interrupted prepare_once of release 1 of web", 1)
	})
}

// The Master receives the archive and is upgraded, then the other node, while both run prepare. Both fetch it again.
func TestUpgradeDuringPrepare(t *testing.T) {
	t.Parallel()
	c, master, other := newReleasingFleet(t, releasingWith("prepare="+heldCommand("prepare")))
	defer c.Stop()
	source := c.Nodes[master].Host
	for _, node := range c.Nodes {
		node.Write("prepare.hold", "")
	}
	r := deployRelease(source, "1", "soak=0")
	for _, i := range []int{master, other} {
		awaitSteps(c.Nodes[i].Host, "prepare", "begin")
		upgradeInPlace(c.Nodes[i].Host)
		awaitSteps(c.Nodes[i].Host, "prepare", "begin begin")
	}
	for _, node := range c.Nodes {
		removeFile(node.Host, "prepare.hold")
	}
	awaitRollout(source, r, "done")
	source.Until("the stored upload is removed", func() bool {
		entries, _ := os.ReadDir(source.Path("state/offers"))
		return len(entries) == 0
	})
}

// Each node is upgraded while it changes, while it waits for its turn, and after it was good.
func TestUpgradeDuringChange(t *testing.T) {
	t.Parallel()
	c, master := newFleet(t, 2, "")
	defer c.Stop()
	applySet(c.Nodes[master].Host, versioned("web", 1))
	for _, node := range c.Nodes {
		node.Write("hold.2", "")
	}
	r := beginRollout(c.Nodes[master].Host, versioned("web", 2))
	for _, changing := range c.Nodes {
		awaitVersions(changing.Host, "web", "1 2")
		for _, node := range c.Nodes {
			upgradeInPlace(node.Host)
		}
		removeFile(changing.Host, "hold.2")
	}
	awaitRollout(c.Nodes[master].Host, r, "done")
	for _, node := range c.Nodes {
		awaitVersions(node.Host, "web", "1 2")
	}
	awaitSetNumbers(c.Nodes[master].Host, 2, 2)
}

// The soak continues after an upgrade, without a second restart. The rollback starts what ran before the trial.
func TestUpgradeDuringSoak(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"set", "release"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			const manual = "autorestart=false\n"
			conf := map[string]string{"release": releasing + manual}[kind]
			h, d := startReleasing(t, conf)
			defer d.Stop()
			begin := func(version, soak int) func(state string) string {
				if kind == "release" {
					r := deployRelease(h, fmt.Sprint(version), fmt.Sprint("soak=", soak))
					return func(state string) string { return awaitRollout(h, r, state) }
				}
				r := beginRollout(h, versioned("web", version)+manual, rpc.Member{Name: "soak", Value: soak})
				return func(state string) string { return awaitRollout(h, r, state) }
			}
			begin(1, 0)("done")
			await := begin(2, 600)
			awaitVersions(h, "web", "1 2")
			awaitRunning(h, "web")
			upgradeInPlace(h)
			h.AwaitLog("continues after the upgrade", 1)
			h.MustCall(nil, "supervisor.signalProcess", "web", "KILL")
			has(t, "the roll-out", await("back"), "web is EXITED")
			awaitVersions(h, "web", "1 2 1")
			awaitRunning(h, "web")
		})
	}
}
