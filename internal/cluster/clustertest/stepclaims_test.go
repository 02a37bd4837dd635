package clustertest

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/testutil/planttest"
	"github.com/supvisors/supvisors/rules"
)

// stepRace is a cluster in which several nodes are asked to start the application shop at the same moment. n1 is the
// Master. The application has a step and then web, and may have db before them.
type stepRace struct {
	*World
	t *testing.T
	// names lists the processes of the application.
	names []string
	// runs lists the nodes on which the step has started.
	runs []*Node
	// onStep, unless it is nil, is called when the step starts for the first time.
	onStep func(*Node)
	// spread is the longest delay of a command.
	spread time.Duration
	// results holds, for each node that has answered, whether its command has succeeded.
	results map[*Node]bool
}

// stepRaceCommands has the commands that race. Each prefers the node that it is sent to.
var stepRaceCommands = map[string]func(n *Node, names []string) cluster.Request{
	"start of the group": func(n *Node, names []string) cluster.Request {
		return newLocalSequence(cluster.SequenceStart, n, names)
	},
	"restart of the group": func(n *Node, names []string) cluster.Request {
		return newLocalSequence(cluster.SequenceRestart, n, names)
	},
	"start of the application": func(*Node, []string) cluster.Request {
		return cluster.StartApplication{Name: "shop", Strategy: rules.Local, Wait: true}
	},
	"restart of the application": func(*Node, []string) cluster.Request {
		return cluster.RestartApplication{Name: "shop", Strategy: rules.Local, Wait: true}
	},
}

func newLocalSequence(mode cluster.SequenceMode, n *Node, names []string) cluster.Request {
	r := cluster.RunSequence{Mode: mode, Application: "shop", Wait: true}
	for _, name := range names {
		r.Targets = append(r.Targets, cluster.SequenceTarget{Process: name, Node: n.label})
	}
	return r
}

// isSuccessOfStep reports whether a reply has no failure, apart from one of db, which may be lost with the step's node.
func isSuccessOfStep(r cluster.Reply) bool {
	result, _ := r.Result.(cluster.SequenceResult)
	isFailure := func(o cluster.SequenceOutcome) bool { return o.Reason != "" && o.Process.Process != "db" }
	return r.Err == nil && !slices.ContainsFunc(result.Starts, isFailure)
}

// forEachStepRace calls play for each command and some seeds. The seed decides whether the step has a predecessor,
// whether it has a step_scope, and whether the Master takes part. ask sends the command to all racing nodes.
func forEachStepRace(t *testing.T, step Program, play func(s *stepRace, ask func())) {
	for name, newRequest := range stepRaceCommands {
		for seed := range uint64(16) {
			t.Run(fmt.Sprint(name, "/", seed), func(t *testing.T) {
				s := newStepRace(t, seed, step)
				clients := s.nodes[seed/4%2:]
				play(s, func() {
					for _, n := range clients {
						s.send(n, newRequest(n, s.names))
					}
					s.Run(2 * time.Minute)
					for _, n := range clients {
						if _, hasAnswered := s.results[n]; !hasAnswered && n.core != nil {
							s.violate("%s has not answered", n.label)
						}
					}
				})
			})
		}
	}
}

func newStepRace(t *testing.T, seed uint64, step Program) *stepRace {
	s := &stepRace{t: t, names: []string{"step", "web"}, results: map[*Node]bool{}}
	step.Group, step.Name = "shop", "step"
	programs := []Program{step, {Group: "shop", Name: "web", StartSecs: 1}}
	elements := element("wait_exit", true)
	if seed/2%2 == 0 {
		elements += element("step_scope", rules.ClusterScope)
	}
	text := scopeProgram("step", 2, "*", elements) + scopeProgram("web", 3, "*")
	if seed%2 == 0 {
		s.names = append(s.names, "db")
		programs = append(programs, Program{Group: "shop", Name: "db", StartSecs: 1})
		text += scopeProgram("db", 1, "*")
	}
	text = "<application name='shop'><programs>" + text + "</programs></application>"
	core := cluster.Config{Rules: lazyRules(text)(), Strict: true, Conciliation: rules.ConciliationUser}
	core.Sync[rules.SyncStrict] = true
	s.World = New(Config{Seed: seed, Core: core, Nodes: []string{"n1", "n2", "n3", "n4"}, Programs: programs})
	s.quietTime = quietTime
	s.onSpawn = func(n *Node, ch *child) {
		if ch.info.Name != "step" {
			return
		}
		for _, other := range s.runs {
			if other != n && other.core != nil && !other.find(ch.info.Namespec()).info.State.IsStopped() {
				s.violate("the step runs on %s and %s at once", other.label, n.label)
			}
		}
		if len(s.runs) == 0 && s.onStep != nil {
			s.onStep(n)
		}
		if !slices.Contains(s.runs, n) { // A node repeats a start that fails.
			s.runs = append(s.runs, n)
		}
	}
	s.repair()
	s.Run(time.Minute)
	return s
}

// send sends a command to a node, and notes its result.
func (s *stepRace) send(n *Node, request cluster.Request) {
	send := func() {
		n.requestWithCallback(request, func(r cluster.Reply) { s.results[n] = isSuccessOfStep(r) && s.isUp("shop:web") })
	}
	if s.spread == 0 {
		send()
	} else {
		n.afterInRun(s.between(0, s.spread), send)
	}
}

// want checks on how many nodes the step has run, and the result of each command.
func (s *stepRace) want(runs int, isSuccess bool) {
	s.t.Helper()
	if len(s.runs) != runs {
		s.violate("the step has run on %d nodes, want %d", len(s.runs), runs)
	}
	for n, result := range s.results {
		if result != isSuccess && n.core != nil {
			s.violate("the success of the command on %s is %v, want %v", n.label, result, isSuccess)
		}
	}
	if s.Violation != "" {
		s.t.Fatalf("%s\n%s", s.Violation, s.Transcript())
	}
}

func TestRacingStartsShareOneRunOfStep(t *testing.T) {
	t.Parallel()
	forEachStepRace(t, Program{ExitsAfter: 5 * time.Second}, func(s *stepRace, ask func()) {
		ask()
		s.want(1, true)
	})
}

// A late restart stops the step, and a late start may be refused. So only the invariants apply: the step does not run
// twice at a time, and every command ends.
func TestRacingStartsEndDespiteDelays(t *testing.T) {
	t.Parallel()
	forEachStepRace(t, Program{ExitsAfter: 5 * time.Second}, func(s *stepRace, ask func()) {
		s.spread = 4 * s.cfg.MaxDelay
		ask()
		clear(s.results)
		if !s.isUp("shop:web") {
			s.violate("web is down")
		}
		s.want(len(s.runs), true)
	})
}

func TestRacingStartsShareFailureOfStep(t *testing.T) {
	t.Parallel()
	for name, step := range map[string]Program{
		"exit":  {ExitsAfter: 5 * time.Second, ExitCode: 1},
		"start": {StartSecs: 1, FailStart: true},
	} {
		t.Run(name, func(t *testing.T) {
			forEachStepRace(t, step, func(s *stepRace, ask func()) {
				ask()
				s.want(1, false)
			})
		})
	}
}

func TestRacingStartsResumeAfterLossOfStep(t *testing.T) {
	t.Parallel()
	for name, lose := range map[string]func(*Node){
		"power cut": (*Node).Kill,
		"shutdown":  func(n *Node) { n.Shutdown(false) },
	} {
		t.Run(name, func(t *testing.T) {
			forEachStepRace(t, Program{ExitsAfter: 5 * time.Second}, func(s *stepRace, ask func()) {
				s.onStep = func(n *Node) { n.afterInRun(time.Second, func() { lose(n) }) }
				ask()
				s.want(2, true)
			})
		})
	}
}

// The lost node may be the Master, or may hold a claim or a grant. The order may be on its way.
func TestRacingStartsResumeAfterLossOfClaim(t *testing.T) {
	t.Parallel()
	forEachStepRace(t, Program{ExitsAfter: 5 * time.Second}, func(s *stepRace, ask func()) {
		if slices.Contains(s.names, "db") {
			return // The loss would come before the step's turn.
		}
		lost := s.nodes[s.rnd.IntN(2)]
		lost.afterInRun(s.between(0, 2*s.cfg.MaxDelay), lost.Kill)
		ask()
		s.want(max(len(s.runs), 1), true)
	})
}

func TestPlantedStepRaces(t *testing.T) {
	planttest.Find(t, []planttest.Bug{
		{
			Fault: "the Master grants every claim of a step",
			File:  "internal/cluster/stepclaims.go", Fix: "!isTaken && !c.isStepUnderWay(claim.Step)",
			Without: "isTaken || true",
			Test:    "TestRacingStartsShareOneRunOfStep", Violation: "at once",
		},
		{
			Fault: "a start that follows a step fails with the node of that step",
			File:  "internal/cluster/retry.go", Fix: " || t.followsStep():", Without: ":",
			Test: "TestRacingStartsResumeAfterLossOfStep", Violation: "the success of the command|has run on 1 nodes",
		},
	})
}
