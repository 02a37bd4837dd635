package clustertest

import (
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
