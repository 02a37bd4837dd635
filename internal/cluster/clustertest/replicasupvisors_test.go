package clustertest

import (
	"cmp"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// wantListed checks how each node describes the application mail: its failure, and the states of its processes.
func (l *replicaLab) wantListed(want string) {
	l.t.Helper()
	l.wait()
	for _, n := range l.w.nodes {
		app := n.core.View().ListedApplication("mail")
		var words []string
		if app.Major {
			words = append(words, "major")
		}
		if app.Minor {
			words = append(words, "minor")
		}
		for _, p := range app.Processes {
			words = append(words, p.Shown.String())
		}
		if got := strings.Join(words, " "); got != want || !app.IsManaged() {
			l.t.Fatalf("%s lists %q, want %q; managed: %v", n.id.Nick, got, want, app.IsManaged())
		}
	}
}

func TestFailureFlagsOfReplicas(t *testing.T) {
	l := newReplicaLab(t)
	send := l.add("mail:send", process.ReplicaOptions{Count: 3, MaxPerNode: 1})
	l.boot()
	l.wantListed("RUNNING RUNNING RUNNING")
	l.wantSuccess(scaleTo(send, 4))
	l.wantListed("minor RUNNING RUNNING RUNNING FATAL")
	l.wantSuccess(cluster.StopApplication{Name: "mail", Wait: true})
	l.wantListed("STOPPED STOPPED STOPPED STOPPED")
	l.wantSuccess(scaleTo(send, 0))
	l.wantListed("")
}

func TestApplicationWithoutNodeHasMajorFailure(t *testing.T) {
	l := newReplicaLab(t)
	send := l.add("mail:send", process.ReplicaOptions{})
	l.boot()
	for _, n := range l.w.nodes {
		n.SetAvailability(cluster.Draining)
	}
	l.wantListed("")
	l.wantSuccess(scaleTo(send, 1))
	l.wantListed("major FATAL")
}

func TestPredictedStartOfReplicasComesTrue(t *testing.T) {
	l := newReplicaLab(t)
	send := l.add("mail:send", process.ReplicaOptions{Count: 3})
	l.boot()
	test := cluster.TestStartApplication{Name: "mail"}
	l.wantFault(test, cluster.AlreadyStarted)
	l.wantSuccess(cluster.StopApplication{Name: "mail", Wait: true})
	l.w.Node("n1").SetAvailability(cluster.Draining)
	l.wait()
	var nicks []string
	n := l.w.Node("n2")
	n.requestWithCallback(test, func(r cluster.Reply) {
		for _, p := range r.Result.([]cluster.Prediction) {
			nicks = append(nicks, n.core.View().Instance(cmp.Or(p.Identifiers...)).Nick)
		}
	})
	l.wait()
	l.wantNodes(send, "- - -")
	l.wantSuccess(cluster.StartApplication{Name: "mail", Wait: true})
	l.wantNodes(send, strings.Join(nicks, " "))
}
