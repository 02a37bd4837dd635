package control

import (
	"context"
	"slices"
	"sync"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/process"
)

// sequenceMerger joins the sequences of operations that run side by side on several nodes. With separate requests, a
// program on one node would not wait for an earlier step on another.
type sequenceMerger struct {
	call CallFunc

	mu sync.Mutex
	// busy counts the operations that have not ended and do not wait for a sequence. The merger sends the waiting
	// requests when busy drops to 0.
	busy    int
	waiting []*mergedSequence
}

// mergedSequence is one request for the cluster. Its events and err may be read once done is closed.
type mergedSequence struct {
	request    ops.SequenceRequest
	operations int
	done       chan struct{}
	events     []ops.Event
	err        error
}

// run carries out the request of one operation, and returns the events about its processes.
func (m *sequenceMerger) run(ctx context.Context, request ops.SequenceRequest) ([]ops.Event, error) {
	merged := m.add(request)
	m.pause(ctx)
	<-merged.done
	isForeign := func(e ops.Event) bool { return e.Name != "" && !slices.Contains(request.Names, e.Name) }
	return slices.DeleteFunc(slices.Clone(merged.events), isForeign), merged.err
}

// add joins a request to the waiting one with the same verb and application, or queues a new one.
func (m *sequenceMerger) add(request ops.SequenceRequest) *mergedSequence {
	m.mu.Lock()
	defer m.mu.Unlock()
	group := process.ParseNamespec(request.Names[0]).Group
	for _, s := range m.waiting {
		if s.request.Verb == request.Verb && process.ParseNamespec(s.request.Names[0]).Group == group {
			s.request.Names = slices.Concat(s.request.Names, request.Names)
			s.request.Nodes = slices.Concat(s.request.Nodes, request.Nodes)
			s.operations++
			return s
		}
	}
	s := &mergedSequence{request: request, operations: 1, done: make(chan struct{})}
	m.waiting = append(m.waiting, s)
	return s
}

// pause records that an operation has ended or has begun to wait. The last one to pause sends the next request.
func (m *sequenceMerger) pause(ctx context.Context) {
	if s := m.takeDue(); s != nil {
		s.err = m.call(ctx, "", ops.SequenceMethod, &s.events, s.request)
		close(s.done)
	}
}

// takeDue decrements busy, and returns the request to send now, or nil. Stop requests go first, because a node with
// nothing to stop reaches the second half of a restart before the other nodes.
func (m *sequenceMerger) takeDue() *mergedSequence {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.busy--
	if m.busy > 0 || len(m.waiting) == 0 {
		return nil
	}
	i := max(0, slices.IndexFunc(m.waiting, func(s *mergedSequence) bool { return s.request.Verb == ops.Stop }))
	s := m.waiting[i]
	m.waiting = slices.Delete(m.waiting, i, i+1)
	m.busy = s.operations
	return s
}
