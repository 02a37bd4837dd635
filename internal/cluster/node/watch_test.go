package node

import (
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
)

// TestWatch checks that a Watch starts with the current view, keeps the order, and drops the oldest views if it
// is not read.
func TestWatch(t *testing.T) {
	views := make([]*cluster.View, 6)
	for i := range views {
		views[i] = &cluster.View{}
	}
	n := &Node{}
	n.publishView(views[0])
	all, timeout := n.Watch(10), n.Watch(2)
	for _, v := range views[1:] {
		n.publishView(v)
	}
	for i, want := range views {
		if got := <-all.C; got != want {
			t.Errorf("view %d is another one", i)
		}
	}
	if <-timeout.C != views[4] || <-timeout.C != views[5] {
		t.Error("the slow reader does not have the last two")
	}
	all.Close()
	all.Close()
	n.publishView(views[0])
	if <-timeout.C != views[0] || len(all.C) != 0 {
		t.Error("the wrong one was closed")
	}
	if n.View() != views[0] {
		t.Error("the View is not the last one")
	}
}
