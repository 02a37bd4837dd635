package e2e

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/api/ops"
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
	apply := func(soak int, conf, rules string) (r ops.Rollout) {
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
	h.Until("the proposed rules are withdrawn", func() bool {
		_, err := os.Stat(h.Path("state/sets/main/proposed"))
		return os.IsNotExist(err) && expectedLoad(h, "web") == 0
	})
	c.Stop()
}

func TestPlanWarnsOfAutostart(t *testing.T) {
	t.Parallel()
	c, _ := newFleet(t, 2, "")
	h := c.Nodes[0].Host
	const program, cure = "[program:web]\ncommand=/bin/true\n", "add autostart=false"
	for option, want := range map[string]bool{"": true, "autostart=false": false, "nodes=node1": false} {
		t.Run(option, func(t *testing.T) {
			plan := planFiles(h, map[string]any{"a.conf": program + option, "a.xml": loadRule("web", 1)})
			if got := strings.Join(plan.Warnings, "\n"); strings.Contains(got, cure) != want {
				t.Errorf("got the warnings %q, want %q in them: %t", got, cure, want)
			}
		})
	}
	c.Stop()
	h.Write("conf", h.Read("conf")+"[group:app]\nprograms=web\n"+program)
	has(t, "check", h.MustRun("check", "-c", h.Path("conf")), "the cluster manages app", cure)
}

func TestPlanSaysWhatStaysStopped(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", takesSets)
	defer h.Start().Stop()
	applySet(h, versioned("runs", 1)+versioned("standby", 1))
	h.MustCall(nil, "supervisor.stopProcess", "standby")
	steps := planFiles(h, map[string]any{"a.conf": h.Expand(versioned("runs", 2) + versioned("standby", 2))}).Nodes[0].Steps
	if len(steps) != 2 || steps[0].StaysStopped || !steps[1].StaysStopped {
		t.Errorf("got the steps %+v, want that standby alone stays stopped", steps)
	}
}

// TestAdoptSetWithSameNumber has a node whose record and disk hold other files under the number of the cluster's set.
func TestAdoptSetWithSameNumber(t *testing.T) {
	t.Parallel()
	c, master := newFleet(t, 2, "")
	away, h := 1-master, c.Nodes[1-master].Host
	applySet(h, versioned("web", 1))
	sum := planFiles(h, map[string]any{"a.conf": h.Expand(versioned("web", 1))}).Sum
	other := h.Expand(versioned("old", 1))
	otherSum := planFiles(h, map[string]any{"a.conf": other}).Sum
	c.Nodes[away].Stop()
	holdings, rollouts, _ := strings.Cut(h.Read("state/rollouts.json"), `"rollouts"`)
	h.Write("state/rollouts.json", strings.ReplaceAll(holdings, sum, otherSum)+`"rollouts"`+rollouts)
	h.Write("state/sets/main/1/a.conf", other)
	conf := h.Read("conf")
	h.Write("conf", conf+versioned("web", 9)) // The cluster's set has this section too, so the node cannot prepare it.
	c.Start(away)
	h.AwaitLog("the node cannot prepare set 1", 1)
	awaitRunning(h, "old")

	h.Write("conf", conf)
	h.MustCall(nil, "supervisor.reloadConfig")
	awaitVersions(h, "web", "1 9 1")
	awaitSetNumbers(h, 1, 1)
	if pidInState(h, "old", "RUNNING") != 0 {
		t.Error("the program of the replaced set still runs")
	}
	c.Stop()
}
