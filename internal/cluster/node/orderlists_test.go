package node

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"net/http/httptest"
	"slices"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// TestOrderList checks that each order in a list gets its own result, and that an in-place upgrade leaves the
// remaining orders to the new binary.
func TestOrderList(t *testing.T) {
	members := newCluster(t, 2, sameSecret)
	runAll(t, members)
	n1, n2 := members[0], members[1]
	await(t, "two on n2", n1, func(v *cluster.View) bool {
		return inOperation(v) && slices.Equal(runningOn(v, "two"), []string{"n2"})
	})
	self := n1.View().Self
	stop := cluster.Order{
		From:     self.Identifier,
		To:       n2.cfg.Core.Self,
		Term:     self.Modes.Term,
		Action:   cluster.StopProcess,
		Namespec: process.Namespec{Group: "app", Process: "two"},
	}
	unknown, old := stop, stop
	unknown.Namespec.Process, old.Term = "three", 0
	orders := []cluster.Order{unknown, old, stop}
	var outcomes []error
	answered, err := n1.deliverOrderList(t.Context(), orders, func(o cluster.Order, err error) {
		if o != orders[len(outcomes)] {
			t.Errorf("outcome of %+v", o)
		}
		outcomes = append(outcomes, err)
	})
	if answered != 3 || err != nil || !errors.As(outcomes[0], new(refusal)) || !errors.As(outcomes[1], new(refusal)) ||
		outcomes[2] != nil {
		t.Errorf("%d answers: %v (%v)", answered, outcomes, err)
	}
	await(t, "two has stopped", n1, func(v *cluster.View) bool { return len(runningOn(v, "two")) == 0 })

	body, err := json.Marshal(orders)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	w := httptest.NewRecorder()
	n2.serveOrders(w, httptest.NewRequestWithContext(ctx, "POST", orderListPath, bytes.NewReader(body)))
	if n := bytes.Count(w.Body.Bytes(), []byte("\n")); n != 1 {
		t.Errorf("%d answers of a daemon that is being upgraded: %s", n, w.Body)
	}
}

// TestHeldOrders checks that a frozen node sets its unsent orders aside for the new binary.
func TestHeldOrders(t *testing.T) {
	n := &Node{inbox: newInbox()}
	p := &orderSender{node: n, queue: make(chan *cluster.Order, 2*maxOrders), done: make(chan struct{})}
	carried := 0
	p.deliverBatch = func(_ context.Context, orders []cluster.Order, onResult func(cluster.Order, error)) {
		n.isHoldingOrders.Store(true)
		for _, o := range orders {
			carried++
			onResult(o, nil)
		}
	}
	for i := range maxOrders + 3 {
		p.send(cluster.Order{To: "other", Term: uint64(i)})
	}
	close(p.queue)
	p.run(t.Context())
	held := n.takeHeldOrders()
	if carried != maxOrders || len(held) != 3 || held[0].Term != maxOrders || n.pendingOrders.Load() != 0 ||
		len(n.inbox.drain()) != 0 {
		t.Errorf("%d orders were carried out, held are %+v", carried, held)
	}
}

// TestReportTime checks that a Report carries the current time. Peers compute process uptimes from that time,
// and the last tick is old if the daemon was suspended.
func TestReportTime(t *testing.T) {
	m := newCluster(t, 1, sameSecret)[0]
	m.run(t)
	await(t, "a tick", m, func(v *cluster.View) bool { return v.Self.Tick.Mono > 0 })
	before := m.clock.Mono(time.Now())
	_, data, err := m.snapshot(t.Context())
	var report cluster.Report
	if err := errors.Join(err, json.Unmarshal(data, &report)); err != nil {
		t.Fatal(err)
	}
	if report.Tick.Mono < before {
		t.Errorf("the time of the Report is %f, before %f", report.Tick.Mono, before)
	}
}
