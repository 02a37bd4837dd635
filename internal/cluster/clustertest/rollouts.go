package clustertest

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// Rollouts is a scenario that runs the roll-out core together with the cluster core. Versions of a managed
// application are rolled out while users stop and start its processes, programs fail, and nodes are lost and
// return. The invariants are in rolloutchecks.go.
type Rollouts struct {
	Seed  uint64
	Quiet bool
}

const (
	wholeShop   = "shop:*"
	rolloutSoak = 3 * time.Second
)

// shopNames lists the processes of all versions. Each version has db, either web or www, and optionally worker.
var shopNames = []string{"shop:db", "shop:web", "shop:www", "shop:worker"}

// version is the content of one simulated configuration set.
type version struct {
	sum   string
	names []string
	// flawed names the process that fails in this version, if any. The process crashes after crashesAfter, or
	// fails to start if crashesAfter is zero.
	flawed       string
	crashesAfter time.Duration
}

func (v *version) program(name string) Program {
	ns := process.ParseNamespec(name)
	p := Program{Group: ns.Group, Name: ns.Process, StartSecs: 1, StopDuration: 500 * time.Millisecond}
	if name == v.flawed {
		p.FailStart = v.crashesAfter == 0
		p.ExitsAfter = v.crashesAfter
		p.ExitCode = 1
	}
	return p
}

func (v *version) programs() []Program {
	var programs []Program
	for _, name := range v.names {
		programs = append(programs, v.program(name))
	}
	return programs
}

func (v *version) namesNotIn(other *version) []string {
	isInOther := func(name string) bool { return slices.Contains(other.names, name) }
	return slices.DeleteFunc(slices.Clone(v.names), isInOther)
}

// rolloutRun is the state of one run of the Rollouts scenario.
type rolloutRun struct {
	*World
	choices *rand.Rand
	drivers []*rolloutDriver
	// versions is keyed by hash. The key "" holds the version before the first roll-out.
	versions map[string]*version
	actors   []*routine
	// broken names a process that fails to start in every version, or is empty.
	broken string
	// isHealthy prevents newly spawned children from crashing, so that the cluster can become idle.
	isHealthy bool
	rolloutModel
}

func rolloutRules(rnd *rand.Rand) *rules.Set {
	text := `<application name="shop">` + element("start_sequence", 1) +
		element("starting_strategy", pick(rnd, rules.Config, rules.LessLoaded)) + "<programs>"
	for i, name := range shopNames {
		strategy := pick(rnd, rules.RunningFailureContinue, rules.RunningFailureRestartProcess)
		text += fmt.Sprintf("<program name=%q>%s%s%s</program>", process.ParseNamespec(name).Process,
			element("start_sequence", 1+i), element("expected_loading", 10),
			element("running_failure_strategy", strategy))
	}
	return lazyRules(text + "</programs></application>")()
}

// Run runs the scenario, and returns the final world and the first failed check.
func (r Rollouts) Run() (*World, error) {
	rnd := rand.New(rand.NewPCG(r.Seed, 13))
	core := cluster.Config{Rules: rolloutRules(rnd), Strict: true, SyncTimeout: 15 * time.Second}
	core.Sync[rules.SyncTimeout] = true
	w := New(Config{Seed: r.Seed, Core: core, Nodes: []string{"n1", "n2", "n3", "n4"}[:2+rnd.IntN(3)]})
	initial := &version{names: []string{"shop:db", "shop:web"}}
	s := &rolloutRun{World: w, choices: rnd, rolloutModel: newRolloutModel()}
	s.versions = map[string]*version{"": initial}
	w.quiet = r.Quiet
	w.onSpawn = s.spawn
	for _, n := range w.nodes {
		d := &rolloutDriver{scenario: s, inUse: initial}
		d.rolloutNode = newRolloutNode(n, d)
		s.drivers = append(s.drivers, d)
		d.boot()
	}
	defer s.killRoutines()
	s.play(20 * time.Second)
	for round := 0; round < 4 && w.Violation == ""; round++ {
		s.playRound()
	}
	if w.Violation != "" {
		return w, errors.New(w.Violation)
	}
	return w, nil
}

// playRound runs one roll-out with random disturbances, and checks the cluster once it is idle.
func (s *rolloutRun) playRound() {
	s.actors = []*routine{newRoutine(s.World, s.deploy)}
	for _, actor := range []func(*routine){s.operate, s.loseNode, s.breakProcess} {
		if s.choices.IntN(2) == 0 {
			s.actors = append(s.actors, newRoutine(s.World, actor))
		}
	}
	s.play(2 * time.Minute)
	s.isHealthy = true
	s.play(quietTime)
	s.checkIdle()
	s.isHealthy = false
}

// play advances the simulation by d. After each event, it lets the drivers and the actors react.
func (s *rolloutRun) play(d time.Duration) {
	end := s.now + d
	for s.runNextEvent(end) {
		for hasMoved := true; hasMoved && s.Violation == ""; {
			hasMoved = slices.ContainsFunc(s.drivers, (*rolloutDriver).poll) ||
				slices.ContainsFunc(s.actors, (*routine).poll)
		}
		s.observeChildren()
	}
	s.now = end
}

func (s *rolloutRun) killRoutines() {
	for _, d := range s.drivers {
		d.tasks.kill()
	}
	for _, actor := range s.actors {
		actor.kill()
	}
}

func (s *rolloutRun) driver(nick string) *rolloutDriver { return s.drivers[s.Node(nick).index] }

// spawn configures a child according to the version that its node currently uses.
func (s *rolloutRun) spawn(n *Node, ch *child) {
	v := s.drivers[n.index].inUse
	program := v.program(ch.name())
	program.FailStart = program.FailStart || ch.name() == s.broken
	if s.isHealthy {
		program.ExitsAfter = 0
	}
	ch.prog = &program
	s.checkSpawn(n, ch, v)
}

// deploy generates a random version, and requests its roll-out until a Master accepts the request.
func (s *rolloutRun) deploy(r *routine) {
	v := &version{sum: fmt.Sprint("v", len(s.versions))}
	v.names = []string{"shop:db", pick(s.choices, "shop:web", "shop:www"), "shop:worker"}[:2+s.choices.IntN(2)]
	if s.choices.IntN(2) == 0 {
		v.flawed = pick(s.choices, v.names...)
		v.crashesAfter = pick(s.choices, 0, s.between(time.Millisecond, 4*rolloutSoak))
	}
	s.versions[v.sum] = v
	r.sleep(s.between(3*time.Second, 8*time.Second))
	for !slices.ContainsFunc(s.drivers, func(d *rolloutDriver) bool { return s.requestRollout(d, v) }) {
		r.sleep(time.Second)
	}
}

// requestRollout plans a roll-out like setScope in internal/apps/deploy, and reports whether node d has
// accepted it.
func (s *rolloutRun) requestRollout(d *rolloutDriver, v *version) bool {
	if d.rollouts == nil || !d.rollouts.IsActiveMaster() {
		return false
	}
	order := rollout.Request{
		Subject:  rollout.NewSubject(rollout.Set, rollout.MainSet),
		To:       rollout.Version{Sum: v.sum},
		Nodes:    append([]string{d.label}, d.peers...),
		Parallel: 1 + s.choices.IntN(2),
		Soak:     rolloutSoak,
		Scope:    []string{wholeShop},
	}
	nodes := order.Nodes
	s.choices.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
	processes := d.core.View().Application("shop").Processes
	for _, p := range processes {
		if p.State != process.Running {
			order.Tolerated = append(order.Tolerated, p.Namespec.String())
		}
	}
	if len(order.Tolerated) == len(processes) {
		order.Tolerated = []string{wholeShop}
	}
	var err error
	d.dispatch(func(c *rollout.Core) {
		_, err = c.Start(order, rollout.Epoch(c.Saved().Rollouts, order.Subject), d.clock())
	})
	s.logf(d.Node, "is asked to roll out %+v on %v, tolerating %v: %v", *v, order.Nodes, order.Tolerated, err)
	return err == nil
}

// operate simulates a user who stops and starts the application and its processes, one request at a time.
func (s *rolloutRun) operate(r *routine) {
	for range 1 + s.choices.IntN(3) {
		r.sleep(s.between(time.Second, 12*time.Second))
		// The user never picks shop:db, so requests for single processes never add up to a request for the
		// whole application.
		d := pick(s.choices, s.drivers...)
		name := pick(s.choices, shopNames[1:]...)
		switch s.choices.IntN(6) {
		case 0:
			s.request(r, d, cluster.StopApplication{Name: "shop", Wait: true}, desiredStopped, shopNames...)
		case 1, 2:
			s.request(r, d, cluster.StartApplication{Name: "shop", Wait: true}, desiredRunning, shopNames...)
		case 3:
			s.request(r, d, cluster.StopProcesses{Namespec: name, Wait: true}, desiredStopped, name)
		case 4:
			s.request(r, d, cluster.StartProcesses{Namespec: name, Wait: true}, desiredRunning, name)
		default:
			for _, nick := range s.nodesRunning(name) {
				s.logf(s.Node(nick), "is asked by a local user to stop %s", name)
				s.Node(nick).StopLocal(name)
				s.desired[name] = desiredStopped
			}
		}
	}
}

// request sends a user's request and waits for the response. The model adopts the desired state w only once the
// user has received a successful response.
func (s *rolloutRun) request(r *routine, d *rolloutDriver, request cluster.Request, w desiredState, names ...string) {
	core := d.core
	if core == nil {
		return
	}
	for _, name := range names {
		s.desired[name] = desiredUnknown
	}
	var reply *cluster.Reply
	d.requestWithCallback(request, func(got cluster.Reply) { reply = &got })
	r.await(func() bool { return reply != nil || d.core != core })
	if reply != nil && reply.Err == nil {
		for _, name := range names {
			s.desired[name] = w
		}
	}
}

// loseNode cuts the power of a random node, which may be the Master, and boots the node again later.
func (s *rolloutRun) loseNode(r *routine) {
	d := pick(s.choices, s.drivers...)
	isLate := s.choices.IntN(3) == 0
	// Time some of the node losses to hit the stage Confirming, which is too short to be hit by chance.
	isDue := func() bool { return isLate && d.latest.Stage == rollout.Confirming }
	r.awaitFor(s.between(time.Second, 30*time.Second), isDue)
	for _, ch := range d.children() {
		if ch.info.State.IsRunning() || ch.info.WillRestart {
			s.lostWith[ch.name()] = d.label
		}
	}
	d.powerOff()
	r.sleep(s.between(time.Second, 30*time.Second))
	d.boot()
}

// breakProcess crashes a process, and prevents it from starting for a while, so that it becomes FATAL.
func (s *rolloutRun) breakProcess(r *routine) {
	r.sleep(pick(s.choices, time.Second, s.between(time.Second, 30*time.Second)))
	s.broken = pick(s.choices, shopNames...)
	s.logf(nil, "%s is broken", s.broken)
	for _, nick := range s.nodesRunning(s.broken) {
		s.Node(nick).Crash(s.broken)
	}
	r.sleep(s.between(time.Millisecond, 30*time.Second))
	s.broken = ""
}
