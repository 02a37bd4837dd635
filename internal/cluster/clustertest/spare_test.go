package clustertest

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/testutil/planttest"
	"github.com/supvisors/supvisors/internal/testutil/slowtest"
	"github.com/supvisors/supvisors/internal/testutil/storytest"
)

// spareLab is a cluster of four nodes in which mail:send has a domain. The Master n1 lacks that program, so its loss
// takes no replica along.
type spareLab struct {
	restartLab
	// spareNodes lists the nodes on which a spare has started.
	spareNodes []string
}

func newSpareLab(t *testing.T, o process.ReplicaOptions) *spareLab {
	return newSpareLabWithData(t, o, false)
}

func newSpareLabWithData(t *testing.T, o process.ReplicaOptions, needsSoleAccess bool) *spareLab {
	choices := new(storytest.Choices).Begin(rand.New(rand.NewPCG(1, 1)))
	l := &spareLab{}
	l.replicaLab = &replicaLab{replicaStory: newReplicaStory(replicaConfig(1, 4, simRules(t)), choices), t: t}
	o.HasDomain = true
	o.HasAutoPort = true
	l.send = l.addProgram("mail:send", o, Program{StartSecs: 1, StopDuration: time.Second}, l.w.nodes[1:])
	for _, n := range l.w.nodes[1:] {
		n.sections[0].NeedsSoleAccess = needsSoleAccess
	}
	l.boot()
	l.began = l.w.now
	l.fewest = l.countServing(l.send)
	l.w.onStateChange = l.observe
	return l
}

// observe checks the invariants that hold after every change of a process.
func (l *spareLab) observe() {
	l.fewest = min(l.fewest, l.countServing(l.send))
	if err := l.checkPorts(); err != nil {
		l.w.violate("%v", err)
	}
	for _, n := range l.w.liveNodes() {
		alive, _ := divide(n.copiesOf(l.send.name), func(ch *child) bool { return !ch.info.State.IsStopped() })
		if limit := l.send.options.MaxPerNode; limit > 0 && len(alive) > limit {
			l.w.violate("%s exceeds max_per_node", n.label)
		}
		if slices.ContainsFunc(alive, func(ch *child) bool { return ch.isSpare }) && !slices.Contains(l.spareNodes, n.label) {
			l.spareNodes = append(l.spareNodes, n.label)
		}
	}
}

// checkNoStandIn checks that a spare stays a spare while its replica returns. As a stand-in it would keep serving too, but
// no command would wait for it, and doctor would report it.
func (l *spareLab) checkNoStandIn() {
	for _, n := range l.w.liveNodes() {
		p := n.core.View().Program(l.send.name)
		if p != nil && slices.ContainsFunc(p.Surplus, func(r cluster.ReplicaView) bool { return r.IsStandIn }) {
			l.w.violate("%s takes the spare for a stand-in", n.label)
		}
	}
}

func (l *spareLab) hasSpare() bool {
	return slices.ContainsFunc(l.w.liveNodes(), func(n *Node) bool {
		return slices.ContainsFunc(n.copiesOf(l.send.name), func(ch *child) bool { return ch.isSpare })
	})
}

// restartFrom sends a restart in turn to a node. The result receives the error of the reply.
func (l *spareLab) restartFrom(nick string, isForced bool) *error {
	result := fmt.Errorf("%s has not replied", nick)
	request := restartInTurn("mail:*")
	request.IsForced = isForced
	l.w.Node(nick).requestWithCallback(request, func(r cluster.Reply) {
		result = cmp.Or(r.Err, cluster.CombineOutcomes(r.Result.([]cluster.ReplicaOutcome)))
		if l.hasSpare() {
			l.w.violate("the spare outlasts its command")
		}
	})
	return &result
}

// drainHolder drains n2, which has the first replica.
func (l *spareLab) drainHolder(isForced bool) {
	l.w.Node("n2").step(cluster.LocalKeepUnmovable{On: true, Drain: &cluster.Drain{IsForced: isForced}})
	l.w.Node("n2").SetAvailability(cluster.Draining)
}

// breakNewCopies makes the processes fail that the given nodes create from now on.
func (l *spareLab) breakNewCopies(fails bool, nicks ...string) {
	for _, nick := range nicks {
		l.w.Node(nick).findSection(l.send.name).behavior.FailStart = fails
	}
}

// wantEnd lets the cluster come to rest, and checks the lowest number of processes that have served.
func (l *spareLab) wantEnd(fewest int) {
	l.t.Helper()
	l.w.Run(30 * time.Second)
	l.wait()
	if l.hasSpare() {
		l.t.Fatalf("a spare is left behind\n%s", l.w.Transcript())
	}
	if l.fewest != fewest {
		l.t.Fatalf("%d served at the worst moment, want %d\n%s", l.fewest, fewest, l.w.Transcript())
	}
}

func TestSpareOfRestartAndDrain(t *testing.T) {
	type options = process.ReplicaOptions
	for _, c := range []struct {
		name         string
		options      options
		isDrain      bool
		hasData      bool
		lost         string
		fewest       int
		spare, nodes string
	}{
		{name: "restart", options: options{Count: 1}, fewest: 1, spare: "n2", nodes: "n2"},
		{name: "restart of two", options: options{Count: 2}, fewest: 1, nodes: "n2 n3"},
		{name: "restart on a full node", options: options{Count: 1, MaxPerNode: 1}, nodes: "n2"},
		{name: "restart with sockets", options: options{Count: 1, HasFixedListener: true}, nodes: "n2"},
		{name: "drain", options: options{Count: 1}, isDrain: true, fewest: 1, spare: "n3", nodes: "n3"},
		{name: "restart with data", options: options{Count: 1}, hasData: true, nodes: "n2"},
		{name: "drain with data", options: options{Count: 1}, hasData: true, isDrain: true, nodes: "n3"},
		{name: "drain of two", options: options{Count: 2}, isDrain: true, fewest: 1, nodes: "n4 n3"},
		{name: "room for both", options: options{Count: 1, MaxPerNode: 1}, isDrain: true, fewest: 1, spare: "n3", nodes: "n4"},
		{name: "room for one", options: options{Count: 1, MaxPerNode: 1}, isDrain: true, lost: "n4", nodes: "n3"},
	} {
		t.Run(c.name, func(t *testing.T) {
			l := newSpareLabWithData(t, c.options, c.hasData)
			if c.lost != "" {
				l.w.Node(c.lost).Kill()
				l.wantEnd(1)
			}
			err := new(error)
			if c.isDrain {
				l.drainHolder(false)
			} else {
				err = l.restartFrom("n3", false)
			}
			l.wantEnd(c.fewest)
			l.wantNodes(l.send, c.nodes)
			if got := strings.Join(l.spareNodes, " "); got != c.spare || *err != nil {
				t.Errorf("got a spare on %q and the error %v, want a spare on %q", got, *err, c.spare)
			}
		})
	}
}

func TestFailedSpareHaltsRestart(t *testing.T) {
	l := newSpareLab(t, process.ReplicaOptions{Count: 1})
	l.breakNewCopies(true, "n2")
	err := l.restartFrom("n3", false)
	l.wantEnd(1)
	l.wantRunning(1, 0)
	if text := fmt.Sprint(*err); !strings.Contains(text, "the spare send_1 cannot start") ||
		!strings.Contains(text, "--force") || strings.Contains(text, "max_per_node") {
		t.Errorf("the error is %q, want the spare and --force, but no advice without evidence", text)
	}
	err = l.restartFrom("n3", true)
	l.wantEnd(0)
	l.wantRunning(0, 1)
	if *err != nil {
		t.Errorf("the forced restart fails: %v", *err)
	}
}

func TestFailedSpareHoldsDrainBack(t *testing.T) {
	for _, isForced := range []bool{false, true} {
		l := newSpareLab(t, process.ReplicaOptions{Count: 1})
		l.breakNewCopies(true, "n3", "n4")
		l.drainHolder(false)
		l.wantEnd(1)
		l.w.Node("n1").Kill() // The next Master must know of the failure too.
		l.wantEnd(1)
		l.wantRunning(1, 0)
		if got := l.view(l.send).Replicas[0].HeldBack; !strings.Contains(got, "it has failed on n3, n4") {
			t.Fatalf("the replica is held back by %q, want the failure of its spare", got)
		}
		l.breakNewCopies(isForced, "n4")
		l.drainHolder(isForced)
		if isForced {
			l.wantEnd(0)
		} else {
			l.wantEnd(1)
			l.wantNodes(l.send, "n4")
		}
	}
}

func TestSpareIgnoresEarlierStopAndIsNotCounted(t *testing.T) {
	l := newSpareLab(t, process.ReplicaOptions{Count: 1, BeginsStopped: true})
	control := func(verb cluster.ReplicaVerb, name string) cluster.Request {
		return cluster.ControlReplicas{Verb: verb, Names: []process.Namespec{process.ParseNamespec(name)}, Wait: true}
	}
	l.wantSuccess(control(cluster.VerbStop, "mail:send"))
	l.wantSuccess(control(cluster.VerbStart, "mail:send_0"))
	l.restartFrom("n3", false)
	l.w.Run(2 * time.Second)
	v := l.view(l.send)
	spare := v.Spare()
	if spare == nil || spare.Progress != cluster.ReplicaReady || spare.Info.Replica.Port != v.Options.Port+1 ||
		v.Desired != 1 || v.Running != 0 {
		t.Fatalf("want only an uncounted spare to run, on the next port:\n%s", describeProgram(v))
	}
	l.wantFault(control(cluster.VerbStop, "mail:send_1"), cluster.NotApplicable)
	l.wantSuccess(control(cluster.VerbStop, "mail:send"))
	l.wantRunning(0, 0)
	l.wantEnd(0)
}

func TestScaleAdoptsSpare(t *testing.T) {
	l := newSpareLab(t, process.ReplicaOptions{Count: 1})
	l.w.Node("n3").SendRequest(restartInTurn("mail:send"))
	l.w.Run(2 * time.Second)
	l.wantSuccess(scaleTo(l.send, 2))
	l.wait()
	l.wantNodes(l.send, "n2 n2")
	names := []process.Namespec{process.ParseNamespec("mail:send_1")}
	l.wantSuccess(cluster.ControlReplicas{Verb: cluster.VerbStop, Names: names, Wait: true})
	l.wantNodes(l.send, "n2 -")
}

// TestSpareWithLostMaster loses the Master after each event of a command.
func TestSpareWithLostMaster(t *testing.T) {
	slowtest.SkipIfShort(t)
	for name, begin := range map[string]func(*spareLab){
		"restart":               func(l *spareLab) { l.restartFrom("n3", false) },
		"restart on the Master": func(l *spareLab) { l.restartFrom("n1", false) },
		"drain":                 func(l *spareLab) { l.drainHolder(false) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for events, isOver := 0, false; !isOver; events++ {
				l := newSpareLab(t, process.ReplicaOptions{Count: 1})
				l.w.onStateChange = func() {
					l.observe()
					l.checkNoStandIn()
				}
				begin(l)
				for range events {
					if !l.w.runNextEvent(l.began + time.Minute) {
						t.Fatal("the command does not end")
					}
				}
				isOver = len(l.spareNodes) > 0 && !l.hasSpare()
				l.w.Node("n1").Kill()
				l.wantEnd(1)
				if name != "restart on the Master" {
					l.wantRunning(0, 1)
				}
			}
		})
	}
}

// TestSimulationSpares runs the Replicas scenario with programs that have domains.
func TestSimulationSpares(t *testing.T) {
	t.Parallel()
	for n := range uint64(max(*seeds/2, 1)) {
		s := Replicas{Story: &storytest.Choices{Seed: *first + n}, Rules: simRules(t), Quiet: *seeds > 1, HasDomains: true}
		w, err := s.Run()
		fmt.Print(w.Transcript())
		if err != nil {
			t.Errorf("-seeds 1 -first %d: %v\nThe story, for testdata/stories/spares:\n%s", *first+n, err, s.Story)
		}
	}
}

// TestRegressionsSpares plays the stored stories, which once revealed bugs.
func TestRegressionsSpares(t *testing.T) {
	storytest.Replay(t, "testdata/stories/spares", func(t *testing.T, story *storytest.Choices) error {
		_, err := Replicas{Story: story, Rules: simRules(t), Quiet: true, HasDomains: true}.Run()
		return err
	})
}

// TestPlantedInSpares is like TestPlanted, for the spare of a restart or a drain.
func TestPlantedInSpares(t *testing.T) {
	planttest.Find(t, []planttest.Bug{
		{
			Fault:   "a drain does not wait for its spare",
			File:    "internal/cluster/replica_budget.go",
			Fix:     `case awaitsSpare.reason != "":`,
			Without: "case false:",
			Test:    "TestSpareWithLostMaster", Violation: "0 served",
		},
		{
			Fault:   "the spare is given up before the replica is back",
			File:    "internal/cluster/replica_spare.go",
			Fix:     "return !slices.ContainsFunc(replicas, s.serves) &&",
			Without: "return false &&",
			Test:    "TestSpareWithLostMaster", Violation: "for a stand-in",
		},
		{
			Fault:   "the spare of a lost node's restart stays",
			File:    "internal/cluster/replica_spare_restart.go",
			Fix:     "matching(s.nodes, s.isConnected)",
			Without: "s.nodes",
			Test:    "TestSpareWithLostMaster", Violation: "left behind",
		},
		{
			Fault: "a restart ends before its spare is gone",
			File:  "internal/cluster/replica_restart.go",
			Fix:   "r.spares.awaitRemoval(state)",
			Test:  "TestSpareWithLostMaster", Violation: "outlasts its command",
		},
	})
}

// TestSpareOfRolloutFollowsSpareOfRestart begins a roll-out while the spare of a restart has the planned name, and
// then withdraws the version.
func TestSpareOfRolloutFollowsSpareOfRestart(t *testing.T) {
	l := newSpareLab(t, process.ReplicaOptions{Count: 1})
	options, holder := l.view(l.send).Options, l.w.Node("n2")
	change := cluster.ReplicaChange{
		Program: l.send.name, Before: &options, After: &options, Configured: 1, Version: 2,
		Spare: &cluster.Spare{Index: 1, Node: "n2"},
	}
	apply := func(plan cluster.ReplicaPlan) {
		for _, n := range l.w.nodes {
			n.step(cluster.LocalReplicaPlans{Plans: []cluster.ReplicaPlan{plan}})
		}
		l.wait()
	}
	l.w.Node("n3").SendRequest(restartInTurn("mail:send"))
	l.w.Run(1500 * time.Millisecond)
	holder.findSection(l.send.name).Version = 2
	holder.editSection(l.send.name, func(*process.ReplicaOptions) {})
	apply(change.PlanTurns([]string{"n2"}))
	l.wantNodes(l.send, "n2 n2")
	if got := l.view(l.send).Spare().Info.Replica.Version; got != 2 {
		t.Fatalf("the spare has version %d, want 2", got)
	}

	replica := holder.findConfigured(process.ParseNamespec("mail:send_0"))
	replica.info.Replica.Version = 2
	holder.replaceInPlace(replica)
	l.wait()
	apply(change.PlanRollback())
	l.wantNodes(l.send, "n2 n2")
	replica.info.Replica.Version = 1
	holder.replaceInPlace(replica)
	l.wantEnd(1)
}
