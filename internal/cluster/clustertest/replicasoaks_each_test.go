package clustertest

import (
	"cmp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// newChildSoakLab is like newSoakLab for a group that is no app, and has no secrets.
func newChildSoakLab(t *testing.T, o process.ReplicaOptions) *soakLab {
	l := &soakLab{restartLab: restartLab{replicaLab: newReplicaLab(t)}}
	l.send = l.add("mail:send", o)
	l.boot()
	l.w.Run(time.Minute)
	l.began = l.w.now
	return l
}

// restartWithSoak begins a restart on n2 whose soak lasts for two minutes, and lets the first minute pass.
func (l *soakLab) restartWithSoak() {
	request := restartInTurn("mail:*")
	request.Soak = 2 * time.Minute
	l.hasEnded = false
	l.w.Node("n2").requestWithCallback(request, func(r cluster.Reply) {
		outcomes, _ := r.Result.([]cluster.ReplicaOutcome)
		l.hasEnded, l.err = true, cmp.Or(r.Err, cluster.CombineOutcomes(outcomes))
	})
	l.w.Run(time.Minute)
}

// crashYoungest crashes the child of the program that has started last.
func (l *soakLab) crashYoungest() {
	replicas := l.view(l.send).Replicas
	youngest := replicas[0]
	for _, r := range replicas {
		if r.Info.Start > youngest.Info.Start {
			youngest = r
		}
	}
	l.w.Node(youngest.Nick).Crash(youngest.Name.String())
}

func (l *soakLab) wantFailedSoak() {
	l.t.Helper()
	l.w.Run(30 * time.Second)
	if l.err == nil || !strings.Contains(l.err.Error(), "has failed its soak") {
		l.t.Fatalf("the end of the restart is %t, %v", l.hasEnded, l.err)
	}
}

func TestRestartSoaksEachReplica(t *testing.T) {
	l := newChildSoakLab(t, process.ReplicaOptions{Count: 4, MaxUnavailable: 2})
	l.restartWithSoak()
	for _, restarted := range []int{1, 3, 4} {
		l.wantRunning(4-restarted, restarted)
		if l.hasEnded {
			t.Fatalf("the restart has ended during the soak of replica %d", restarted)
		}
		l.w.Run(2 * time.Minute)
	}
	l.wantEnd(false)
}

func TestCrashDuringSoakHaltsRestart(t *testing.T) {
	for restarted := 1; restarted <= 3; restarted++ {
		l := newChildSoakLab(t, process.ReplicaOptions{Count: 3})
		l.restartWithSoak()
		l.w.Run(time.Duration(restarted-1) * 2 * time.Minute)
		l.crashYoungest()
		l.wantFailedSoak()
		l.wantSuccess(cluster.ControlReplicas{Verb: cluster.VerbStart, Names: []process.Namespec{l.send.name}, Wait: true})
		l.w.Run(10 * time.Minute)
		l.wantRunning(3-restarted, restarted)

		l.restartWithSoak() // Repeating the restart costs no further replica.
		l.wantRunning(3-restarted, restarted)
	}
}

func TestCrashOfSpareDuringSoakKeepsOnlyReplica(t *testing.T) {
	l := newChildSoakLab(t, process.ReplicaOptions{Count: 1, HasDomain: true, Port: 8000})
	l.restartWithSoak()
	l.crashYoungest()
	l.wantFailedSoak()
	l.w.Run(5 * time.Minute)
	l.wantRunning(1, 0)
}

func TestMasterDoesNotCompleteRestartWithSoak(t *testing.T) {
	l := newChildSoakLab(t, process.ReplicaOptions{Count: 3})
	l.restartWithSoak()
	l.w.Node("n2").Kill()
	l.w.Run(10 * time.Minute)
	isOld := func(ch *child) bool { return ch.launched < l.began }
	if !slices.ContainsFunc(l.runningReplicas(l.w.liveNodes()...), isOld) {
		t.Error("all replicas were restarted without their soaks")
	}
}
