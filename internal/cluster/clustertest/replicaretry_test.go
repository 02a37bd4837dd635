package clustertest

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// newOutageLab returns a cluster in which a replica has failed on all nodes, and is being retried on n3.
func newOutageLab(t *testing.T) (*replicaLab, *programModel) {
	l := newReplicaLab(t)
	behavior := Program{StartSecs: 4, FailStart: true, RetriesFatal: true}
	p := l.addProgram("mail:send", process.ReplicaOptions{Count: 1}, behavior, l.w.nodes)
	l.bootAll()
	isRetried := func(ch *child) bool { return ch.info.FatalRetries > 0 }
	for end := l.w.now + longQuietTime; !slices.ContainsFunc(l.w.Node("n3").copiesOf(p.name), isRetried); {
		if !l.w.runNextEvent(end) {
			t.Fatal("n3 does not retry the replica")
		}
	}
	return l, p
}

func TestRetriedReplicaCountsAsStuck(t *testing.T) {
	l, p := newOutageLab(t)
	for range 60 {
		l.w.Run(time.Second)
		if r := l.view(p).Replicas[0]; r.Nick != "n3" || r.Progress != cluster.ReplicaStuck {
			t.Fatalf("the replica is not stuck on n3: %s", r.Reason)
		}
	}
}

func TestRetriedReplicaLeavesBrokenNode(t *testing.T) {
	l, p := newOutageLab(t)
	l.w.Node("n2").findSection(p.name).behavior.FailStart = false
	l.w.Run(3 * time.Minute)
	l.wantNodes(p, "n2")
	l.wait()
}

func TestStopEndsRetries(t *testing.T) {
	l, _ := newOutageLab(t)
	l.w.Run(4 * time.Second)
	l.w.onSpawn = func(n *Node, _ *child) { t.Errorf("%s starts the stopped replica", n.label) }
	_ = l.ask(cluster.StopProcesses{Namespec: "mail:send", Wait: true}) // A FATAL replica may count as not running.
	l.w.Run(3 * time.Minute)
}

func TestReasonNamesRetries(t *testing.T) {
	l, p := newOutageLab(t)
	l.w.Run(7 * time.Second)
	if r := l.view(p).Replicas[0]; !strings.Contains(r.Reason, "is retried automatically") {
		t.Errorf("the reason of the %s replica does not name the retries: %s", r.Info.State, r.Reason)
	}
}
