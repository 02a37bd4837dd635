package clustertest

import (
	"fmt"
	"math/rand/v2"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/testutil/storytest"
	"github.com/supvisors/supvisors/rules"
)

// Sim is a random scenario: faults and client requests occur at random times, then all faults are repaired and
// the cluster must settle. The seed determines the whole run.
type Sim struct {
	Nodes int
	Seed  uint64
	// Rules is the text of the rules file. If it is empty, both the programs and their rules are generated at random.
	Rules string
	// Programs, if not nil, replaces the package's default Programs. Rules must then describe these programs.
	Programs []Program
	// Length is the duration of the fault phase. Afterwards the cluster has at least a minute to settle.
	Length time.Duration
	// Upgrades simulates an in-place daemon upgrade every Upgrades steps, by saving and restoring a node's
	// Core. The value 0 disables upgrades.
	Upgrades int
	// Many is passed on as cluster.Config.BatchThreshold.
	Many  int
	Quiet bool
}

// These constants determine how long a cluster may take to settle after the last fault. Random programs need
// more time, because they may start slowly and in sequence, and a program that fails to start is tried on every
// node.
const (
	quietTime     = 60 * time.Second
	longQuietTime = 4 * time.Minute
	tryTime       = 70 * time.Second
)

// Programs are the default programs of a simulated cluster. Tests supply the rules for the groups shop, tools
// and batch.
var Programs = []Program{
	{Group: "shop", Name: "db", StartSecs: 1, StopDuration: 300 * time.Millisecond},
	{Group: "shop", Name: "load", ExitsAfter: 2 * time.Second},
	{Group: "shop", Name: "web", StartSecs: 1},
	{Group: "shop", Name: "work_00", ProgramName: "work"},
	{Group: "shop", Name: "work_01", ProgramName: "work", Index: 1},
	{Group: "tools", Name: "probe", StartSecs: 2},
	{Group: "tools", Name: "broken", StartSecs: 1, FailStart: true},
	{Group: "batch", Name: "job", ExitsAfter: 7 * time.Second, ExitCode: 1},
	{Group: "loose", Name: "loose"},
}

// Run runs the scenario, and returns the final world and the first failed check.
func (s Sim) Run() (*World, error) {
	p := s.plan()
	return p.play(p.acts, s.Quiet)
}

// plan holds all random choices of a Sim, which are made before the scenario runs.
type plan struct {
	cfg                  Config
	quietTime            time.Duration
	hasNoClients, faulty bool
	upgrades             int
	// rulesXML is the text of cfg.Core.Rules.
	rulesXML string
	// drifts holds the clock drift of each node.
	drifts []float64
	// boots holds the start time of each node.
	boots []time.Duration
	acts  []action
	// last runs after the cluster has settled. It is skipped if it is the zero action.
	last action
}

// plan makes all random choices of the scenario, except for the delays and message faults that the World draws
// itself.
func (s Sim) plan() plan {
	rnd := rand.New(rand.NewPCG(s.Seed, 2))
	p := plan{
		quietTime: quietTime,
		rulesXML:  s.Rules,
		upgrades:  s.Upgrades,
		cfg: Config{
			Seed:      s.Seed,
			Programs:  Programs,
			Overrides: map[string]*cluster.Config{},
			Core: cluster.Config{
				Strict:         true,
				SyncTimeout:    15 * time.Second,
				LockLimit:      s.Length + longQuietTime,
				WaitExitLimit:  30 * time.Second,
				BatchThreshold: s.Many,
			},
		},
	}
	core := &p.cfg.Core
	// Pick any strategy except USER, which would leave conflicts unresolved.
	for core.Conciliation == rules.ConciliationUser {
		core.Conciliation = rules.ConciliationStrategy(rnd.IntN(6))
	}
	core.Sync[rules.SyncStrict] = rnd.IntN(2) == 0
	core.Sync[rules.SyncTimeout] = true
	if rnd.IntN(3) == 0 {
		core.Core = []string{"n3", "n2"}
	}
	for i := range s.Nodes {
		p.cfg.Nodes = append(p.cfg.Nodes, fmt.Sprintf("n%d", i+1))
		p.boots = append(p.boots, time.Duration(rnd.Int64N(int64(2*time.Second))))
		p.drifts = append(p.drifts, 0)
	}
	if s.Rules == "" {
		p.quietTime = longQuietTime + time.Duration(s.Nodes)*tryTime/3
		p.cfg.Programs, p.rulesXML = randomPrograms(rnd, p.cfg.Nodes)
	}
	core.Rules = mustParseRules(p.rulesXML)
	if s.Programs != nil {
		// Allow four rounds in which all nodes try a broken program: two distributions, one repair and one
		// start of a dependent program.
		const rounds = 4
		p.quietTime = longQuietTime + rounds*time.Duration(s.Nodes)*tryTime
		p.cfg.Programs = s.Programs
		core.WaitExitLimit = 0
	}
	p.hasNoClients = rnd.IntN(2) == 0
	p.faulty = rnd.IntN(2) == 0
	if rnd.IntN(2) == 0 {
		// Clocks drift by up to 1%, which is a hundred times more than a poor quartz.
		for i := range p.drifts {
			p.drifts[i] = (rnd.Float64() - 0.5) / 50
		}
	}
	// Give one node a different configuration.
	if rnd.IntN(4) == 0 {
		own := *core
		own.Sync[rules.SyncStrict] = rnd.IntN(2) == 0
		own.SyncTimeout = time.Duration(1+rnd.IntN(30)) * time.Second
		own.LockLimit = time.Duration(rnd.IntN(60)+1) * time.Second
		p.cfg.Overrides[p.cfg.Nodes[rnd.IntN(s.Nodes)]] = &own
	}
	for at := time.Duration(0); at < s.Length; {
		a := p.drawFault(rnd)
		a.Pause = drawTime(rnd, 0, 12*time.Second)
		at += time.Duration(a.Pause)
		p.acts = append(p.acts, a)
	}
	p.last = p.drawFinalAction(rnd, s.Rules != "" && s.Programs == nil)
	p.addBrokenStream(rand.New(rand.NewPCG(s.Seed, 4)))
	p.addGroupUpdates(rand.New(rand.NewPCG(s.Seed, 6)))
	p.cfg.OrderTime = drawOrderTime(rand.New(rand.NewPCG(s.Seed, 7)))
	p.addAddressChanges(rand.New(rand.NewPCG(s.Seed, 10)))
	p.addSchedules(rand.New(rand.NewPCG(s.Seed, 8)))
	p.useManualConciliation(rand.New(rand.NewPCG(s.Seed, 9)))
	p.addShutdowns(rand.New(rand.NewPCG(s.Seed, 10)))
	if s.Programs != nil {
		p.addHangs(rand.New(rand.NewPCG(s.Seed, 5)))
	}
	return p
}

// play runs the given actions in a new world, repairs all faults, and checks that the cluster settles.
func (p plan) play(acts []action, quiet bool) (w *World, err error) {
	w = New(p.cfg)
	defer func() {
		if v := recover(); v != nil {
			err = fmt.Errorf("panic: %v\n%s", v, debug.Stack())
		}
	}()
	if quiet {
		w.Quiet()
	}
	for i, n := range w.nodes {
		n.drift = p.drifts[i]
		w.after(p.boots[i], n.Start)
	}
	w.hasNoClients = p.hasNoClients
	w.faulty = p.faulty
	w.quietTime = p.quietTime
	w.upgrades = p.upgrades
	for _, a := range acts {
		w.Run(time.Duration(a.Pause))
		w.perform(a)
		if w.Violation != "" {
			break
		}
	}
	w.repair()
	err = w.CheckSettled()
	if err == nil {
		err = w.performAtRest(p.last)
	}
	return w, err
}

// Shrink reduces a failing scenario by removing the actions that are not needed for the failure. It returns the
// remaining story in its stored form, and the end of its transcript.
func (s Sim) Shrink() string {
	p := s.plan()
	acts := p.acts
	fails := func(list []action) bool {
		_, err := p.play(list, true)
		return err != nil
	}
	for size := len(acts) / 2; size > 0; size /= 2 {
		for from := 0; from+size <= len(acts); {
			if less := withoutActions(acts, from, size); fails(less) {
				acts = less
			} else {
				from += size
			}
		}
	}
	w, err := p.play(acts, false)
	var b strings.Builder
	fmt.Fprintf(&b, "seed %d with %d nodes, %d of %d acts: %v\n", s.Seed, s.Nodes, len(acts), len(p.acts), err)
	p.acts = acts
	fmt.Fprintf(&b, "The story, for testdata/stories:\n%s", storytest.Format(p.stored()))
	lines := strings.Split(w.Transcript(), "\n")
	fmt.Fprintf(&b, "its end:\n%s", strings.Join(lines[max(0, len(lines)-40):], "\n"))
	return b.String()
}

// withoutActions returns a copy of acts without size actions at index from. The later actions keep their
// original times.
func withoutActions(acts []action, from, size int) []action {
	less := slices.Delete(slices.Clone(acts), from, from+size)
	if from < len(less) {
		for _, gone := range acts[from : from+size] {
			less[from].Pause += gone.Pause
		}
	}
	return less
}

// repair removes all faults and gives the cluster time to settle.
func (w *World) repair() {
	w.faulty = false
	w.jobsPaused = true
	clear(w.wiring.blocked)
	w.Heal()
	for _, n := range w.nodes {
		n.Thaw()
		n.Start()
		n.willRestart = true
		n.SetAvailability(cluster.Serving)
		for _, app := range n.locks {
			n.Lock(app, false)
		}
		for _, ch := range n.procs {
			if ch.info.Disabled {
				n.Disable(ch.info.Namespec().String(), false)
			}
		}
	}
	w.RunUntilIdle(w.quietTime)
}

// survivors lists the processes that must fail over when their node is lost. Their failure strategies require a
// restart, and any node can run them.
var survivors = []string{"shop:db", "shop:web"}

// loseOne kills one node of an idle cluster, and checks that its failover processes run again afterwards. If
// returnsAtOnce is true, the node restarts before its peers notice the loss.
//
// If secondLoss is positive, the node that is commanded to take over a process is also killed, secondLoss after
// the command. That node restarts before its peers notice.
func (w *World) loseOne(n *Node, returnsAtOnce bool, secondLoss time.Duration) error {
	var ran []string
	for _, name := range survivors {
		if n.find(process.ParseNamespec(name)).info.State == process.Running {
			ran = append(ran, name)
		}
	}
	n.Kill()
	w.secondLoss = secondLoss
	if returnsAtOnce {
		w.Run(minLoss / 2)
		n.Start()
	}
	if secondLoss > 0 {
		w.RunUntilIdle(w.quietTime / 4)
		// Restart the first node now, so that the second node can learn which processes ended there.
		n.Start()
	}
	w.RunUntilIdle(w.quietTime / 2)
	if err := w.CheckSettled(); err != nil {
		return fmt.Errorf("after the loss of %s: %w", n.id.Nick, err)
	}
	for _, name := range ran {
		if !slices.ContainsFunc(w.liveNodes(), func(m *Node) bool {
			return m.find(process.ParseNamespec(name)).info.State == process.Running
		}) {
			return fmt.Errorf("%s did not survive the loss of %s", name, n.id.Nick)
		}
	}
	n.Start()
	w.RunUntilIdle(w.quietTime / 2)
	return w.CheckSettled()
}

// drainOne drains one node of an idle cluster, and checks that no managed process remains on it. If movable is
// true, it also checks that those processes run on other nodes.
func (w *World) drainOne(n *Node, movable bool) error {
	var ran []string
	managed := func(ch *child) bool {
		return n.core.View().Application(ch.prog.Group).Rules.Managed
	}
	for _, ch := range n.procs {
		if movable && ch.info.State == process.Running && managed(ch) && ch.prog.ExitsAfter == 0 {
			ran = append(ran, ch.info.Namespec().String())
		}
	}
	n.SetAvailability(cluster.Draining)
	w.RunUntilIdle(w.quietTime / 2)
	if err := w.CheckSettled(); err != nil {
		return fmt.Errorf("while %s is drained: %w", n.id.Nick, err)
	}
	for _, ch := range n.procs {
		if !ch.info.State.IsStopped() && managed(ch) {
			return fmt.Errorf("%s is left on %s, which is drained", ch.info.Namespec(), n.id.Nick)
		}
	}
	for _, name := range ran {
		shown := n.core.View().Application(process.ParseNamespec(name).Group).Process(
			process.ParseNamespec(name).Process)
		if shown.State != process.Running && shown.Reason != "No resource available" {
			return fmt.Errorf("%s did not survive the drain of %s: it is %s %s", name, n.id.Nick, shown.Shown,
				shown.Reason)
		}
	}
	for _, s := range []cluster.Availability{cluster.Withdrawn, cluster.Reserved, cluster.Serving} {
		n.SetAvailability(s)
		w.RunUntilIdle(w.quietTime / 2)
		if err := w.CheckSettled(); err != nil {
			return fmt.Errorf("while %s is %s: %w", n.id.Nick, s, err)
		}
	}
	return nil
}

// addBrokenStream adds an action to a quarter of the scenarios that permanently breaks one node's stream to
// some of its peers. Gossip still reports the node as alive.
func (p *plan) addBrokenStream(rnd *rand.Rand) {
	if rnd.IntN(4) > 0 {
		return
	}
	nick := pick(rnd, p.cfg.Nodes...)
	deaf := slices.DeleteFunc(slices.Clone(p.cfg.Nodes), func(other string) bool {
		return other == nick || rnd.IntN(4) == 0
	})
	a := action{Do: "break stream", Node: nick, Others: deaf}
	p.acts = slices.Insert(p.acts, rnd.IntN(len(p.acts)), a)
}

// drawFault returns a random action: a fault, a repair or a client request.
func (p *plan) drawFault(rnd *rand.Rand) action {
	nick := pick(rnd, p.cfg.Nodes...)
	other := pick(rnd, p.cfg.Nodes...)
	prog := p.cfg.Programs[rnd.IntN(len(p.cfg.Programs))]
	name := prog.Group + ":" + prog.Name
	byClient := func(a action) action {
		if p.hasNoClients {
			return action{Do: "nothing"}
		}
		return a
	}
	switch rnd.IntN(21) {
	case 0, 1:
		return action{Do: "kill", Node: nick}
	case 2, 3:
		return action{Do: "start", Node: nick}
	case 4:
		return action{Do: "partition", Sides: split(rnd, p.cfg.Nodes)}
	case 5:
		return action{Do: "heal"}
	case 6:
		return action{Do: "freeze", Node: nick}
	case 7:
		return action{Do: "thaw", Node: nick}
	case 8:
		return action{Do: "crash", Node: nick, Name: name}
	case 9:
		return action{Do: pick(rnd, "disable", "enable"), Node: nick, Name: name}
	case 10:
		return byClient(action{Do: "start locally", Node: nick, Name: name})
	case 11:
		if rnd.IntN(4) > 0 {
			return action{Do: "nothing"}
		}
		return action{Do: "request", Node: nick, Request: storedRequest{Method: "restart"}}
	case 12, 13:
		return action{Do: pick(rnd, "unlock", "lock", "lock"), Node: nick, Name: prog.Group}
	case 14:
		return action{Do: "set availability", Node: nick, Availability: cluster.Availability(rnd.IntN(int(cluster.Gone)))}
	case 15:
		return action{Do: "cut", Node: nick, Others: []string{other}}
	case 16:
		return action{Do: "jump clock", Node: nick, Time: drawTime(rnd, -time.Hour, time.Hour)}
	case 17:
		return action{Do: "lose disk", Node: nick}
	}
	a := action{Do: "request", Node: nick, Request: randomRequest(rnd, &p.cfg)}
	if rnd.IntN(6) == 0 {
		a.Do = "request and cancel"
	}
	return byClient(a)
}

// drawTime returns a random duration that is at least from and less than to.
func drawTime(rnd *rand.Rand, from, to time.Duration) storytest.Duration {
	return storytest.Duration(from + time.Duration(rnd.Int64N(int64(to-from))))
}

// drawFinalAction picks the action that runs after the cluster has settled. known is true if the scenario uses
// the default programs and rules, for which the processes that must fail over are known.
func (p *plan) drawFinalAction(rnd *rand.Rand, known bool) action {
	nick := pick(rnd, p.cfg.Nodes...)
	returnsAtOnce := rnd.IntN(2) == 0
	switch n := rnd.IntN(7); {
	case n == 6 && known && len(p.cfg.Nodes) > 3:
		order := rnd.Perm(len(p.cfg.Nodes))
		return action{Do: "lose another during shutdown", Node: p.cfg.Nodes[order[0]],
			Others: []string{p.cfg.Nodes[order[1]]}}
	case n < 2 && known && len(p.cfg.Nodes) > 1:
		secondLoss := time.Duration(rnd.IntN(2)) * time.Millisecond << rnd.IntN(12)
		return action{Do: "lose", Node: nick, Returns: returnsAtOnce, Time: storytest.Duration(secondLoss)}
	case n == 2 && known:
		return action{Do: "drain and expect moves", Node: nick}
	case n == 2:
		return action{Do: "drain", Node: nick}
	case n > 2:
		return p.drawRecoveryCheck(rnd, known)
	}
	return action{}
}

// randomRequest returns a random client request.
func randomRequest(rnd *rand.Rand, cfg *Config) storedRequest {
	prog := cfg.Programs[rnd.IntN(len(cfg.Programs))]
	r := storedRequest{
		Name:     pick(rnd, prog.Group+":"+prog.Name, prog.Group+":*"),
		Strategy: rules.StartingStrategy(rnd.IntN(6)),
		Wait:     rnd.IntN(2) == 0,
		Method: pick(rnd, "start_application", "stop_application", "restart_application", "start_process",
			"stop_process", "test_start_application", "test_start_process", "start_any_process", "restart_sequence",
			"conciliate", "restart_process"),
	}
	switch {
	case strings.HasSuffix(r.Method, "_application"):
		r.Name = prog.Group
	case r.Method == "start_process":
		r.Args = pick(rnd, "", "-x")
	case r.Method == "start_any_process":
		r.Name = "work"
	case r.Method == "conciliate":
		r.Conciliation = rules.ConciliationStrategy(rnd.IntN(6))
	}
	return r
}

// split randomly divides the nodes into the two sides of a partition. An empty side is omitted.
func split(rnd *rand.Rand, nicks []string) [][]string {
	var sides [2][]string
	for _, nick := range nicks {
		i := rnd.IntN(2)
		sides[i] = append(sides[i], nick)
	}
	return slices.DeleteFunc(sides[:], func(s []string) bool { return len(s) == 0 })
}

func pick[T any](rnd *rand.Rand, list ...T) T { return list[rnd.IntN(len(list))] }
