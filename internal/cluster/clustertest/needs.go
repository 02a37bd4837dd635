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

// Needs is a story of programs that take their time to be ready, hang, and wait for others that may run on other nodes, in a cluster whose rules
// start them in any order. Little else happens, so more can be demanded: no start is given up that has time, none comes too early, and all that can
// run does.
type Needs struct {
	Seed  uint64
	Quiet bool
}

// needyPrograms draws the programs. store:broken is never ready in time, and ring:hen and ring:egg wait for each other.
func needyPrograms(rnd *rand.Rand, nicks []string) []Program {
	within := func(most int) time.Duration { return time.Duration(1+rnd.IntN(most)) * time.Second }
	return []Program{
		{Group: "store", Name: "db", StartSecs: 1, Ready: within(50), ReadyTimeout: time.Minute, StopTakes: within(5)},
		{Group: "store", Name: "broken", StartSecs: 1, Ready: time.Hour, ReadyTimeout: within(20)},
		{Group: "shop", Name: "api", StartSecs: 1, Needs: []string{"store:db"}},
		{
			Group: "shop",
			Name:  "web",
			Needs: []string{"shop:api", "store:db"},
			On:    []string{pick(rnd, nicks...), pick(rnd, nicks...)},
		},
		{Group: "shop", Name: "report", Needs: []string{"store:broken"}},
		{Group: "farm", Name: "barn", On: nicks[:1]},
		{Group: "farm", Name: "field", Ready: 20 * time.Second, ReadyTimeout: time.Minute, On: nicks[1:]},
		{Group: "mall", Name: "fruit", Needs: []string{"farm:*"}},
		{Group: "ring", Name: "hen", Needs: []string{"ring:egg"}, On: nicks[:1]},
		{Group: "ring", Name: "egg", Needs: []string{"ring:hen"}, On: nicks[1:]},
	}
}

// needyRules draws in which order the programs are started.
func needyRules(rnd *rand.Rand, programs []Program) *rules.Set {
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
	return shopRules(text.String() + "</programs></application>")()
}

// Faulty returns a story with such programs in which all happens that can.
func (s Needs) Faulty() Sim {
	rnd := rand.New(rand.NewPCG(s.Seed, 6))
	programs := needyPrograms(rnd, []string{"n1", "n2", "n3", "n4"})
	return Sim{
		Nodes:    4,
		Seed:     s.Seed,
		Programs: programs,
		Rules:    needyRules(rnd, programs),
		Length:   2 * time.Minute,
		Quiet:    s.Quiet,
	}
}

// hangs has programs hang amid a story.
func (p *plan) hangs(rnd *rand.Rand) {
	for range 4 {
		nick := pick(rnd, p.cfg.Nodes...)
		prog := p.cfg.Programs[rnd.IntN(len(p.cfg.Programs))]
		name := prog.Group + ":" + prog.Name
		p.acts = slices.Insert(p.acts, rnd.IntN(len(p.acts)),
			on(nick, name+" hangs on", func(n *Node) { n.Hang(name) }))
	}
}

// Run plays the story and returns the world, and what is wrong with it.
func (s Needs) Run() (*World, error) {
	rnd := rand.New(rand.NewPCG(s.Seed, 5))
	cfg := Config{
		Seed: s.Seed,
		Core: cluster.Config{Strict: true, SyncTimeout: 15 * time.Second, Conciliation: rules.ConciliationUser},
	}
	cfg.Core.Sync[rules.SyncStrict] = true
	for i := range 3 + rnd.IntN(3) {
		cfg.Nodes = append(cfg.Nodes, fmt.Sprintf("n%d", i+1))
	}
	cfg.Programs = needyPrograms(rnd, cfg.Nodes)
	cfg.Core.Rules = needyRules(rnd, cfg.Programs)
	w := New(cfg)
	if s.Quiet {
		w.Quiet()
	}
	w.calm = true
	w.once = true
	for _, n := range w.nodes {
		w.after(time.Duration(rnd.IntN(2000))*time.Millisecond, n.Start)
	}
	return w, w.needs(rnd)
}

func (w *World) needs(rnd *rand.Rand) error {
	long := longQuietTime + time.Duration(len(w.nodes))*tryTime // for several starts, one after the other
	check := func(when string, want ...string) error {
		w.Rest(long)
		if err := w.CheckSettled(); err != nil {
			return fmt.Errorf("%s: %w", when, err)
		}
		for _, name := range []string{"store:db", "shop:api", "shop:web", "shop:report", "mall:fruit"} {
			state := process.Running
			if slices.Contains(want, name) {
				state = process.Starting
			}
			if up := w.running(name); len(up) != 1 ||
				w.Node(up[0]).find(process.ParseNamespec(name)).info.State != state {
				return fmt.Errorf("%s: %s is to be %s and is %s, on %v", when, name, state,
					w.nodes[0].shown(name).Shown, up)
			}
		}
		return nil
	}
	if err := check("at rest", "shop:report"); err != nil {
		return err
	}
	at := w.running("store:db")[0]
	w.Node(at).Hang("store:db")
	if err := check("after store:db was not alive", "shop:report"); err != nil {
		return err
	}
	if on := w.running("store:db")[0]; on != at {
		return fmt.Errorf("store:db was restarted by %s and runs on %s", at, on)
	}
	w.cfg.Programs[1].Ready = time.Second
	w.once = false // two nodes are asked, and neither has heard of the other one
	for range 2 {
		pick(rnd, w.nodes...).Ask(cluster.StartProcesses{
			Strategy: pick(rnd, rules.LessLoaded, rules.Local),
			Namespec: "store:broken",
		})
	}
	return check("after store:broken was mended")
}
