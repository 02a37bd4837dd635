package dashboard

import (
	"bytes"
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
)

// The sentence about a lost node follows its process, and is withheld from a user who may not see all programs.
func TestLossFollowsProcess(t *testing.T) {
	l := newLab(t, "", "loose")
	l.process("n2", "loose", process.Starting, process.Running)
	want := func(text string, isSafe bool) {
		t.Helper()
		if got := l.cluster(l.current()).Loss; got == nil || got.Text != text || got.IsSafe != isSafe {
			t.Errorf("got %+v, want %q and %t", got, text, isSafe)
		}
	}
	l.step(cluster.PeerLeft{Identifier: "n2", Reason: "it is silent"})
	want("the-n2 is lost; its process is down (loose)", false)

	restricted := accessFilter{caller.Caller{Programs: "other"}}
	state := l.cluster(l.current())
	if got := restricted.filterSnapshot(&Snapshot{Cluster: *state}).Cluster.Loss; got != nil {
		t.Errorf("the snapshot of a restricted user has %+v", got)
	}
	change, _ := restricted.filterMessage(message{event: "change", data: encode(Change{Cluster: state})})
	if bytes.Contains(change.data, []byte("loose")) {
		t.Errorf("the stream of a restricted user has %s", change.data)
	}

	l.process("n3", "loose", process.Starting)
	want("the-n2 is lost; its process is starting elsewhere", false)
	l.process("n3", "loose", process.Running)
	want("the-n2 is lost; its process does not fail over but has a copy on another node (loose)", true)
}
