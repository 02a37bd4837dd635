package clustertest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	startplan "github.com/supvisors/supvisors/internal/cluster/plan"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// Reboots is a scenario in which hosts reboot, the network splits, and Supervisor's client updates groups. It checks
// three invariants:
//
//   - A program starts on a host only after the steps that are tied to that host have succeeded since its boot.
//   - No step runs again while it still counts, or if it may be unsafe to repeat, and no FATAL program is retried.
//   - Once all nodes are back, exactly the programs that the users want are running. In an application without a
//     start_sequence, a program may instead wait for a user, if every node says that a step has lapsed.
type Reboots struct {
	Seed  uint64
	Quiet bool
}

// rebootsRun holds the model against which one run of Reboots is checked.
type rebootsRun struct {
	*World
	choices *rand.Rand
	// succeededIn holds the boot count of each node at the last success of each step there.
	succeededIn map[placement]int
	// isStopped holds the services that the user has stopped.
	isStopped map[string]bool
	// disturbedAt is when the last disturbance began.
	disturbedAt time.Duration
	// deskNode is the node on which desk:ui ran when the last disturbance began, or nil.
	deskNode *Node
	// isSettingUp is true while the user starts applications.
	isSettingUp bool
}

// rebootPrograms has steps that are tied to a host by configuration (host:tune), by rules (store:mount) and by the
// distribution of their application (desk:unpack), and one that may run anywhere (store:migrate).
var rebootPrograms = []Program{
	{Group: "host", Name: "tune", ExitsAfter: time.Second, On: []string{"n2"}},
	{Group: "store", Name: "mount", ExitsAfter: 2 * time.Second},
	{Group: "store", Name: "db", StartSecs: 1, StopDuration: time.Second},
	{Group: "store", Name: "migrate", ExitsAfter: time.Second},
	{Group: "store", Name: "web", StartSecs: 1},
	{Group: "desk", Name: "unpack", ExitsAfter: time.Second},
	{Group: "desk", Name: "ui", StartSecs: 1},
	{Group: "work", Name: "worker_0", ProgramName: "worker", Index: 0},
	{Group: "work", Name: "worker_1", ProgramName: "worker", Index: 1},
	{Group: "work", Name: "worker_2", ProgramName: "worker", Index: 2},
	{Group: "broken", Name: "job", StartSecs: 2, FailStart: true},
}

var rebootServices = []string{"store:db", "store:web", "desk:ui", "work:worker_0", "work:worker_1", "work:worker_2"}

// neededSteps returns the steps that must have prepared a node for a service.
func neededSteps(service process.Namespec, nick string) (steps []string) {
	if nick == "n2" {
		steps = append(steps, "host:tune")
	}
	if nick == "n2" && service.Group == "store" {
		steps = append(steps, "store:mount")
	}
	if service.Group == "desk" {
		steps = append(steps, "desk:unpack")
	}
	return steps
}

func rebootRules(rnd *rand.Rand) *rules.Set {
	program := func(pattern string, position int, nodes, more string) string {
		return fmt.Sprintf("<program pattern=%q>%s%s%s</program>", pattern, element("start_sequence", position),
			element("identifiers", nodes), more)
	}
	step := func(name string, position int, nodes string) string {
		return program(name, position, nodes, element("wait_exit", true)+element("required", rnd.IntN(3) > 0))
	}
	service := func(name string, position int, nodes string) string {
		strategy := pick(rnd, rules.RunningFailureContinue, rules.RunningFailureRestartProcess)
		return program(name, position, nodes,
			element("required", rnd.IntN(2) == 0)+element("running_failure_strategy", strategy))
	}
	application := func(name string, position int, distribution rules.Distribution, programs string) string {
		return fmt.Sprintf("<application name=%q>%s%s%s<programs>%s</programs></application>", name,
			element("start_sequence", position), element("distribution", distribution),
			element("starting_strategy", pick(rnd, rules.Config, rules.LessLoaded, rules.MostLoaded)), programs)
	}
	store := step("mount", 1, "n2") + service("db", 2, "n2") + step("migrate", 3, "*") + service("web", 4, "*")
	desk := step("unpack", 1, "*") + service("ui", 2, "*")
	return lazyRules(application("host", 1, rules.AllInstances, step("tune", 1, "*")) +
		application("store", pick(rnd, 0, 2), rules.AllInstances, store) +
		application("desk", pick(rnd, 0, 2), pick(rnd, rules.SingleInstance, rules.SingleNode), desk) +
		application("work", pick(rnd, 0, 3), rules.AllInstances, service("worker_", 1, "#")) +
		application("broken", 0, rules.AllInstances, program("job", 1, "*", "")))()
}

// Run runs the scenario, and returns the final world and the first failed check.
func (s Reboots) Run() (*World, error) {
	rnd := rand.New(rand.NewPCG(s.Seed, 31))
	core := cluster.Config{Rules: rebootRules(rnd), Strict: true, Conciliation: rules.Infanticide}
	core.Sync[rules.SyncStrict] = true
	r := &rebootsRun{
		World:       New(Config{Seed: s.Seed, Programs: rebootPrograms, Core: core, Nodes: []string{"n1", "n2", "n3"}}),
		choices:     rnd,
		succeededIn: map[placement]int{},
		isStopped:   map[string]bool{},
		isSettingUp: true,
	}
	r.quiet = s.Quiet
	r.quietTime = quietTime
	r.upgrades = pick(rnd, 0, 7)
	r.onSpawn = r.checkSpawn
	r.onStateChange = r.recordSuccesses
	r.repair()
	for _, name := range []string{"store", "desk", "work", "broken"} {
		pick(rnd, r.nodes...).SendRequest(cluster.StartApplication{Name: name})
	}
	r.RunUntilIdle(r.quietTime)
	r.isSettingUp = false
	for range 6 {
		r.actAsUser()
		r.disturb()
		r.repair()
		r.restartRefused()
		if err := r.checkServices(); err != nil {
			return r.World, err
		}
	}
	return r.World, nil
}

// actAsUser sometimes stops a worker on its node, or starts a stopped one again.
func (r *rebootsRun) actAsUser() {
	n := pick(r.choices, r.nodes...)
	name := fmt.Sprint("work:worker_", n.index)
	switch {
	case r.isStopped[name]:
		n.StartLocal(name)
		r.isStopped[name] = false
	case r.choices.IntN(3) == 0:
		n.StopGroup("work")
		r.isStopped[name] = true
	}
	r.Run(pick(r.choices, time.Second, time.Minute))
}

func (r *rebootsRun) disturb() {
	r.disturbedAt = r.now
	r.deskNode = nil
	for _, nick := range r.nodesRunning("desk:ui") {
		r.deskNode = r.Node(nick)
	}
	n := pick(r.choices, r.nodes...)
	duration := pick(r.choices, 0, 2*time.Second, 30*time.Second)
	switch r.choices.IntN(4) {
	case 0:
		n.Kill()
		r.Run(duration)
	case 1:
		n.Shutdown(false)
		r.Run(5*time.Second + duration)
	case 2:
		r.Partition(nil, []string{n.label})
		r.Run(duration)
	default:
		group := pick(r.choices, "host", "store", "desk", "work")
		pause := pick(r.choices, 0, 20*time.Second)
		for _, n := range r.nodes {
			n.UpdateAsClient(group, pick(r.choices, 0, time.Second))
			r.Run(pause)
		}
	}
}

func (r *rebootsRun) recordSuccesses() {
	for _, n := range r.liveNodes() {
		for _, ch := range n.procs {
			if ch.info.State == process.Exited && ch.info.Expected {
				r.succeededIn[placement{Namespec: ch.info.Namespec(), on: n.label}] = n.run
			}
		}
	}
}

func (r *rebootsRun) hasSucceeded(step string, n *Node) bool {
	return r.succeededIn[placement{Namespec: process.ParseNamespec(step), on: n.label}] == n.run
}

// checkSpawn checks the invariants about steps and about the FATAL program.
func (r *rebootsRun) checkSpawn(n *Node, ch *child) {
	ns := ch.info.Namespec()
	name := ns.String()
	switch {
	case slices.Contains(rebootServices, name):
		for _, step := range neededSteps(ns, n.label) {
			// An application without a start_sequence does without an optional step that has lapsed.
			isDispensable := !r.isAutomatic(n, process.ParseNamespec(step).Group) && !n.processView(step).Rules.Required
			if !r.hasSucceeded(step, n) && !isDispensable {
				r.violate("%s starts on %s, although %s has not succeeded there since the boot", name, n.label, step)
			}
		}
	case r.isSettingUp:
	case ch.prog.FailStart:
		// The first start has failed on n3 last. Only a reboot of that host may have removed the cause.
		if r.Node("n3").run == 1 {
			r.violate("%s starts on %s, although it is FATAL", name, n.label)
		}
	case r.hasSucceeded(name, n), name == "store:migrate" && r.seesSurvivor(n, "store"):
		r.violate("the step %s runs again on %s, although it still counts", name, n.label)
	case !r.isAutomatic(n, ns.Group) && (name != "desk:unpack" || n == r.deskNode):
		r.violate("the step %s runs again on %s, although its application has no start_sequence", name, n.label)
	}
}

func (r *rebootsRun) isAutomatic(n *Node, application string) bool {
	return n.cfg.Rules.Application(application, rules.Config).StartSequence > 0
}

// seesSurvivor reports whether a node sees a service of the application that has run since before the last disturbance.
func (r *rebootsRun) seesSurvivor(n *Node, application string) bool {
	return slices.ContainsFunc(r.liveNodes(), func(m *Node) bool {
		return slices.ContainsFunc(m.procs, func(ch *child) bool {
			isService := ch.prog.Group == application && ch.prog.ExitsAfter == 0
			isSurvivor := ch.info.State == process.Running && ch.launched < r.disturbedAt
			return isService && isSurvivor && r.linked(n, m) && n.processView(ch.info.Namespec().String()).State.IsRunning()
		})
	})
}

// restartRefused plays the user who restarts each application in which a lapsed step keeps a program down.
func (r *rebootsRun) restartRefused() {
	for _, name := range rebootServices {
		isExplained := !slices.ContainsFunc(r.nodes, func(n *Node) bool {
			return n.core.View().Verdict(n.processView(name)).Reason != startplan.StepLapsed
		})
		if isExplained {
			r.isSettingUp = true
			r.nodes[0].SendRequest(cluster.RestartApplication{Name: process.ParseNamespec(name).Group})
			r.RunUntilIdle(r.quietTime)
			r.isSettingUp = false
		}
	}
}

// checkServices checks that the idle cluster runs what the user wants.
func (r *rebootsRun) checkServices() error {
	if err := r.CheckSettled(); err != nil {
		return err
	}
	for _, name := range rebootServices {
		switch nodes := r.nodesRunning(name); {
		case r.isStopped[name] && len(nodes) > 0:
			return fmt.Errorf("%s runs on %v, although the user has stopped it", name, nodes)
		case !r.isStopped[name] && len(nodes) != 1:
			return fmt.Errorf("%s should run once, and runs on %v", name, nodes)
		}
	}
	return nil
}
