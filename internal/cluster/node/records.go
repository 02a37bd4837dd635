package node

import (
	"context"
	"sync"

	"github.com/supvisors/supvisors/internal/cluster"
)

// recordWriter writes the desired state on its own goroutine, so that a slow disk does not delay the driver. If the
// state changes several times during a write, only the last version follows.
type recordWriter struct {
	// mu guards the fields below.
	mu sync.Mutex
	// next is the version that waits for its write, or nil.
	next *cluster.StoredRecords
	// done is closed when the goroutine has written everything. It is nil while no goroutine runs.
	done chan struct{}
}

// put arranges that save is called with stored, or with a later version.
func (w *recordWriter) put(stored cluster.StoredRecords, save func(cluster.StoredRecords)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.next = &stored
	if w.done != nil {
		return
	}
	w.done = make(chan struct{})
	go func() {
		for next := w.take(); next != nil; next = w.take() {
			save(*next)
		}
	}()
}

// take returns the next version to write. If there is none, it returns nil and releases the waiting callers.
func (w *recordWriter) take() *cluster.StoredRecords {
	w.mu.Lock()
	defer w.mu.Unlock()
	next := w.next
	w.next = nil
	if next == nil {
		close(w.done)
		w.done = nil
	}
	return next
}

// wait returns when no write is pending, or with the error of ctx.
func (w *recordWriter) wait(ctx context.Context) error {
	w.mu.Lock()
	done := w.done
	w.mu.Unlock()
	if done == nil {
		return nil
	}
	select {
	case <-done:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// AwaitRecords waits until the desired state on disk reflects all earlier requests and changes of local processes. It
// returns at once if no records are saved, and gives up on a disk that does not respond.
func (n *Node) AwaitRecords(ctx context.Context) {
	if !n.cfg.Core.RestoresState && !n.cfg.Core.SavesStops {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, lastWriteTimeout)
	defer cancel()
	// The driver handles its queued events before any call. After an error, it handles no more of them.
	_ = n.runOnDriver(ctx, func(context.Context) {})
	n.awaitRecordWrites()
}

func (n *Node) awaitRecordWrites() {
	ctx, cancel := context.WithTimeout(context.Background(), lastWriteTimeout)
	defer cancel()
	if n.records.wait(ctx) != nil {
		n.cfg.Logger.Error("restore_state: the last start or stop may be lost, because the disk does not respond")
	}
}
