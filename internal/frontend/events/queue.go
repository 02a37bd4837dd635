package events

import (
	"sync"

	"github.com/supvisors/supvisors/internal/lib/wakeup"
)

// maxQueuedBytes is the size of the messages that may wait for one client. It is enough for all messages of a restart of
// some thousand processes, which can be published before a prompt client gets any processor time.
const maxQueuedBytes = 8 << 20

// A queue holds the encoded messages that wait for one client. It takes memory only for those. It is safe for any number
// of writers and one reader.
type queue struct {
	changed chan struct{}

	mu       sync.Mutex
	messages [][]byte
	size     int
	isClosed bool
}

func newQueue() *queue { return &queue{changed: make(chan struct{}, 1)} }

// put appends a message without blocking. It returns false if the queue is full.
func (q *queue) put(wire []byte) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.size >= maxQueuedBytes {
		return false
	}
	q.messages = append(q.messages, wire)
	q.size += len(wire)
	wakeup.Send(q.changed)
	return true
}

// take waits for a message, and removes up to limit messages. It returns none once the queue is closed and empty.
func (q *queue) take(limit int) [][]byte {
	q.mu.Lock()
	defer q.mu.Unlock()
	for len(q.messages) == 0 && !q.isClosed {
		q.mu.Unlock()
		<-q.changed
		q.mu.Lock()
	}
	batch := make([][]byte, min(limit, len(q.messages)))
	copy(batch, q.messages)
	clear(q.messages[:len(batch)])
	q.messages = q.messages[len(batch):]
	for _, wire := range batch {
		q.size -= len(wire)
	}
	return batch
}

func (q *queue) isEmpty() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.messages) == 0
}

// close lets take return once the queue is empty.
func (q *queue) close() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.isClosed = true
	wakeup.Send(q.changed)
}
