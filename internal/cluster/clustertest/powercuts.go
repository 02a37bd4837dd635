package clustertest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// PowerCuts is a scenario in which all nodes have restore_state, and go down together after each command of a user.
// Sometimes a node has missed that command, and boots first or last. The scenario checks three invariants:
//
//   - Once all nodes are back, exactly the services that the user wants are running.
//   - A cold start runs the step of an application with a start_sequence once, unless the user has stopped it.
//   - A finished program of an application without a start_sequence runs only for a user.
type PowerCuts struct {
	Seed  uint64
	Quiet bool
}

// powerCutsRun holds the model against which one run of PowerCuts is checked.
type powerCutsRun struct {
	*World
	choices *rand.Rand
	// isWanted holds the services that should run.
	isWanted map[string]bool
	// spawns counts the starts of each process since the last outage began.
	spawns map[string]int
}

var powerCutPrograms = []Program{
	{Group: "host", Name: "tune", ExitsAfter: time.Second},
	{Group: "shop", Name: "migrate", ExitsAfter: time.Second},
	{Group: "shop", Name: "db", StartSecs: 1, StopDuration: time.Second},
	{Group: "shop", Name: "web", StartSecs: 1},
	{Group: "lab", Name: "restore", ExitsAfter: time.Second},
	{Group: "lab", Name: "db", StartSecs: 1, StopDuration: time.Second},
	{Group: "lab", Name: "web", StartSecs: 1},
	{Group: "lab", Name: "report", ExitsAfter: time.Second},
}

func powerCutRules(rnd *rand.Rand) *rules.Set {
	application := func(name string, position int, step string) string {
		program := func(name string, position int, more string) string {
			return fmt.Sprintf("<program name=%q>%s%s</program>", name, element("start_sequence", position), more)
		}
		strategy := pick(rnd, rules.RunningFailureContinue, rules.RunningFailureStopApplication)
		return fmt.Sprintf("<application name=%q>%s<programs>%s%s%s</programs></application>", name,
			element("start_sequence", position), program(step, 1, element("wait_exit", true)+element("required", true)),
			program("db", 2, element("running_failure_strategy", strategy)), program("web", 3, ""))
	}
	host := `<application name="host">` + element("start_sequence", 1) + `<programs><program name="tune">` +
		element("start_sequence", 1) + element("wait_exit", true) + "</program></programs></application>"
	return lazyRules(host + application("shop", 2, "migrate") + application("lab", 0, "restore"))()
}

// Run runs the scenario, and returns the final world and the first failed check.
func (s PowerCuts) Run() (*World, error) {
	rnd := rand.New(rand.NewPCG(s.Seed, 53))
	core := cluster.Config{
		Rules:         powerCutRules(rnd),
		Strict:        true,
		RestoresState: true,
		SyncTimeout:   15 * time.Second,
	}
	core.Sync[rules.SyncStrict] = true
	core.Sync[rules.SyncTimeout] = true
	r := &powerCutsRun{
		World:    New(Config{Seed: s.Seed, Programs: powerCutPrograms, Core: core, Nodes: []string{"n1", "n2", "n3"}}),
		choices:  rnd,
		isWanted: map[string]bool{"shop:db": true, "shop:web": true, "lab:db": true, "lab:web": true},
		spawns:   map[string]int{},
	}
	r.quiet = s.Quiet
	r.quietTime = quietTime
	r.upgrades = pick(rnd, 0, 7)
	r.onSpawn = func(_ *Node, ch *child) { r.spawns[ch.info.Namespec().String()]++ }
	r.repair()
	r.request(cluster.StartApplication{Name: "lab"})
	r.request(cluster.StartProcesses{Namespec: "lab:report"})
	for range 6 {
		if err := r.playRound(); err != nil {
			return r.World, err
		}
	}
	return r.World, nil
}

// request sends a request to n1 or n2, which are always up, and waits for its effects.
func (r *powerCutsRun) request(request cluster.Request) {
	pick(r.choices, r.nodes[:2]...).SendRequest(request)
	r.RunUntilIdle(r.quietTime)
}

func (r *powerCutsRun) playRound() error {
	absent := r.Node("n3")
	isIdle := !slices.ContainsFunc(absent.procs, func(ch *child) bool { return ch.info.State == process.Running })
	missesCommand := isIdle && r.choices.IntN(2) == 0
	if missesCommand {
		absent.Kill()
		r.RunUntilIdle(r.quietTime)
	}
	r.actAsUser()
	clear(r.spawns)
	r.endCluster()
	bootsFirst := missesCommand && r.choices.IntN(2) == 0
	if bootsFirst {
		absent.Start()
		r.RunUntilIdle(r.quietTime)
	} else if missesCommand {
		r.Node("n1").Start()
		r.Node("n2").Start()
		r.RunUntilIdle(r.quietTime)
	}
	r.repair()
	return r.check(bootsFirst)
}

func (r *powerCutsRun) actAsUser() {
	app := pick(r.choices, "shop", "lab")
	db, web := app+":db", app+":web"
	one := pick(r.choices, db, web)
	switch r.choices.IntN(6) {
	case 0:
		r.request(cluster.StopApplication{Name: app})
		r.isWanted[db], r.isWanted[web] = false, false
	case 1:
		r.request(cluster.StopProcesses{Namespec: app + ":*"})
		r.isWanted[db], r.isWanted[web] = false, false
	case 2:
		r.request(cluster.RestartApplication{Name: app})
		r.isWanted[db], r.isWanted[web] = true, true
	case 3:
		for _, nick := range r.nodesRunning(one) {
			r.Node(nick).StopLocal(one)
		}
		r.RunUntilIdle(r.quietTime)
		r.isWanted[one] = false
	default:
		r.request(cluster.RestartProcesses{Namespec: one})
		r.isWanted[one] = true
	}
}

// endCluster takes all nodes down, by a power cut or by a user's sshutdown.
func (r *powerCutsRun) endCluster() {
	if r.choices.IntN(2) == 0 {
		r.request(cluster.Shutdown{})
	}
	for _, n := range r.nodes {
		n.Kill()
	}
	r.Run(time.Minute)
}

// check compares the idle cluster with the model. hasStaleStart is true if a node has made a cold start without the
// user's last command.
func (r *powerCutsRun) check(hasStaleStart bool) error {
	if err := r.CheckSettled(); err != nil {
		return err
	}
	for _, name := range []string{"shop:db", "shop:web", "lab:db", "lab:web"} {
		switch nodes := r.nodesRunning(name); {
		case r.isWanted[name] && len(nodes) != 1:
			return fmt.Errorf("%s should run once, and runs on %v", name, nodes)
		case !r.isWanted[name] && (len(nodes) > 0 || r.spawns[name] > 0 && !hasStaleStart):
			return fmt.Errorf("%s was started, although the user has stopped it", name)
		}
	}
	for _, name := range []string{"lab:restore", "lab:report"} {
		if r.spawns[name] > 0 {
			return fmt.Errorf("%s has run again, although it had finished", name)
		}
	}
	if got := r.spawns["host:tune"]; got != 1 {
		return fmt.Errorf("the cold start has run host:tune %d times, want 1", got)
	}
	want := 0
	isShopWanted := r.isWanted["shop:db"] || r.isWanted["shop:web"]
	if isShopWanted && !r.nodes[0].processView("shop:migrate").StoppedByUser {
		want = 1
	}
	if got := r.spawns["shop:migrate"]; got != want && !hasStaleStart {
		return fmt.Errorf("the cold start has run shop:migrate %d times, want %d", got, want)
	}
	return nil
}
