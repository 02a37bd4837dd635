package appdata

import (
	"context"
	"errors"
	"sync"
)

// A workKind says how work on the data of an app treats other work.
type workKind int

const (
	// background work, such as a periodic copy, gives way to a change.
	background workKind = iota
	// reading is the kind of work that the command "data save" does.
	reading
	// urgent is like reading, but interrupts background work, so that a slow copy does not delay a deploy.
	urgent
	// changing is a move or a restore. All other work is refused meanwhile.
	changing
)

var errBusy = errors.New("the app's data is being moved or restored: try again when that has ended")

// turns lets one piece of work at a time use the data of an app.
type turns struct {
	mu      sync.Mutex
	current *turn
}

type turn struct {
	kind   workKind
	cancel context.CancelCauseFunc
	done   chan struct{}
}

// take waits for a turn. The work must use the returned context, and call end, which may be repeated.
func (t *turns) take(ctx context.Context, kind workKind) (_ context.Context, end func(), _ error) {
	ctx, cancel := context.WithCancelCause(ctx)
	own := &turn{kind: kind, cancel: cancel, done: make(chan struct{})}
	for ctx.Err() == nil {
		switch other := t.swap(nil, own); {
		case other == nil:
			return ctx, sync.OnceFunc(func() {
				t.swap(own, nil)
				cancel(nil)
				close(own.done)
			}), nil
		case other.kind == changing:
			cancel(errBusy)
		default:
			if other.kind == background && kind >= urgent {
				other.cancel(errBusy)
			}
			other.await(ctx)
		}
	}
	return nil, nil, context.Cause(ctx)
}

// swap is a compare-and-swap: it sets t.current to next if t.current == old. It returns the previous t.current.
func (t *turns) swap(old, next *turn) *turn {
	t.mu.Lock()
	defer t.mu.Unlock()
	found := t.current
	if found == old {
		t.current = next
	}
	return found
}

// isChanging reports whether a move or a restore has the turn.
func (t *turns) isChanging() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.current != nil && t.current.kind == changing
}

func (t *turn) await(ctx context.Context) {
	select {
	case <-t.done:
	case <-ctx.Done():
	}
}
