package nodetest

import (
	"context"
	"errors"
	"sync"
	"time"
)

// door is the port of the daemon. Clients wait there for the start of the programs, and during an upgrade for the next image.
type door struct {
	mu     sync.Mutex
	opened chan struct{} // closed when clients need not wait
	hall   *hall         // of the image that answers
	reason error         // why nobody answers any more
}

// hall has the clients that one image answers.
type hall struct {
	image  *image
	ctx    context.Context // of all requests
	cancel context.CancelCauseFunc

	mu     sync.Mutex
	inside int
	empty  chan struct{} // nil unless somebody waits for the last client to leave
}

var (
	errEnded    = errors.New("the daemon has ended")
	errTryAgain = errors.New("the daemon is being upgraded, ask again")
)

// What package daemon gives requests at an upgrade: to end, and to notice that they are cut short.
const (
	freezePatience = 110 * time.Millisecond
	goodbye        = 500 * time.Millisecond
)

// open lets clients in to an image.
func (d *door) open(i *image) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.hall != nil || d.reason != nil {
		return
	}
	d.hall = &hall{image: i}
	d.hall.ctx, d.hall.cancel = context.WithCancelCause(i.ctx)
	close(d.opened)
}

// enter returns where a client is answered, for leave.
func (d *door) enter() (*hall, error) {
	for {
		d.mu.Lock()
		opened := d.opened
		hall := d.hall
		reason := d.reason
		if hall != nil {
			hall.enter()
		}
		d.mu.Unlock()
		if hall != nil || reason != nil {
			return hall, reason
		}
		<-opened
	}
}

// pass has new clients wait for the next image. Requests that take too long are cut short: their clients are to ask again.
func (d *door) pass() {
	d.mu.Lock()
	hall := d.hall
	d.hall = nil
	if hall != nil {
		d.opened = make(chan struct{})
	}
	d.mu.Unlock()
	hall.wait(freezePatience)
	hall.cancel(errTryAgain)
	hall.wait(goodbye)
}

// close turns all clients away.
func (d *door) close(reason error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.reason != nil {
		return
	}
	d.reason = reason
	if d.hall == nil {
		close(d.opened)
		return
	}
	d.hall.cancel(reason)
	d.hall = nil
}

func (h *hall) enter() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.inside++
}

func (h *hall) leave() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.inside--
	if h.inside == 0 && h.empty != nil {
		close(h.empty)
	}
}

// wait returns when all clients have left, or their time is over.
func (h *hall) wait(patience time.Duration) {
	h.mu.Lock()
	if h.inside == 0 {
		h.mu.Unlock()
		return
	}
	h.empty = make(chan struct{})
	empty := h.empty
	h.mu.Unlock()
	select {
	case <-empty:
	case <-time.After(patience):
	case <-h.image.ctx.Done():
	}
}

// answers returns the image that answers clients at the moment, nil for none.
func (d *door) answers() *image {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.hall == nil {
		return nil
	}
	return d.hall.image
}
