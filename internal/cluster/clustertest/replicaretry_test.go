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

func TestUnhealthyReplicaTriesEachNodeOnce(t *testing.T) {
	// The slow check needs longer to fail than a replica needs to count as stable.
	for name, checkTime := range map[string]time.Duration{"quick check": 5 * time.Second, "slow check": 15 * time.Minute} {
		t.Run(name, func(t *testing.T) {
			l := newReplicaLab(t)
			behavior := Program{StartSecs: 1, UnhealthyAfter: checkTime}
			p := l.addProgram("mail:send", process.ReplicaOptions{Count: 1}, behavior, l.w.nodes)
			var tried []string
			l.w.onSpawn = func(n *Node, _ *child) { tried = append(tried, n.label) }
			wantRound := func(want ...string) {
				t.Helper()
				l.w.Run(time.Minute + 5*checkTime)
				r := l.view(p).Replicas[0]
				isNamed := r.Progress == cluster.ReplicaStuck && strings.Contains(r.Reason, "alive_action")
				if !slices.Equal(tried, want) || !isNamed {
					t.Fatalf("the replica was tried on %v, want %v; its reason is %q", tried, want, r.Reason)
				}
				tried = nil
			}
			l.bootAll()
			wantRound("n1", "n2", "n3")
			l.wantSuccess(cluster.StartProcesses{Namespec: "mail:send", Wait: true})
			wantRound("n3", "n1", "n2")
			l.wantSuccess(cluster.ControlReplicas{Verb: cluster.VerbRestart, Names: []process.Namespec{p.name}, Wait: true})
			wantRound("n2", "n1", "n3")
		})
	}
}
