package dashboard

import (
	"testing"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/cluster"
)

// A drained node names its user, unless its release does not send one.
func TestDrainedBy(t *testing.T) {
	l := newLab(t, "", "loose")
	l.delta("n2", cluster.Delta{KeepUnmovable: new(true), Drain: &cluster.Drain{By: "alice"}})
	l.delta("n2", cluster.Delta{Availability: new(cluster.Draining)})
	if m := l.past.latest(1)[0]; m.Text != "the-n2 is DRAINING" || m.User != "alice" {
		t.Errorf("%+v", m)
	}
	l.delta("n3", cluster.Delta{KeepUnmovable: new(true)})
	for id, want := range map[string]string{"n1": "", "n2": "drained by alice", "n3": "drained"} {
		if n := l.node(id); n.Planned != want || n.Drained != (want != "") {
			t.Errorf("%+v", n)
		}
	}
}

// A drain fails if it leaves a process down, or on the node.
func TestDrainOutcome(t *testing.T) {
	l := newLab(t, "", "loose")
	for process, want := range map[ops.ProcessChange]string{
		{Name: "a", Node: "the-n1"}:                    "the-n2 is drained: a runs on the-n1",
		{Name: "a", Node: "the-n2", Reason: "no room"}: "failed: the-n2 is still draining: a stays, no room",
		{Name: "a", Reason: "it is FATAL"}:             "failed: the-n2 is drained: a is down, it is FATAL",
	} {
		l.cfg.Table = rows(func(string, []any) (any, error) {
			return []ops.NodeChange{{Node: "the-n2", Processes: []ops.ProcessChange{process}}}, nil
		})
		r := task{JobRequest: JobRequest{Node: "n2"}, messages: map[string]string{}}
		if err := l.drain(t.Context(), r); err != nil {
			r.messages[""] = "failed: " + err.Error()
		}
		if r.messages[""] != want {
			t.Errorf("got %q, want %q", r.messages[""], want)
		}
	}
}
