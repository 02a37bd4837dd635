package control

import (
	"context"
	"slices"
	"sync"

	"github.com/supvisors/supvisors/internal/api/ops"
)

// Progress keeps the events of the running operations, so that a client can print them before the operation ends. The
// zero value is ready for use.
type Progress struct {
	feeds sync.Map // feeds maps the ID of a request to its *feed.
}

type feed struct {
	mu     sync.Mutex
	events []ops.Event
	// changed is closed and replaced at each event. It stays closed when the operation has ended.
	changed chan struct{}
}

// Track returns a function for Runner.Observe. The caller must call end after the operation.
func (p *Progress) Track(id string) (observe func(ops.Event) error, end func()) {
	f := &feed{changed: make(chan struct{})}
	p.feeds.LoadOrStore(id, f)
	observe = func(e ops.Event) error {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.events = append(f.events, e)
		close(f.changed)
		f.changed = make(chan struct{})
		return nil
	}
	return observe, func() {
		p.feeds.CompareAndDelete(id, f)
		close(f.changed)
	}
}

// Await returns the events of an operation. seen is the number of events to skip. If there are no further events, Await
// blocks until an event arrives, the operation ends or ctx ends. It returns nil if no such operation is running.
func (p *Progress) Await(ctx context.Context, id string, seen int) []ops.Event {
	value, ok := p.feeds.Load(id)
	if !ok {
		return nil
	}
	f := value.(*feed)
	events, changed := f.after(seen)
	if len(events) == 0 {
		select {
		case <-changed:
			events, _ = f.after(seen)
		case <-ctx.Done():
		}
	}
	return events
}

func (f *feed) after(seen int) (events []ops.Event, changed <-chan struct{}) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.events[min(max(seen, 0), len(f.events)):]), f.changed
}
