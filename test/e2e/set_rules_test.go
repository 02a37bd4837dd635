package e2e

import (
	"fmt"
	"os"
	"testing"

	"github.com/supvisors/supvisors/internal/service"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

// loadRule returns a rules file that gives the program of the same name as its application an expected load.
func loadRule(name string, load int) string {
	return fmt.Sprintf(`<root><application name="%[1]s"><programs><program name="%[1]s">
<expected_loading>%d</expected_loading></program></programs></application></root>`, name, load)
}

// expectedLoad returns the load that the rules in force give a program, or -1 if the node does not answer.
func expectedLoad(h *daemontest.Host, name string) int {
	var found []struct {
		Load int `xmlrpc:"expected_loading"`
	}
	if h.Call(&found, "supvisors.get_process_rules", name+":"+name) != nil || len(found) != 1 {
		return -1
	}
	return found[0].Load
}

func TestRulesOfSetComeFirst(t *testing.T) {
	t.Parallel()
	c, _ := newFleet(t, 2, "")
	first, second := c.Nodes[0].Host, c.Nodes[1].Host
	apply := func(soak int, conf, rules string) (r service.Rollout) {
		files := map[string]any{"a.conf": first.Expand(conf), "a.xml": rules}
		first.MustCall(&r, "ops.apply", map[string]any{"soak": soak}, files)
		return r
	}
	awaitLoads := func(web, old int) {
		t.Helper()
		second.Until(fmt.Sprintf("the loads are %d and %d", web, old), func() bool {
			return expectedLoad(second, "web") == web && expectedLoad(second, "old") == old
		})
	}
	const old = "[program:old]\ncommand=/bin/true\nautostart=false\n"
	awaitRollout(first, apply(0, versioned("web", 1)+old, loadRule("old", 7)), "done")
	awaitLoads(0, 7)

	r := apply(3600, versioned("web", 2)+old, loadRule("web", 9))
	awaitVersions(first, "web", "1 2")
	if web, old := expectedLoad(second, "web"), expectedLoad(second, "old"); web != 9 || old != 7 {
		t.Errorf("the node that has not changed has the loads %d and %d, want 9 and 7", web, old)
	}
	second.MustCall(nil, "ops.upgrade")
	second.AwaitLog("supervisord upgraded from", 1)
	awaitLoads(9, 7)

	first.MustCall(nil, "ops.apply", map[string]any{"back": 0})
	awaitRollout(first, r, "back")
	awaitLoads(0, 7)

	awaitRollout(first, apply(0, versioned("web", 1)+old, loadRule("web", 9)), "done")
	awaitLoads(9, 0)
	c.Stop()
}

func TestLeftoverProposalIsWithdrawn(t *testing.T) {
	t.Parallel()
	c, _ := newFleet(t, 1, "")
	h := c.Nodes[0].Host
	applySet(h, versioned("web", 1))
	c.Stop()
	if err := os.Mkdir(h.Path("state/sets/main/2"), 0o700); err != nil {
		t.Fatal(err)
	}
	h.Write("state/sets/main/2/a.xml", loadRule("web", 9))
	h.Write("state/sets/main/proposed", "2\n")
	c.Start(0)
	c.AwaitAgreement(0)
	if got := expectedLoad(h, "web"); got != 0 {
		t.Errorf("got the load %d, want 0", got)
	}
	c.Stop()
}
