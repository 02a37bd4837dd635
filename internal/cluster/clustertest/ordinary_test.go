package clustertest

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/rules"
)

var (
	ordinaryCount = flag.Int("ordinary", 300, "number of ordinary stories")
	ordinarySeed  = flag.Int("ordinary-seed", 0, "print this ordinary story")
)

// TestOrdinary plays short stories in which commands and reboots need not wait for an idle cluster. It checks:
//
//   - order: the cluster starts no program while an earlier required step runs.
//   - stop: nothing runs at rest if the last command was stop_application.
//   - dormant: at rest, the reboot of a node that has never run anything starts nothing that has not failed.
//   - unasked: no step runs unless a user or the rules have started its application.
func TestOrdinary(t *testing.T) {
	if *ordinarySeed > 0 {
		w, found := playOrdinary(uint64(*ordinarySeed), false)
		t.Log(w.Transcript(), found)
		return
	}
	seeds := map[string][]int{}
	for seed := 1; seed <= *ordinaryCount; seed++ {
		_, found := playOrdinary(uint64(seed), true)
		for kind := range found {
			seeds[kind] = append(seeds[kind], seed)
		}
	}
	for kind, list := range seeds {
		t.Errorf("%s: %d of %d stories, such as %v", kind, len(list), *ordinaryCount, list[:min(8, len(list))])
	}
}

func playOrdinary(seed uint64, quiet bool) (*World, map[string]bool) {
	rnd := rand.New(rand.NewPCG(seed, 99))
	position := pick(rnd, 0, 1)
	service := func(name string, sequence int, nodes string) string {
		strategy := pick(rnd, rules.RunningFailureContinue, rules.RunningFailureRestartProcess)
		return fmt.Sprintf("<program name=%q>%s%s%s%s</program>", name, element("start_sequence", sequence),
			element("identifiers", nodes), element("required", rnd.IntN(2) == 0), element("running_failure_strategy", strategy))
	}
	text := `<application name="shop">` + element("start_sequence", position) + "<programs>" +
		service("db", 1, pick(rnd, "n2", "n3", "n2,n3")) +
		`<program name="migrate">` + element("start_sequence", 2) + element("identifiers", pick(rnd, "n3", "n3,n2", "n1,n2,n3")) +
		element("wait_exit", true) + element("required", true) + "</program>" +
		service("web", 3, pick(rnd, "n1,n2,n3,n4", "n2,n1,n3,n4")) + "</programs></application>"
	core := cluster.Config{Rules: lazyRules(text)(), Strict: true, Conciliation: rules.ConciliationUser}
	core.Sync[rules.SyncStrict] = true
	w := New(Config{Seed: seed, Core: core, Nodes: []string{"n1", "n2", "n3", "n4"}, Programs: []Program{
		{Group: "shop", Name: "db", StartSecs: 5, StopDuration: 3 * time.Second},
		{Group: "shop", Name: "migrate", ExitsAfter: 20 * time.Second},
		{Group: "shop", Name: "web", StartSecs: 2, StopDuration: 3 * time.Second},
	}})
	w.quiet, w.quietTime = quiet, quietTime
	w.logf(nil, "%s", text)
	found := map[string]bool{}
	isAsked, isProbing, isWebNamed, hasUsedSpare := position > 0, false, false, false
	hasFailed := map[string]bool{}
	w.onSpawn = func(n *Node, ch *child) {
		name := ch.info.Name
		hasUsedSpare = hasUsedSpare || n.label == "n4"
		note := func(kind string) { found[kind] = true; w.logf(n, "FOUND %s", kind) }
		if name == "web" && !isWebNamed && len(w.nodesRunning("shop:migrate")) > 0 {
			note("order")
		}
		if name == "migrate" && !isAsked {
			note("unasked")
		}
		if isProbing && !hasFailed[name] {
			note("dormant")
		}
	}
	w.repair()
	last := ""
	for range 4 {
		n := pick(rnd, w.nodes[:3]...)
		ask := func(name string, r cluster.Request) {
			if n.modes.State == cluster.Operation {
				w.logf(n, "USER %s", name)
				last = name
				n.SendRequest(r)
			}
		}
		switch rnd.IntN(8) {
		case 0, 1:
			isAsked = true
			ask("restart", cluster.RestartApplication{Name: "shop"})
		case 2:
			ask("stop", cluster.StopApplication{Name: "shop"})
		case 3:
			name := pick(rnd, "db", "web", "migrate")
			isWebNamed = isWebNamed || name == "web" || name == "migrate"
			isAsked = isAsked || name == "migrate"
			ask("start "+name, cluster.StartProcesses{Namespec: "shop:" + name})
		case 4:
			for _, nick := range w.nodesRunning("shop:migrate") {
				w.Node(nick).Crash("shop:migrate")
				hasFailed["migrate"] = true
			}
		case 5, 6:
			n.Shutdown(false)
			w.Run(20 * time.Second)
			n.Start()
		default:
			n.Kill()
			w.Run(20 * time.Second)
			n.Start()
		}
		w.Run(pick(rnd, 2*time.Second, 15*time.Second, 90*time.Second))
	}
	w.repair()
	if last == "stop" && slices.ContainsFunc([]string{"db", "web"}, func(s string) bool { return w.isUp("shop:" + s) }) {
		found["stop"] = true
	}
	if !hasUsedSpare {
		isProbing = true
		w.logf(nil, "PROBE")
		w.Node("n4").Shutdown(false)
		w.Run(20 * time.Second)
		w.repair()
	}
	if w.Violation != "" {
		_, what, _ := strings.Cut(w.Violation, ": ")
		found["violation "+what] = true
	}
	return w, found
}
