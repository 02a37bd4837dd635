package nodetest

import (
	"context"
	"errors"
	"sync"
	"time"
)

// requestGate simulates the daemon's listening port. It holds clients back while the programs start and during
// an in-place upgrade.
type requestGate struct {
	mu      sync.Mutex
	opened  chan struct{} // opened is closed when clients need not wait.
	clients *clientSet    // clients belongs to the serving generation. It is nil if none serves.
	reason  error         // reason is the error for all clients after the gate has closed.
}

// clientSet tracks the requests that one generation is serving.
type clientSet struct {
	generation *generation
	ctx        context.Context // ctx is the parent context of all requests.
	cancel     context.CancelCauseFunc

	mu     sync.Mutex
	active int
	empty  chan struct{} // empty is closed when the last request ends. It is nil until wait blocks.
}

var (
	errEnded    = errors.New("the daemon has ended")
	errTryAgain = errors.New("the daemon is being upgraded, ask again")
)

// At an upgrade, requests get requestGrace to finish, and then cancelGrace to react to their cancellation, as
// in package daemon.
const (
	requestGrace = 110 * time.Millisecond
	cancelGrace  = 500 * time.Millisecond
)

// open lets the given generation serve the waiting and future clients.
func (d *requestGate) open(i *generation) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.clients != nil || d.reason != nil {
		return
	}
	d.clients = &clientSet{generation: i}
	d.clients.ctx, d.clients.cancel = context.WithCancelCause(i.ctx)
	close(d.opened)
}

// enter waits until the gate is open and registers a request. The caller must call leave on the result.
func (d *requestGate) enter() (*clientSet, error) {
	for {
		d.mu.Lock()
		opened := d.opened
		clients := d.clients
		reason := d.reason
		if clients != nil {
			clients.enter()
		}
		d.mu.Unlock()
		if clients != nil || reason != nil {
			return clients, reason
		}
		<-opened
	}
}

// suspend makes new clients wait for the next generation. Requests that take too long are canceled with
// errTryAgain.
func (d *requestGate) suspend() {
	d.mu.Lock()
	clients := d.clients
	d.clients = nil
	if clients != nil {
		d.opened = make(chan struct{})
	}
	d.mu.Unlock()
	clients.wait(requestGrace)
	clients.cancel(errTryAgain)
	clients.wait(cancelGrace)
}

// close cancels the running requests and rejects all future clients.
func (d *requestGate) close(reason error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.reason != nil {
		return
	}
	d.reason = reason
	if d.clients == nil {
		close(d.opened)
		return
	}
	d.clients.cancel(reason)
	d.clients = nil
}

func (h *clientSet) enter() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.active++
}

func (h *clientSet) leave() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.active--
	if h.active == 0 && h.empty != nil {
		close(h.empty)
	}
}

// wait blocks until all requests have ended or the timeout expires.
func (h *clientSet) wait(timeout time.Duration) {
	h.mu.Lock()
	if h.active == 0 {
		h.mu.Unlock()
		return
	}
	h.empty = make(chan struct{})
	empty := h.empty
	h.mu.Unlock()
	select {
	case <-empty:
	case <-time.After(timeout):
	case <-h.generation.ctx.Done():
	}
}

// servingGeneration returns the generation that currently serves clients, or nil.
func (d *requestGate) servingGeneration() *generation {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.clients == nil {
		return nil
	}
	return d.clients.generation
}
