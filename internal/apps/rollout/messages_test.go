package rollout

import (
	"fmt"
	"reflect"
	"slices"
	"testing"
	"time"
)

// send delivers an update and retries like the real driver: for some seconds in any case, and beyond that for as long
// as the receiver appears to be up. Messages and responses get lost, and a copy of a message may arrive much later.
func (w *world) send(from, to *host, attempt int) {
	sender := from.core
	retry := func() {
		if from.core == sender && (attempt < 20 || slices.Contains(from.seen, to.name)) {
			w.later(from, 200*time.Millisecond, func() { w.send(from, to, attempt+1) })
		}
	}
	if !w.reaches(from, to) {
		retry()
		return
	}
	full, m := sender.UpdateFor(to.name), sender.MessageFor(to.name)
	w.onSend(m)
	if w.rand.IntN(10) == 0 {
		w.later(to, w.upTo(5*time.Second), func() { w.receive(to, m.Update, full) })
	}
	if w.isLost() {
		retry()
		return
	}
	w.later(to, w.upTo(50*time.Millisecond), func() {
		isAccepted := w.receive(to, m.Update, full)
		if !isAccepted || w.isLost() {
			retry()
		} else {
			sender.Delivered(m)
		}
	})
}

func (w *world) isLost() bool { return !w.isLossless && w.rand.IntN(10) == 0 }

// receive passes an update to a node, and checks that the node then knows the full state of the sender.
func (w *world) receive(h *host, update, full Update) (isAccepted bool) {
	isAccepted = h.core.Receive(update)
	known := h.core.updates[update.From]
	if !isAccepted || !update.IsPartial() || known.Seq != update.Seq {
		return isAccepted
	}
	differences := Saved{Rollouts: full.Rollouts}.ChangesSince(Saved{Rollouts: known.Rollouts})
	if len(differences.Rollouts)+len(differences.Dropped) > 0 || !reflect.DeepEqual(known.Reports, full.Reports) {
		w.violate("%s has a wrong picture of %s: got %+v, want %+v", h.name, update.From, known, full)
	}
	return true
}

// deploy rolls out a new version of an app, and waits until the cluster is idle.
func (w *world) deploy(t *testing.T, name string) {
	t.Helper()
	if _, err := w.order(w.nodes[0], NewSubject(App, name), 1, ""); err != nil {
		t.Fatal(err)
	}
	w.run()
	w.checkIdle()
	if w.fault != "" {
		t.Fatal(w.fault)
	}
}

func TestMessageHasOnlyChanges(t *testing.T) {
	w := newWorld(1, 3)
	w.run()
	for i := range 5 {
		w.deploy(t, fmt.Sprint("app", i))
	}
	master, peer := w.host("n1").core, w.host("n2").core
	m := master.MessageFor("n2")
	peer.Receive(m.Update)
	master.Delivered(m)
	request := Request{Subject: NewSubject(App, "shop"), Nodes: []string{"n2"}}
	if _, err := master.Start(request, 0, w.time()); err != nil {
		t.Fatal(err)
	}
	partial := master.MessageFor("n2").Update
	if len(partial.Rollouts) != 1 || len(partial.Reports) != 0 {
		t.Errorf("the update has %d roll-outs and %d reports, want 1 and 0", len(partial.Rollouts), len(partial.Reports))
	}
	if got := len(master.MessageFor("n2").Update.Rollouts); got != 6 {
		t.Errorf("the update after a lost one has %d roll-outs, want 6", got)
	}
	if New(peer.cfg, peer.Saved()).Receive(partial) {
		t.Error("a restarted node has accepted a partial update")
	}
	if !peer.Receive(partial) {
		t.Error("the peer has refused the update")
	}
}

func TestUrgentMessagesGrowLinearly(t *testing.T) {
	perPeer := func(size int) int {
		w := newWorld(1, size)
		w.isLossless = true
		w.progressDelay = 24 * time.Hour
		w.run()
		count := 0
		w.onSend = func(Message) { count++ }
		r, err := w.order(w.nodes[0], NewSubject(App, "shop"), 1, "")
		if err != nil {
			t.Fatal(err)
		}
		w.runUntil(func() bool { return w.nodes[0].core.rollouts[r.Subject].Phase == Done })
		return count / (size - 1)
	}
	if small, large := perPeer(3), perPeer(30); large > small*3/2 {
		t.Errorf("a deploy needs %d messages for each of 30 nodes, want about %d, as for 3 nodes", large, small)
	}
}

func TestForgottenNodeLeavesNothing(t *testing.T) {
	c := New(Config{Self: "n1", NewID: func() string { return "id" }}, Saved{})
	c.Receive(Update{From: "n2"})
	c.MarkRefusing("n2")
	c.ForgetNode("n2")
	if left := len(c.updates) + len(c.reports) + len(c.received) + len(c.refusing) + len(c.foreign); left > 0 {
		t.Errorf("%d entries are left", left)
	}
}
