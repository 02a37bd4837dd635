package clustertest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// Dependencies is a scenario with programs that become ready slowly, hang, and depend on programs on other
// nodes. The rules start the programs in a random order. Few other faults occur, so the checks are stricter: no
// start is abandoned before its timeout, no program starts before its dependencies, and every program that can
// run does run.
type Dependencies struct {
	Seed  uint64
	Quiet bool
}

// dependentPrograms returns programs with dependencies and random timings. store:broken never becomes ready in
// time, and ring:hen and ring:egg depend on each other.
func dependentPrograms(rnd *rand.Rand, nicks []string) []Program {
	within := func(most int) time.Duration { return time.Duration(1+rnd.IntN(most)) * time.Second }
	return []Program{
		{
			Group:        "store",
			Name:         "db",
			StartSecs:    1,
			ReadyAfter:   within(50),
			ReadyTimeout: time.Minute,
			StopDuration: within(5),
		},
		{Group: "store", Name: "broken", StartSecs: 1, ReadyAfter: time.Hour, ReadyTimeout: within(20)},
		{Group: "shop", Name: "api", StartSecs: 1, DependsOn: []string{"store:db"}},
		{
			Group:     "shop",
			Name:      "web",
			DependsOn: []string{"shop:api", "store:db"},
			On:        []string{pick(rnd, nicks...), pick(rnd, nicks...)},
		},
		{Group: "shop", Name: "report", DependsOn: []string{"store:broken"}},
		{Group: "farm", Name: "barn", On: nicks[:1]},
		{Group: "farm", Name: "field", ReadyAfter: 20 * time.Second, ReadyTimeout: time.Minute, On: nicks[1:]},
		{Group: "mall", Name: "fruit", DependsOn: []string{"farm:*"}},
		{Group: "ring", Name: "hen", DependsOn: []string{"ring:egg"}, On: nicks[:1]},
		{Group: "ring", Name: "egg", DependsOn: []string{"ring:hen"}, On: nicks[1:]},
	}
}

// dependentRules returns a rules file that starts the programs in a random order.
func dependentRules(rnd *rand.Rand, programs []Program) string {
	var text strings.Builder
	for i, p := range programs {
		if i == 0 || p.Group != programs[i-1].Group {
			if i > 0 {
				text.WriteString("</programs></application>")
			}
			fmt.Fprintf(&text, "<application name=%q>%s%s<programs>", p.Group, element("start_sequence", 1+rnd.IntN(2)),
				element("starting_strategy", pick(rnd, rules.Config, rules.LessLoaded, rules.MostLoaded)))
		}
		fmt.Fprintf(&text, "<program name=%q>%s%s%s</program>", p.Name, element("start_sequence", 1+rnd.IntN(3)),
			element("expected_loading", rnd.IntN(10)),
			element("running_failure_strategy", rules.RunningFailureRestartProcess))
	}
	return "<root>" + text.String() + "</programs></application></root>"
}

// Faulty returns a Sim that subjects the programs of this scenario to all kinds of faults.
func (s Dependencies) Faulty() Sim {
	rnd := rand.New(rand.NewPCG(s.Seed, 6))
	programs := dependentPrograms(rnd, []string{"n1", "n2", "n3", "n4"})
	return Sim{
		Nodes:    4,
		Seed:     s.Seed,
		Programs: programs,
		Rules:    dependentRules(rnd, programs),
		Length:   2 * time.Minute,
		Quiet:    s.Quiet,
	}
}

// addHangs adds four events to the scenario in which a program hangs.
func (p *plan) addHangs(rnd *rand.Rand) {
	for range 4 {
		nick := pick(rnd, p.cfg.Nodes...)
		prog := p.cfg.Programs[rnd.IntN(len(p.cfg.Programs))]
		name := prog.Group + ":" + prog.Name
		p.acts = slices.Insert(p.acts, rnd.IntN(len(p.acts)), action{Do: "hang", Node: nick, Name: name})
	}
}

// Run runs the scenario, and returns the final world and the first failed check.
func (s Dependencies) Run() (*World, error) {
	rnd := rand.New(rand.NewPCG(s.Seed, 5))
	cfg := Config{
		Seed: s.Seed,
		Core: cluster.Config{Strict: true, SyncTimeout: 15 * time.Second, Conciliation: rules.ConciliationUser},
	}
	cfg.Core.Sync[rules.SyncStrict] = true
	for i := range 3 + rnd.IntN(3) {
		cfg.Nodes = append(cfg.Nodes, fmt.Sprintf("n%d", i+1))
	}
	cfg.Programs = dependentPrograms(rnd, cfg.Nodes)
	cfg.Core.Rules = mustParseRules(dependentRules(rnd, cfg.Programs))
	w := New(cfg)
	if s.Quiet {
		w.Quiet()
	}
	w.isCalm = true
	w.forbidsDuplicates = true
	for _, n := range w.nodes {
		w.after(time.Duration(rnd.IntN(2000))*time.Millisecond, n.Start)
	}
	return w, w.playDependencies(rnd)
}

func (w *World) playDependencies(rnd *rand.Rand) error {
	// Allow enough time for several consecutive start attempts.
	long := longQuietTime + time.Duration(len(w.nodes))*tryTime
	check := func(when string, want ...string) error {
		w.RunUntilIdle(long)
		if err := w.CheckSettled(); err != nil {
			return fmt.Errorf("%s: %w", when, err)
		}
		for _, name := range []string{"store:db", "shop:api", "shop:web", "shop:report", "mall:fruit"} {
			state := process.Running
			if slices.Contains(want, name) {
				state = process.Starting
			}
			if up := w.nodesRunning(name); len(up) != 1 ||
				w.Node(up[0]).find(process.ParseNamespec(name)).info.State != state {
				return fmt.Errorf("%s: %s is to be %s and is %s, on %v", when, name, state,
					w.nodes[0].processView(name).Shown, up)
			}
		}
		return nil
	}
	if err := check("at rest", "shop:report"); err != nil {
		return err
	}
	at := w.nodesRunning("store:db")[0]
	w.Node(at).Hang("store:db")
	if err := check("after store:db was not alive", "shop:report"); err != nil {
		return err
	}
	if on := w.nodesRunning("store:db")[0]; on != at {
		return fmt.Errorf("store:db was restarted by %s and runs on %s", at, on)
	}
	w.cfg.Programs[1].ReadyAfter = time.Second
	// Two nodes may get the same request before they learn of each other's start, so a duplicate is acceptable.
	w.forbidsDuplicates = false
	for range 2 {
		pick(rnd, w.nodes...).SendRequest(cluster.StartProcesses{
			Strategy: pick(rnd, rules.LessLoaded, rules.Local),
			Namespec: "store:broken",
		})
	}
	return check("after store:broken was mended")
}
