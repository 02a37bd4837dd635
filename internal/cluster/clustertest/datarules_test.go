package clustertest

import (
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/sticky"
	"github.com/supvisors/supvisors/internal/process"
)

// claimData makes a node the data node of the app mail, and lets the cluster come to rest.
func (l *replicaLab) claimData(nick string, generation int64) sticky.Mark {
	l.t.Helper()
	claim := sticky.Claim{Generation: generation, Node: nick}
	mark := sticky.Mark{Known: claim, Live: claim}
	l.w.Node(nick).step(cluster.LocalDataMark{App: "mail", Mark: mark})
	l.wait()
	return mark
}

func (l *replicaLab) wantReason(p *programModel, progress cluster.ReplicaProgress, reason string) {
	l.t.Helper()
	if r := l.view(p).Replicas[0]; r.Progress != progress || !strings.Contains(r.Reason, reason) {
		l.t.Fatalf("%s has progress %d (%s), want %d (%s)", r.Name, r.Progress, r.Reason, progress, reason)
	}
}

func TestStickyAppStaysOnDrainedNode(t *testing.T) {
	l := newReplicaLab(t)
	send := l.add("mail:send", process.ReplicaOptions{Count: 1, HasDomain: true})
	ship := l.add("mail:ship", process.ReplicaOptions{IsOnAllNodes: true})
	job := l.add("mail:sweep", process.ReplicaOptions{Count: 1, IsJob: true, IsExclusive: true})
	l.boot()
	l.claimData("n3", 1)
	home := l.w.Node("n3")
	before := l.runningReplicas(home)
	home.drain()
	l.wait()
	if err := checkUnmoved(before, "of the drain"); err != nil {
		t.Fatal(err)
	}
	l.wantNodes(ship, "n3")
	n := home.core.View().NodeOfJob(l.view(job).Replicas[0].Name)
	if n == nil || n.Nick != "n3" || l.countServing(job) != 1 {
		t.Errorf("the job has %d schedules, and runs on %+v", l.countServing(job), n)
	}

	l.w.onStateChange = func() {
		if home.countServing(send.name) == 0 {
			t.Error("the restart has no spare on the data node")
		}
	}
	l.wantSuccess(cluster.ControlReplicas{
		Verb: cluster.VerbRestart, Names: []process.Namespec{send.name}, Wait: true, InTurn: true,
	})
	l.wantSuccess(scaleTo(send, 3))
	l.wantSuccess(cluster.Rebalance{})
	l.wantNodes(send, "n3 n3 n3")
}

func TestStickyAppWaitsForItsData(t *testing.T) {
	l := newReplicaLab(t)
	send := l.add("mail:send", process.ReplicaOptions{Count: 2})
	ship := l.add("mail:ship", process.ReplicaOptions{IsOnAllNodes: true})
	l.boot()
	mark := l.claimData("n3", 1)
	mark.IsHeld = true
	l.w.Node("n3").step(cluster.LocalDataMark{App: "mail", Mark: mark})
	l.wait()
	l.wantNodes(send, "- -")
	l.wantReason(send, cluster.ReplicaChanging, "being moved")
	l.wantReason(ship, cluster.ReplicaChanging, "being moved")

	l.claimData("n3", 1)
	l.w.Node("n3").Kill()
	l.wait()
	l.wantNodes(send, "- -")
	l.wantReason(send, cluster.ReplicaStuck, "its data node n3")
	l.wantReason(ship, cluster.ReplicaStuck, "its data node n3")

	removed := mark.Known.Next("removed", "")
	l.w.Node("n2").step(cluster.LocalDataMark{App: "mail", Mark: sticky.Mark{Known: removed}})
	l.wait()
	l.wantReason(send, cluster.ReplicaStuck, "its data node removed")

	l.w.Node("n2").step(cluster.LocalDataMark{App: "mail", Mark: sticky.Mark{Known: removed.Next("", "")}})
	l.wait()
	l.wantNodes(send, "n1 n2")
}

func TestRestoreDoesNotWaitForHangingNode(t *testing.T) {
	l := newReplicaLab(t)
	l.maySplit = true
	send := l.add("mail:send", process.ReplicaOptions{Count: 1})
	l.boot()
	l.claimData("n3", 1)
	l.w.Node("n3").Freeze()
	l.w.Run(time.Minute)
	l.claimData("n2", 2)
	l.wantNodes(send, "n2+n3")
	l.w.Node("n3").Thaw()
	l.wait()
	l.wantNodes(send, "n2")
}

func TestBootingDataNodeWaitsForHigherGeneration(t *testing.T) {
	l := newReplicaLab(t)
	send := l.add("mail:send", process.ReplicaOptions{Count: 1})
	l.boot()
	former, mark := l.w.Node("n1"), l.claimData("n1", 1)
	former.Kill()
	l.claimData("n3", 2)

	l.w.Partition(nil, []string{"n1"})
	former.Start()
	former.step(cluster.LocalDataMark{App: "mail", Mark: mark})
	l.w.after(cluster.StartupWait/2, l.w.Heal)
	l.wait() // A start on n1 would make the replica run twice.
	l.wantNodes(send, "n3")
}

func TestFatalStickyReplicaIsNotTriedElsewhere(t *testing.T) {
	l := newReplicaLab(t)
	send := l.add("mail:send", process.ReplicaOptions{Count: 1})
	l.w.Node("n3").findSection(send.name).behavior.FailStart = true
	l.boot()
	l.claimData("n3", 1)
	l.wantReason(send, cluster.ReplicaStuck, "it has failed on n3:")
}

func TestStopsOutlastDataMove(t *testing.T) {
	for _, isLocal := range []bool{false, true} {
		l := newReplicaLab(t)
		send := l.add("mail:send", process.ReplicaOptions{Count: 2})
		ship := l.add("mail:ship", process.ReplicaOptions{IsOnAllNodes: true})
		l.boot()
		l.claimData("n2", 1)
		names := []process.Namespec{l.view(send).Replicas[1].Name, ship.name}
		l.wantSuccess(cluster.ControlReplicas{Verb: cluster.VerbStop, Names: names, IsLocal: isLocal, Wait: true})
		l.claimData("n3", 2)
		l.wantNodes(send, "n3 -")
		l.wantNodes(ship, "-")
		l.wantSuccess(cluster.ControlReplicas{Verb: cluster.VerbStart, Names: names, Wait: true})
		l.wantNodes(send, "n3 n3")
		l.wantNodes(ship, "n3")
	}
}
