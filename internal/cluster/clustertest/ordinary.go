package clustertest

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/rules"
)

// Ordinary is a short scenario in which commands, drains and reboots do not wait for an idle cluster. It checks these
// invariants:
//
//   - The cluster starts no program while an earlier required step runs.
//   - Nothing runs at rest if the last command was stop_application.
//   - At rest, the reboot of a node that has never run anything starts nothing that has not failed.
//   - No step runs unless a user or the rules have started its application.
//   - At rest, the services that ran before a daemon was killed come back, each on one node.
//   - With the step_scope CLUSTER, a step that has succeeded runs again only if a user asks for it.
//   - With the step_scope HOST, web starts on a node that may run the step only after the step has succeeded there.
type Ordinary struct {
	Seed  uint64
	Quiet bool
}

// ordinaryRun holds the model against which one run of Ordinary is checked.
type ordinaryRun struct {
	*World
	choices *rand.Rand
	step    ordinaryStep
	// isStepWanted is true once a user or the rules have asked for the migration.
	isStepWanted bool
	// isOutOfOrder is true once a user has started web or the migration alone, which need not follow the sequence.
	isOutOfOrder  bool
	hasStepFailed bool
	// hasRetriedStep is true once a user has started the failed migration alone. web failed to start with the original
	// sequence, but the migration no longer blocks it.
	hasRetriedStep bool
	// hasUsedSpare is true once anything has run on the spare node n4.
	hasUsedSpare bool
	// isProbing is true while the spare node reboots.
	isProbing bool
	// endsWithStop is true if the last command was stop_application.
	endsWithStop bool
}

const ordinaryStepTime = 20 * time.Second

var ordinaryPrograms = []Program{
	{Group: "shop", Name: "db", StartSecs: 5, StopDuration: 3 * time.Second},
	{Group: "shop", Name: "migrate", ExitsAfter: ordinaryStepTime},
	{Group: "shop", Name: "web", StartSecs: 2, StopDuration: 3 * time.Second},
}

func ordinaryRules(rnd *rand.Rand, position int, step ordinaryStep) string {
	service := func(name string, sequence int, nodes string) string {
		strategy := pick(rnd, rules.RunningFailureContinue, rules.RunningFailureRestartProcess)
		return fmt.Sprintf("<program name=%q>%s%s%s%s</program>", name, element("start_sequence", sequence),
			element("identifiers", nodes), element("required", rnd.IntN(2) == 0), element("running_failure_strategy", strategy))
	}
	db := service("db", 1, pick(rnd, "n2", "n3", "n2,n3"))
	scope := ""
	if step.scope != rules.AutoScope {
		scope = element("step_scope", step.scope)
	}
	migrate := `<program name="migrate">` + element("start_sequence", 2) + element("identifiers", step.nodes) +
		element("wait_exit", true) + element("required", true) + scope + "</program>"
	web := service("web", 3, pick(rnd, "n1,n2,n3,n4", "n2,n1,n3,n4"))
	return `<application name="shop">` + element("start_sequence", position) + "<programs>" + db + migrate + web +
		"</programs></application>"
}

// Run runs the scenario, and returns the final world and the first failed check.
func (s Ordinary) Run() (*World, error) {
	rnd := rand.New(rand.NewPCG(s.Seed, 99))
	position := pick(rnd, 0, 1)
	step := ordinaryStep{
		scope: pick(rnd, rules.AutoScope, rules.AutoScope, rules.ClusterScope, rules.HostScope),
		nodes: pick(rnd, "n3", "n3,n2", "n1,n2,n3"),
	}
	text := ordinaryRules(rnd, position, step)
	core := cluster.Config{Rules: lazyRules(text)(), Strict: true, Conciliation: rules.ConciliationUser}
	core.Sync[rules.SyncStrict] = true
	r := &ordinaryRun{
		World:        New(Config{Seed: s.Seed, Core: core, Nodes: []string{"n1", "n2", "n3", "n4"}, Programs: ordinaryPrograms}),
		choices:      rnd,
		step:         step,
		isStepWanted: position > 0,
	}
	r.quiet = s.Quiet
	r.quietTime = quietTime
	r.onSpawn = r.checkSpawn
	r.logf(nil, "%s", text)
	r.repair()
	for range 4 {
		r.act(pick(rnd, r.nodes[:3]...))
		r.Run(pick(rnd, 2*time.Second, 15*time.Second, 90*time.Second))
	}
	r.repair()
	if r.endsWithStop && (r.isUp("shop:db") || r.isUp("shop:web")) {
		r.violate("a program runs, although the last command was a stop")
	}
	r.checkKilledDaemon(pick(rnd, r.nodes[:3]...))
	if !r.hasUsedSpare {
		r.isProbing = true
		r.reboot(r.Node("n4"), false)
		r.repair()
	}
	if r.Violation != "" {
		return r.World, errors.New(r.Violation)
	}
	return r.World, nil
}

// act sends a command to a node, lets the migration fail, or drains, undrains or reboots the node.
func (r *ordinaryRun) act(n *Node) {
	takesCommands := n.modes.State == cluster.Operation
	ask := func(request cluster.Request) {
		if takesCommands {
			_, r.endsWithStop = request.(cluster.StopApplication)
			n.SendRequest(request)
		}
	}
	switch r.choices.IntN(10) {
	case 0, 1:
		r.isStepWanted = true
		if takesCommands {
			r.step.noteRequest()
		}
		ask(cluster.RestartApplication{Name: "shop"})
	case 2:
		ask(cluster.StopApplication{Name: "shop"})
	case 3:
		name := pick(r.choices, "db", "web", "migrate")
		r.isOutOfOrder = r.isOutOfOrder || name != "db"
		// web needs a step with the scope HOST. A failover of db alone starts the whole application, and so web too.
		r.isStepWanted = r.isStepWanted || name == "migrate" || r.step.scope == rules.HostScope
		if name == "migrate" && takesCommands {
			r.step.noteRequest()
		}
		r.hasRetriedStep = r.hasRetriedStep || name == "migrate" && r.hasStepFailed
		ask(cluster.StartProcesses{Namespec: "shop:" + name})
	case 4:
		for _, nick := range r.nodesRunning("shop:migrate") {
			r.Node(nick).Crash("shop:migrate")
			r.hasStepFailed = true
		}
	case 5, 6:
		r.reboot(n, false)
	case 7, 8:
		if n.availability == cluster.Serving {
			n.drain()
		} else {
			n.SetAvailability(cluster.Serving)
		}
	default:
		r.cutPowerOrKillDaemon(n)
	}
}

// reboot shuts a node down or cuts its power, and starts it again 20 seconds later.
func (w *World) reboot(n *Node, cutsPower bool) {
	if cutsPower {
		n.Kill()
	} else {
		n.Shutdown(false)
	}
	w.Run(20 * time.Second)
	n.Start()
}

func (r *ordinaryRun) checkSpawn(n *Node, ch *child) {
	name := ch.info.Name
	r.hasUsedSpare = r.hasUsedSpare || n.label == "n4"
	isStep := name == "migrate"
	hasFailed := isStep && r.hasStepFailed || name == "web" && r.hasRetriedStep
	r.checkScope(n, ch)
	followsStep := name == "web" && !r.isOutOfOrder && !r.step.preparesOtherHost(n)
	switch {
	case followsStep && len(r.nodesRunning("shop:migrate")) > 0:
		r.violate("web starts on %s while its migration runs", n.label)
	case isStep && !r.isStepWanted:
		r.violate("the migration starts on %s, although neither a user nor the rules have asked for it", n.label)
	case r.isProbing && !hasFailed:
		r.violate("%s starts on %s because of the reboot of a node that has never run anything", name, n.label)
	}
}
