package clustertest

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/testutil/slowtest"
	"github.com/supvisors/supvisors/internal/testutil/storytest"
)

// replicaLab is a cluster of three nodes for tests of single rules.
type replicaLab struct {
	*replicaStory
	t *testing.T
}

func newReplicaLab(t *testing.T, others ...Program) *replicaLab {
	cfg := replicaConfig(1, 3, simRules(t))
	cfg.Programs = others
	choices := new(storytest.Choices).Begin(rand.New(rand.NewPCG(1, 1)))
	l := &replicaLab{replicaStory: newReplicaStory(cfg, choices), t: t}
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(l.w.Transcript())
		}
	})
	return l
}

func (l *replicaLab) add(name string, o process.ReplicaOptions) *programModel {
	return l.addProgram(name, o, Program{StartSecs: 1, StopDuration: time.Second}, l.w.nodes)
}

func (l *replicaLab) boot() {
	l.t.Helper()
	l.bootAll()
	l.wait()
}

func (l *replicaLab) wait() {
	l.t.Helper()
	l.runToRest()
	if l.w.Violation != "" {
		l.t.Fatal(l.w.Violation)
	}
}

// ask sends a request to n2, which is not the Master, and returns at the moment of the reply.
func (l *replicaLab) ask(r cluster.Request) error {
	l.t.Helper()
	var reply *cluster.Reply
	l.w.Node("n2").requestWithCallback(r, func(r cluster.Reply) { reply = &r })
	for end := l.w.now + longQuietTime; reply == nil; {
		if !l.w.runNextEvent(end) {
			l.t.Fatalf("%+v gets no reply", r)
		}
	}
	return reply.Err
}

func (l *replicaLab) wantSuccess(r cluster.Request) {
	l.t.Helper()
	if err := l.ask(r); err != nil {
		l.t.Fatalf("%T%+v: %v", r, r, err)
	}
}

func (l *replicaLab) wantFault(r cluster.Request, reason cluster.Reason) {
	l.t.Helper()
	err := l.ask(r)
	if fault, ok := errors.AsType[*cluster.RequestError](err); !ok || fault.Reason != reason {
		l.t.Fatalf("%T%+v: got %v, want %s", r, r, err, reason)
	}
}

func (l *replicaLab) view(p *programModel) *cluster.ProgramView {
	v, _ := l.w.Node("n2").core.View().FindReplicas(p.name)
	return v
}

// wantNodes checks on which nodes the replicas really run, in the order of their numbers. "-" means on none.
func (l *replicaLab) wantNodes(p *programModel, want string) {
	l.t.Helper()
	var nodes []string
	for _, r := range l.view(p).Replicas {
		nodes = append(nodes, cmp.Or(strings.Join(l.w.nodesRunning(r.Name.String()), "+"), "-"))
	}
	if got := strings.Join(nodes, " "); got != want {
		l.t.Fatalf("%s runs on %s, want %s", p.name, got, want)
	}
}

func scaleTo(p *programModel, count int) cluster.Scale {
	return cluster.Scale{Counts: []cluster.ReplicaCount{{Program: p.name, Count: count}}}
}

func TestReplicaPlacementOrder(t *testing.T) {
	l := newReplicaLab(t)
	send := l.add("mail:send", process.ReplicaOptions{Count: 4})
	sort := l.add("mail:sort", process.ReplicaOptions{MaxPerNode: 2})
	l.boot()
	l.wantNodes(send, "n1 n2 n3 n1")
	l.wantSuccess(scaleTo(sort, 7))
	l.wantNodes(sort, "n2 n3 n1 n2 n3 n1 -")
	l.wantSuccess(scaleTo(sort, 1))
	l.wantNodes(sort, "n2")
	l.w.Node("n1").Kill()
	l.wait()
	l.wantNodes(send, "n3 n2 n3 n2")
}

func TestSingleReplicasSpread(t *testing.T) {
	l := newReplicaLab(t)
	for _, name := range []string{"a:a", "b:b", "c:c"} {
		l.add(name, process.ReplicaOptions{Count: 1})
	}
	l.boot()
	for _, n := range l.w.nodes {
		if got := len(l.runningReplicas(n)); got != 1 {
			t.Errorf("%s runs %d replicas, want 1", n.label, got)
		}
	}
}

func TestFatalReplicaTriesEachNodeOnce(t *testing.T) {
	l := newReplicaLab(t)
	l.addProgram("mail:send", process.ReplicaOptions{Count: 1}, Program{FailStart: true}, l.w.nodes)
	var tried []string
	l.w.onSpawn = func(n *Node, _ *child) { tried = append(tried, n.label) }
	l.boot()
	l.wantFault(cluster.StartProcesses{Namespec: "mail:send", Wait: true}, cluster.AbnormalTermination)
	if want := []string{"n1", "n2", "n3", "n3", "n1", "n2"}; !slices.Equal(tried, want) {
		t.Errorf("the boot and the start have tried %v, want %v", tried, want)
	}
}

func TestOlderReplicaSurvivesSplit(t *testing.T) {
	l := newReplicaLab(t)
	p := l.add("mail:send", process.ReplicaOptions{Count: 3})
	l.boot()
	l.maySplit = true
	l.w.Partition(nil, []string{"n3"})
	l.wait()
	l.wantNodes(p, "n1+n3 n2+n3 n1+n3")
	l.w.Heal()
	l.wait()
	l.wantNodes(p, "n1 n2 n3")
}

func TestReplicaOfWinningVersionSurvivesSplit(t *testing.T) {
	subject := rollout.NewSubject(rollout.App, "mail")
	// state describes a node that has one version 2, and knows that a user has asked for the same or another one.
	state := func(installed, wanted string, clock int64) rollout.Saved {
		to := rollout.Version{Number: 2, Sum: wanted}
		r := rollout.Rollout{Phase: rollout.Done}
		r.Subject, r.To, r.Clock = subject, to, clock
		inventory := rollout.Inventory{Committed: rollout.Version{Number: 2, Sum: installed}}
		return rollout.Saved{
			Rollouts:    []rollout.Rollout{r},
			Inventories: map[rollout.Subject]rollout.Inventory{subject: inventory},
		}
	}
	for _, tt := range []struct {
		name     string
		majority rollout.Saved
		want     string
	}{
		{name: "majority wins", majority: state("b", "b", 3), want: "n1 n2 n1"},
		{name: "majority loses", majority: state("b", "b", 1), want: "n3 n3 n3"},
		{name: "majority knows that it has lost", majority: state("b", "c", 2), want: "n3 n3 n3"},
		{name: "same content", majority: state("c", "c", 1), want: "n1 n2 n3"},
		{name: "majority reports no version", want: "n1 n2 n3"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			l := newReplicaLab(t)
			p := l.add("mail:send", process.ReplicaOptions{Count: 3})
			l.boot()
			l.maySplit = true
			l.w.Partition(nil, []string{"n3"})
			l.wait()
			for i, saved := range []rollout.Saved{tt.majority, tt.majority, state("c", "c", 2)} {
				l.w.nodes[i].step(cluster.LocalAppSummary{AppSummary: saved.AppSummary()})
			}
			l.w.Heal()
			l.wait()
			l.wantNodes(p, tt.want)
		})
	}
}

func TestDrainStopsReplicasOnAllNodesLast(t *testing.T) {
	l := newReplicaLab(t)
	p := l.add("mail:send", process.ReplicaOptions{Count: 6})
	shipper := l.add("logs:ship", process.ReplicaOptions{IsOnAllNodes: true})
	l.boot()
	n := l.w.Node("n3")
	l.w.onStateChange = func() {
		if n.countServing(shipper.name) == 0 && n.countServing(p.name) > 0 {
			t.Error("the program with replicas=all has stopped first")
		}
	}
	n.drain()
	l.wait()
	if len(n.procs) > 0 {
		t.Errorf("%s stays on the drained node", n.procs[0].info.Name)
	}
}

// The program starts only on the drained node, so the drain must give up after the first replica.
func TestFailedMoveIsRememberedAcrossUpgrades(t *testing.T) {
	for period := 7; period < 40; period++ {
		t.Run(fmt.Sprint("upgrade every ", period, " steps"), func(t *testing.T) {
			l := newReplicaLab(t)
			p := l.add("mail:send", process.ReplicaOptions{Count: 3})
			for _, n := range l.w.nodes[:2] {
				n.findSection(p.name).behavior.FailStart = true
			}
			l.boot()
			l.w.upgrades = period
			l.w.Node("n3").drain()
			l.w.Run(15 * time.Second)
			l.wantNodes(p, "n3 n3 -")
		})
	}
}

func TestBootingNodeRefusesReplicaRequests(t *testing.T) {
	l := newReplicaLab(t)
	p := l.add("mail:send", process.ReplicaOptions{Count: 1})
	l.boot()
	l.w.Node("n2").Kill()
	l.w.Partition(nil, []string{"n2"})
	l.w.Node("n2").Start()
	l.w.Run(time.Second)
	l.wantFault(scaleTo(p, 0), cluster.BadState)
}

func TestReplicaPortsMustNotOverlap(t *testing.T) {
	l := newReplicaLab(t)
	low := l.add("mail:send", process.ReplicaOptions{Count: 1, Port: 65530})
	high := l.add("mail:sort", process.ReplicaOptions{Count: 1, Port: 65533})
	l.boot()
	for _, p := range []*programModel{low, high} {
		l.wantSuccess(scaleTo(p, 3))
		l.wantFault(scaleTo(p, 4), cluster.BadParameters)
		if got := l.view(p).Desired; got != 3 {
			t.Errorf("%s has the count %d after a refusal, want 3", p.name, got)
		}
	}
}

func TestAutomaticReplicaPortsAreFreeAndKept(t *testing.T) {
	l := newReplicaLab(t)
	p := l.add("mail:send", process.ReplicaOptions{Count: 2, HasAutoPort: true})
	l.add("mail:sort", process.ReplicaOptions{Count: 3, Port: process.FirstAutoPort})
	crowded := l.w.Node("n3").findSection(p.name)
	for port := process.FirstAutoPort + 5; port <= process.LastAutoPort; port++ {
		crowded.BusyPorts = append(crowded.BusyPorts, port)
	}
	for _, when := range []string{"at first", "after a power cut"} {
		l.boot()
		for _, r := range l.view(p).Replicas {
			if got, want := r.Info.Replica.Port, process.FirstAutoPort+3+r.Index; got != want {
				t.Errorf("%s, %s has the port %d, want %d", when, r.Name, got, want)
			}
		}
		l.cutPower()
		crowded.BusyPorts = nil
	}
}

// Both sides of a split choose the same range, each for another program. A node with both programs joins later.
func TestAutomaticReplicaPortsAfterSplit(t *testing.T) {
	l := newReplicaLab(t)
	options := process.ReplicaOptions{Count: 2, HasAutoPort: true}
	send := l.addProgram("send:send", options, Program{}, l.w.nodes[:2])
	sort := l.addProgram("sort:sort", options, Program{}, l.w.nodes[1:])
	l.w.Partition(nil, []string{"n3"})
	l.w.Node("n1").Start()
	l.w.Node("n3").Start()
	l.w.Run(time.Minute)
	l.w.Heal()
	l.boot()
	if err := l.settle(); err != nil {
		t.Fatal(err)
	}
	if a, b := l.view(send).Options.Port, l.view(sort).Options.Port; max(a-b, b-a) < options.Count {
		t.Errorf("the ranges from %d and %d overlap", a, b)
	}
}

func TestSupvisorsRequestsForReplicas(t *testing.T) {
	l := newReplicaLab(t, Programs[0])
	p := l.add("shop:api", process.ReplicaOptions{Count: 3})
	l.boot()
	want := func(replicas int, isDatabaseUp bool) {
		t.Helper()
		if got, isUp := l.countServing(p), l.w.isUp("shop:db"); got != replicas || isUp != isDatabaseUp {
			t.Fatalf("%d replicas run and shop:db is up: %v; want %d and %v", got, isUp, replicas, isDatabaseUp)
		}
	}
	l.wantFault(cluster.StartProcesses{Namespec: "shop:api_1", Wait: true}, cluster.AlreadyStarted)
	l.wantFault(cluster.StartProcesses{Namespec: "shop:api_3"}, cluster.BadName)
	l.wantFault(cluster.RestartProcesses{Namespec: "shop:api_1", ExtraArgs: "-x"}, cluster.BadParameters)
	l.wantSuccess(cluster.StopProcesses{Namespec: "shop:api_1", Wait: true})
	l.wantFault(cluster.StopProcesses{Namespec: "shop:api_1", Wait: true}, cluster.NotRunning)
	l.w.Node("n2").SendRequest(cluster.RestartSequence{})
	l.wait()
	want(2, true)
	l.wantSuccess(cluster.StopApplication{Name: "shop", Wait: true})
	want(0, false)
	l.wantSuccess(cluster.StartApplication{Name: "shop", Wait: true})
	want(3, true)
	askedAt := l.w.now
	l.wantSuccess(cluster.RestartApplication{Name: "shop", Wait: true})
	want(3, true)
	for _, ch := range l.runningReplicas(l.w.nodes...) {
		if ch.launched < askedAt {
			t.Errorf("%s was not restarted", ch.info.Name)
		}
	}
}

// The orders for many replicas take longer than the timeout of a single order.
func TestManyReplicasOnSlowNodes(t *testing.T) {
	slowtest.SkipIfShort(t)
	const count = 180
	l := newReplicaLab(t)
	l.w.Quiet()
	l.w.cfg.OrderTime = 600 * time.Millisecond
	l.w.cfg.Core.BatchThreshold = count / 10
	p := l.add("mail:send", process.ReplicaOptions{})
	l.boot()
	for _, want := range []int{count, 0} {
		l.wantSuccess(scaleTo(p, want))
		for _, n := range l.w.nodes {
			if got := n.countServing(p.name); got != want/3 {
				t.Fatalf("%s runs %d of %d replicas", n.label, got, want)
			}
		}
	}
}
