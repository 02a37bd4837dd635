package clustertest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/rules"
)

// Neighbors is a scenario in which the application "slow" takes minutes to start, while a node reboots again and again
// and users handle the application "site". It checks five invariants:
//
//   - A failover or a restart of site does not wait for slow.
//   - A node that returns is admitted at once, and the cluster accepts commands.
//   - The later of a stop and a start wins, whichever nodes receive them.
//   - Every node says for which process the rest of slow waits.
//   - The sequence of slow runs each program once, and its client gets a successful reply.
type Neighbors struct {
	Seed  uint64
	Quiet bool
}

const (
	// neighborPatience is how long a repair, an admission or a command may take.
	neighborPatience = 25 * time.Second
	// slowTime is how long the first program of slow takes, which outlasts all disturbances.
	slowTime = 10 * time.Minute
)

type neighborsRun struct {
	*World
	choices *rand.Rand
	// slowStarts counts the starts of the programs of slow.
	slowStarts int
}

func neighborRules(rnd *rand.Rand, isStep bool) *rules.Set {
	program := func(name string, position int, nodes, more string) string {
		return fmt.Sprintf("<program name=%q>%s%s%s%s</program>", name, element("start_sequence", position),
			element("identifiers", nodes), element("required", true), more)
	}
	application := func(name string, position int, programs string) string {
		return fmt.Sprintf("<application name=%q>%s<programs>%s</programs></application>", name,
			element("start_sequence", position), programs)
	}
	strategy := element("running_failure_strategy",
		pick(rnd, rules.RunningFailureRestartProcess, rules.RunningFailureRestartApplication))
	slow := program("load", 1, "n1", element("wait_exit", isStep)) + program("serve", 2, "n1", "")
	site := program("db", 1, "n3,n4,n2", strategy) + program("web", 2, "n4,n3,n2", strategy)
	return lazyRules(application("slow", pick(rnd, 0, 1, 3), slow) + application("site", 2, site))()
}

// Run runs the scenario, and returns the final world and the first failed check.
func (s Neighbors) Run() (*World, error) {
	rnd := rand.New(rand.NewPCG(s.Seed, 43))
	isStep := rnd.IntN(2) == 0
	load := Program{Group: "slow", Name: "load", StartSecs: int(slowTime.Seconds())}
	if isStep {
		load = Program{Group: "slow", Name: "load", ExitsAfter: slowTime}
	}
	core := cluster.Config{Rules: neighborRules(rnd, isStep), Strict: true, Conciliation: rules.Infanticide}
	core.Sync[rules.SyncStrict] = true
	r := &neighborsRun{choices: rnd}
	r.World = New(Config{Seed: s.Seed, Core: core, Nodes: []string{"n1", "n2", "n3", "n4"}, Programs: []Program{
		load,
		{Group: "slow", Name: "serve"},
		{Group: "site", Name: "db", StartSecs: 1, StopDuration: 2 * time.Second},
		{Group: "site", Name: "web", StartSecs: 1, StopDuration: 2 * time.Second},
	}})
	r.quiet = s.Quiet
	r.quietTime = slowTime + quietTime
	r.upgrades = pick(rnd, 0, 13)
	r.repair()
	pick(rnd, r.nodes...).SendRequest(cluster.StopApplication{Name: "slow"})
	r.Run(neighborPatience)
	r.onSpawn = r.countSlowStarts
	pick(rnd, r.nodes[:2]...).requestWithCallback(cluster.StartApplication{Name: "slow", Wait: true}, r.checkSuccess)
	for range 5 {
		r.disturb()
		r.checkExplained()
	}
	r.repair()
	if r.slowStarts != 2 {
		r.violate("the two programs of slow have started %d times", r.slowStarts)
	}
	return r.World, r.CheckSettled()
}

func (r *neighborsRun) countSlowStarts(_ *Node, ch *child) {
	if ch.info.Group == "slow" {
		r.slowStarts++
	}
}

func (r *neighborsRun) checkSuccess(reply cluster.Reply) {
	if reply.Err != nil {
		r.violate("a request was interrupted or refused: %v", reply.Err)
	}
}

func (r *neighborsRun) disturb() {
	anyNode := func() *Node { return pick(r.choices, r.nodes...) }
	switch r.choices.IntN(4) {
	case 0:
		anyNode().requestWithCallback(cluster.RestartApplication{Name: "site", Wait: true}, r.checkSuccess)
		r.awaitSite("is still down after its restart")
	case 1:
		anyNode().SendRequest(cluster.StopApplication{Name: "site"})
		r.Run(pick(r.choices, 200*time.Millisecond, 3*time.Second, 10*time.Second))
		// On the node that is starting slow, the request would wait for its turn.
		pick(r.choices, r.nodes[2:]...).SendRequest(cluster.StartApplication{Name: "site"})
		r.awaitSite("is down, although the last command was a start")
	default:
		n := pick(r.choices, r.nodes[2:]...)
		n.Kill()
		r.awaitSite("is still down after the loss of " + n.label)
		n.Start()
		r.Run(neighborPatience)
		if r.nodes[0].core.View().Instance(n.id.Identifier).State != cluster.InstanceRunning {
			r.violate("%s has not been admitted", n.label)
		}
	}
}

// awaitSite checks that both programs of site run a little later.
func (r *neighborsRun) awaitSite(complaint string) {
	r.Run(neighborPatience)
	for _, name := range []string{"site:db", "site:web"} {
		if !r.isUp(name) {
			r.violate("%s %s", name, complaint)
		}
	}
}

func (r *neighborsRun) checkExplained() {
	i := slices.IndexFunc(r.nodes, func(n *Node) bool {
		blocker := n.core.View().Verdict(n.processView("slow:serve")).Blocker
		return blocker == nil || blocker.Name.String() != "slow:load"
	})
	if i >= 0 {
		r.violate("%s does not say that slow:serve waits for slow:load", r.nodes[i].label)
	}
}
