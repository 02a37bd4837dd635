package e2e

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

// damageSet replaces the file of the first set with one that still parses, and whose program would start as version 7.
func damageSet(h *daemontest.Host) {
	h.Write("state/sets/main/1/a.conf", h.Expand(versioned("web", 7)))
}

// wantSetsAside checks how many damaged copies of the first set a node keeps.
func wantSetsAside(h *daemontest.Host, want int) {
	h.T.Helper()
	if kept, _ := filepath.Glob(h.Path("state/sets/main/1.damaged-*/a.conf")); len(kept) != want {
		h.T.Errorf("the node keeps %q, want %d damaged copies", kept, want)
	}
}

func TestDamagedSetIsFetched(t *testing.T) {
	t.Parallel()
	c, master := newFleet(t, 2, "")
	defer c.Stop()
	applySet(c.Nodes[master].Host, versioned("web", 1))
	other := c.Nodes[1-master].Host
	c.Nodes[1-master].Stop()
	damageSet(other)
	c.Start(1 - master)
	awaitVersions(other, "web", "1 1")
	awaitSetNumbers(other, 1, 1)
	wantSetsAside(other, 1)
}

func TestDamagedSetWithoutPeers(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", takesSets+versioned("own", 1))
	d := h.Start()
	applySet(h, versioned("web", 1))

	// A running daemon restores the set before it reads the configuration.
	damageSet(h)
	shell{Host: h, control: buildControl(t)}.says("update", 0)
	if said := h.Read("shell"); strings.Contains(said, "web") {
		t.Errorf("update has changed the program of the set: %s", said)
	}
	awaitBehind(h, "the node has restored them")
	wantSetsAside(h, 1)

	d.Stop()
	damageSet(h)
	defer h.Start().Stop()
	awaitRunning(h, "own")
	awaitBehind(h, "is set aside in")
	applySet(h, versioned("web", 1))
	awaitVersions(h, "web", "1 1")
	wantSetsAside(h, 2)
}

// Releases up to 0.7 leave no seal, and run a copy that was edited by hand.
func TestUnsealedSetKeepsItsEdit(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", takesSets)
	d := h.Start()
	applySet(h, versioned("web", 1))
	d.Stop()
	removeFile(h, "state/sets/main/1/.seal")
	damageSet(h)

	d = h.Start()
	awaitVersions(h, "web", "1 7")
	awaitBehind(h, "changed by hand")
	awaitRollout(h, beginRollout(h, "[program:web]\ncommand=/bin/false\nstartsecs=60\nstartretries=0\n"), "back")
	awaitVersions(h, "web", "1 7 7")
	wantSetsAside(h, 0)

	// A later edit is damage, and the daemon restores what it has accepted.
	h.Write("state/sets/main/1/a.conf", h.Expand(versioned("web", 8)))
	h.MustCall(nil, "supervisor.reloadConfig")
	wantSetsAside(h, 1)
	d.Stop()
	defer h.Start().Stop()
	awaitVersions(h, "web", "1 7 7 7")
}
