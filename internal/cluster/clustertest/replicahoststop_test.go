package clustertest

import (
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

func TestHostStopIsUndoneAfterReboot(t *testing.T) {
	for _, test := range []struct {
		name           string
		isDrained      bool
		isStoppedAgain bool
		want           string
	}{
		{name: "the replica returns to its node", want: "n1 n2 n3"},
		{name: "the node cannot take the replica", isDrained: true, want: "n1 n1 n3"},
		{name: "a later stop by name stays", isDrained: true, isStoppedAgain: true, want: "n1 - n3"},
	} {
		t.Run(test.name, func(t *testing.T) {
			l := newReplicaLab(t)
			send := l.add("mail:send", process.ReplicaOptions{Count: 3})
			l.boot()
			names := []process.Namespec{send.name}
			l.wantSuccess(cluster.ControlReplicas{Verb: cluster.VerbStop, Names: names, IsLocal: true, Wait: true})
			n := l.w.Node("n2")
			n.Kill()
			l.wait()
			n.Start()
			if test.isDrained {
				n.SetAvailability(cluster.Draining)
			}
			l.wait()
			l.wantNodes(send, "n1 - n3")
			if test.isStoppedAgain {
				one := []process.Namespec{process.ParseNamespec("mail:send_1")}
				l.wantSuccess(cluster.ControlReplicas{Verb: cluster.VerbStop, Names: one, Wait: true})
			}
			l.wantSuccess(cluster.ControlReplicas{Verb: cluster.VerbStart, Names: names, IsLocal: true, Wait: true})
			l.wantNodes(send, test.want)
		})
	}
}

func TestStopOfAllEndsWithRun(t *testing.T) {
	for _, test := range []struct {
		name                  string
		barred                []string
		outlastsRun           bool
		whileDown, afterwards string
	}{
		{name: "the replica avoids a barred node", barred: []string{"n1"}, whileDown: "n3", afterwards: "n1 n3 n3"},
		{name: "it waits for its own node", barred: []string{"n1", "n3"}, afterwards: "n1 n2 n3"},
		{name: "restore_state", outlastsRun: true, afterwards: "n1 - n3"},
	} {
		t.Run(test.name, func(t *testing.T) {
			l := newReplicaLab(t)
			send := l.add("mail:send", process.ReplicaOptions{Count: 3})
			l.boot()
			l.wantSuccess(cluster.ControlReplicas{
				Verb:        cluster.VerbStop,
				Names:       []process.Namespec{send.name},
				IsLocal:     true,
				IsStopOfAll: true,
				OutlastsRun: test.outlastsRun,
				Wait:        true,
			})
			for _, nick := range test.barred {
				l.w.Node(nick).step(cluster.LocalStopOfAll{Holds: true})
			}
			l.wait()
			l.wantNodes(send, "n1 - n3")
			n := l.w.Node("n2")
			n.Kill()
			l.wait()
			if got := strings.Join(l.w.nodesRunning("mail:send_1"), "+"); got != test.whileDown {
				t.Errorf("while n2 is down, its replica runs on %q, want %q", got, test.whileDown)
			}
			n.Start()
			l.wait()
			l.wantNodes(send, test.afterwards)
		})
	}
}
