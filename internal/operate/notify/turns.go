package notify

import (
	"sync"
	"time"
)

// turnTime is how long a node keeps its turn unless it gives it back. It covers the three deliveries that
// [backlog.send] may need.
const turnTime = 3*deliveryTimeout + 4*peerTimeout

// turns lets one node at a time send to a receiver. The zero value is ready to use.
type turns struct {
	mu         sync.Mutex
	byReceiver map[string]turn
}

type turn struct {
	node  string
	until time.Time
}

// take reports whether node gets the turn. A node that no longer runs loses its turn at once.
func (t *turns) take(receiver, node string, isRunning func(node string) bool, now time.Time) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if held := t.byReceiver[receiver]; held.node != node && held.until.After(now) && isRunning(held.node) {
		return false
	}
	if t.byReceiver == nil {
		t.byReceiver = map[string]turn{}
	}
	t.byReceiver[receiver] = turn{node: node, until: now.Add(turnTime)}
	return true
}

// release ends the turn of node, if it has one.
func (t *turns) release(receiver, node string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.byReceiver[receiver].node == node {
		delete(t.byReceiver, receiver)
	}
}
