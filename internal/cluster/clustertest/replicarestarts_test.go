package clustertest

import (
	"cmp"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// restartLab is a replicaLab in which the program mail:send runs.
type restartLab struct {
	*replicaLab
	send *programModel
	// began is when all replicas ran, and fewest is the lowest number that has served since.
	began  time.Duration
	fewest int
}

func newRestartLab(t *testing.T, o process.ReplicaOptions) *restartLab {
	l := &restartLab{replicaLab: newReplicaLab(t)}
	l.send = l.add("mail:send", o)
	l.add("mail:job", process.ReplicaOptions{Count: 1, IsJob: true, IsExclusive: true})
	l.boot()
	l.began = l.w.now
	l.fewest = l.countServing(l.send)
	l.w.onStateChange = func() { l.fewest = min(l.fewest, l.countServing(l.send)) }
	return l
}

// restart returns one line for each replica of a restart in turn, which is "ok" or the error.
func (l *restartLab) restart(name string) (lines []string) {
	l.w.Node("n2").requestWithCallback(restartInTurn(name), func(r cluster.Reply) {
		for _, o := range r.Result.([]cluster.ReplicaOutcome) {
			line := "ok"
			if o.Err != nil {
				line = o.Err.Error()
			}
			lines = append(lines, line)
		}
	})
	l.w.Run(5 * time.Minute)
	return lines
}

func (l *restartLab) wantRestart(name string, want ...string) {
	l.t.Helper()
	got := l.restart(name)
	for i := range want {
		if len(got) != len(want) || !strings.Contains(got[i], want[i]) {
			l.t.Fatalf("restart %s: got %q, want %q", name, got, want)
		}
	}
}

// wantRunning checks how many replicas run their first child, and how many a later one.
func (l *restartLab) wantRunning(old, restarted int) {
	l.t.Helper()
	isOld := map[bool]int{}
	for _, ch := range l.runningReplicas(l.w.liveNodes()...) {
		isOld[ch.launched < l.began]++
	}
	if isOld[true] != old || isOld[false] != restarted {
		l.t.Fatalf("%d old and %d restarted replicas run, want %d and %d", isOld[true], isOld[false], old, restarted)
	}
}

func (l *restartLab) setFailing(fails bool) {
	for _, n := range l.w.nodes {
		n.findSection(l.send.name).behavior.FailStart = fails
		for _, ch := range n.copiesOf(l.send.name) {
			ch.prog.FailStart = fails
		}
	}
}

func TestRestartInTurnUsesBudget(t *testing.T) {
	for _, c := range []struct {
		options       process.ReplicaOptions
		count, fewest int
	}{
		{options: process.ReplicaOptions{Count: 1}, count: 1, fewest: 0},
		{options: process.ReplicaOptions{Count: 4}, count: 4, fewest: 3},
		{options: process.ReplicaOptions{Count: 6, MaxUnavailable: 2}, count: 6, fewest: 4},
		{options: process.ReplicaOptions{Count: 3, MaxUnavailable: 5}, count: 3, fewest: 1},
		{options: process.ReplicaOptions{IsOnAllNodes: true}, count: 3, fewest: 2},
	} {
		l := newRestartLab(t, c.options)
		l.wantSuccess(restartInTurn("mail:send"))
		l.wantRunning(0, c.count)
		if l.fewest != c.fewest {
			t.Errorf("%+v: %d replicas served at the worst moment, want %d", c.options, l.fewest, c.fewest)
		}
	}
}

func TestRestartReplacesChildWhoseLaunchBeganEarlier(t *testing.T) {
	l := newRestartLab(t, process.ReplicaOptions{Count: 3})
	l.w.spawnTime = time.Second / 2
	n := l.w.Node("n3")
	name := n.copiesOf(l.send.name)[0].info.Namespec().String()
	n.StopLocal(name)
	for n.copiesOf(l.send.name)[0].info.State != process.Starting {
		l.w.Run(10 * time.Millisecond)
	}
	l.w.Run(10 * time.Millisecond)
	l.began = l.w.now
	l.wantRestart("mail:send", "ok", "ok", "ok")
	l.wantRunning(0, 3)
}

// wantRunningAtSuccess sends a restart, calls meanwhile, and checks the replicas as they were at the successful reply.
func (l *restartLab) wantRunningAtSuccess(request cluster.ControlReplicas, meanwhile func(), old, restarted int) {
	l.t.Helper()
	var reply *cluster.Reply
	l.w.Node("n2").requestWithCallback(request, func(r cluster.Reply) { reply = &r })
	meanwhile()
	for end := l.w.now + longQuietTime; reply == nil; {
		if !l.w.runNextEvent(end) {
			l.t.Fatalf("%+v gets no reply", request)
		}
	}
	if err := cmp.Or(reply.Err, cluster.CombineOutcomes(reply.Result.([]cluster.ReplicaOutcome))); err != nil {
		l.t.Fatalf("%+v: %v", request, err)
	}
	l.wantRunning(old, restarted)
}

func TestRestartReachesNodeThatReturnsMeanwhile(t *testing.T) {
	for _, inTurn := range []bool{true, false} {
		l := &restartLab{replicaLab: newReplicaLab(t)}
		l.addProgram("mail:send", process.ReplicaOptions{IsOnAllNodes: true}, Program{StartSecs: 20}, l.w.nodes)
		l.boot()
		l.w.Partition(nil, []string{"n3"})
		l.w.Run(time.Minute)
		l.began = l.w.now
		request := restartInTurn("mail:send")
		request.InTurn = inTurn
		l.wantRunningAtSuccess(request, l.w.Heal, 0, 3)
	}
}

// TestRestartReachesDuplicateThatTakesOver restarts a single replica, so that no stored restart marks the old children.
func TestRestartReachesDuplicateThatTakesOver(t *testing.T) {
	l := newRestartLab(t, process.ReplicaOptions{Count: 3})
	l.maySplit = true
	l.w.Partition(nil, []string{"n3"})
	l.w.Run(time.Minute)
	l.w.Node("n1").Lock("mail", true)
	l.w.Node("n2").Lock("mail", true)
	l.w.Run(time.Second)
	l.w.Heal()
	l.w.Run(time.Minute)
	l.wantNodes(l.send, "n1 n2 n1+n3")
	l.began = l.w.now
	request := restartInTurn("mail:send_2")
	request.InTurn = false
	l.wantRunningAtSuccess(request, func() {}, 2, 1)
}

func TestRestartInTurnHaltsAtFailure(t *testing.T) {
	l := newRestartLab(t, process.ReplicaOptions{Count: 3})
	l.setFailing(true)
	const skipped = "not restarted, because the restart of mail:send_0 has failed"
	for range 2 { // The second restart begins with the FATAL replica.
		l.wantRestart("mail:send", "it has failed on", skipped, skipped)
		l.wantRunning(2, 0)
	}
	l.setFailing(false)
	l.wantRestart("mail:*", "ok", "ok", "ok")
	l.wantRunning(0, 3)
	if l.fewest != 2 {
		t.Errorf("%d replicas served at the worst moment, want 2", l.fewest)
	}
}

func TestRestartInTurnHaltsAtUnhealthyReplica(t *testing.T) {
	l := newRestartLab(t, process.ReplicaOptions{Count: 3})
	n := l.w.Node("n3")
	sick := n.copiesOf(l.send.name)[0]
	sick.info.Unhealthy = "status 500"
	n.reportChild(sick)
	l.w.Run(time.Second)
	l.wantRestart("mail:send", "not restarted", "not restarted", "unhealthy after its restart: status 500")
	l.wantRunning(2, 1)
}

func TestRestartInTurnWithPendingReplicas(t *testing.T) {
	l := newRestartLab(t, process.ReplicaOptions{Count: 3, MaxPerNode: 1})
	l.w.Node("n3").Kill()
	l.wait()
	l.wantRestart("mail:send", "ok", "ok", "max_per_node")
	l.w.Node("n1").Kill()
	l.wait()
	l.wantRestart("mail:send", "max_per_node", "the last replica that serves", "max_per_node")
}

func TestRestartInTurnOfAppSkipsJobsAndStoppedReplicas(t *testing.T) {
	l := newRestartLab(t, process.ReplicaOptions{Count: 3})
	l.control(l.w.Node("n1"), l.send, cluster.VerbStop, 1)
	l.wait()
	l.wantRestart("mail:*", "ok", "ok")
	l.wantNodes(l.send, "n1 - n3")
	l.wantRunning(0, 2)
}

func TestRestartInTurnSurvivesLosses(t *testing.T) {
	for _, c := range []struct {
		name string
		lose func(*World)
	}{
		{name: "client", lose: func(w *World) { w.Node("n2").Cancel() }},
		{name: "Master", lose: func(w *World) { w.Node("n1").Kill() }},
		{name: "accepting node", lose: func(w *World) { w.Node("n2").Kill() }},
	} {
		t.Run(c.name, func(t *testing.T) {
			l := newRestartLab(t, process.ReplicaOptions{Count: 3})
			l.w.Node("n2").SendRequest(restartInTurn("mail:send"))
			l.w.Run(time.Second / 2)
			c.lose(l.w)
			l.w.Run(time.Minute)
			l.wantRunning(0, 3)
		})
	}
}

func TestRestartApplicationAwaitsLockOfReplica(t *testing.T) {
	for _, wait := range []bool{true, false} {
		l := newRestartLab(t, process.ReplicaOptions{Count: 3})
		l.w.Node("n3").Lock("mail", true)
		l.w.Run(time.Second)
		l.w.Node("n2").SendRequest(cluster.RestartApplication{Name: "mail", Wait: wait})
		l.w.Run(9 * time.Minute)
		l.wantRunning(1, 2)
		l.w.Node("n3").Lock("mail", false)
		l.w.Run(5 * time.Second)
		l.wantRunning(0, 3)
	}
}

func TestRestartApplicationGivesUpOnLockOfReplica(t *testing.T) {
	l := newRestartLab(t, process.ReplicaOptions{Count: 3})
	l.w.Node("n3").Lock("mail", true)
	l.w.Run(time.Second)
	var err error
	l.w.Node("n2").requestWithCallback(cluster.RestartApplication{Name: "mail", Wait: true},
		func(r cluster.Reply) { err = r.Err })
	l.w.Run(l.w.cfg.Core.LockLimit + time.Second)
	if err == nil || !strings.Contains(err.Error(), "holds an update lock on n3") {
		t.Fatalf("got %v, want an error that names the lock", err)
	}
	l.wantRunning(1, 2)
}

func TestDuplicateAwaitsLockOfReplica(t *testing.T) {
	l := newRestartLab(t, process.ReplicaOptions{Count: 1})
	l.maySplit = true
	l.w.Partition(nil, []string{"n1"})
	l.w.Run(time.Minute)
	l.w.Node("n2").Lock("mail", true)
	l.w.Heal()
	l.w.Run(time.Minute)
	l.wantNodes(l.send, "n1+n2")
	l.w.Node("n2").Lock("mail", false)
	l.w.Run(5 * time.Second)
	l.wantNodes(l.send, "n1")
}
