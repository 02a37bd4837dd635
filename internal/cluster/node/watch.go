package node

import (
	"sync"

	"github.com/supvisors/supvisors/internal/cluster"
)

// watchers holds the subscribers to view changes. The driver never blocks on a subscriber.
type watchers struct {
	mu   sync.Mutex
	list []*Watch
}

// Watch is a subscription to the views of a Node. It delivers them in order, starting with the current view. If
// the reader falls behind, the oldest views are dropped, so two consecutive views may then differ by several
// events.
type Watch struct {
	// C delivers the views. It is never closed.
	C <-chan *cluster.View

	c    chan *cluster.View
	from *watchers
}

// Watch subscribes to the views of the node. Up to size views are buffered for the reader.
func (n *Node) Watch(size int) *Watch {
	c := make(chan *cluster.View, max(size, 1))
	w := &Watch{C: c, c: c, from: &n.watchers}
	n.watchers.mu.Lock()
	defer n.watchers.mu.Unlock()
	c <- n.View()
	n.watchers.list = append(n.watchers.list, w)
	return w
}

// Close ends the subscription.
func (w *Watch) Close() {
	w.from.mu.Lock()
	defer w.from.mu.Unlock()
	for i, other := range w.from.list {
		if other == w {
			w.from.list = append(w.from.list[:i:i], w.from.list[i+1:]...)
		}
	}
}

// publishView stores v as the current view and sends it to all subscribers. Only the driver may call it.
func (n *Node) publishView(v *cluster.View) {
	n.watchers.mu.Lock()
	defer n.watchers.mu.Unlock()
	n.view.Store(v)
	for _, w := range n.watchers.list {
		select {
		case w.c <- v:
			continue
		default:
		}
		// Drop the oldest view. The receive must not block, because the reader may have just emptied the
		// channel.
		select {
		case <-w.c:
		default:
		}
		w.c <- v
	}
}
