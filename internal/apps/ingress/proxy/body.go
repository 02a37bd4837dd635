package proxy

import (
	"context"
	"errors"
	"io"
	"sync"
	"sync/atomic"
	"time"
)

var errTimeout = errors.New("no response within request_timeout")

// A flowingBody lends the unbuffered body of a request to one attempt.
type flowingBody struct {
	source    io.Reader
	timer     *responseTimer
	isRead    *atomic.Bool // is set at the end of the body
	hasFailed atomic.Bool

	// The first call of Read or takeBack decides who gets the body.
	decide      sync.Once
	isTakenBack bool
}

func (b *flowingBody) Read(p []byte) (int, error) {
	b.decide.Do(func() {})
	switch {
	case b.isTakenBack:
		return 0, io.ErrClosedPipe
	case b.isRead.Load():
		return 0, io.EOF // The transport reads once more, when the server may have closed the source.
	}
	b.timer.pause()
	defer b.timer.restart()
	n, err := b.source.Read(p)
	if err == io.EOF {
		b.isRead.Store(true)
	} else if err != nil {
		b.hasFailed.Store(true)
	}
	return n, err
}

// takeBack reports whether the body is untouched, and keeps it so for another attempt.
func (b *flowingBody) takeBack() bool {
	b.decide.Do(func() { b.isTakenBack = true })
	return b.isTakenBack
}

// A responseTimer cancels an attempt whose replica neither reads the body nor answers. It is paused while the attempt
// waits for the client, so an upload may take any time.
type responseTimer struct {
	timeout time.Duration
	cancel  context.CancelCauseFunc

	mu        sync.Mutex
	timer     *time.Timer
	isStopped bool
	// began is the time of the latest restart, or zero during a pause.
	began time.Time
}

func (t *responseTimer) restart() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.began = time.Now()
	switch {
	case t.isStopped:
	case t.timer == nil:
		t.timer = time.AfterFunc(t.timeout, func() { t.cancel(errTimeout) })
	default:
		t.timer.Reset(t.timeout)
	}
}

func (t *responseTimer) pause() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.began = time.Time{}
	if t.timer != nil {
		t.timer.Stop()
	}
}

// elapsed returns how long the timer has been running, or 0 if it is not.
func (t *responseTimer) elapsed() time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.began.IsZero() {
		return 0
	}
	return time.Since(t.began)
}

// stop is final: a body that flows on after the response has begun does not restart the timer.
func (t *responseTimer) stop() {
	t.mu.Lock()
	t.isStopped = true
	t.mu.Unlock()
	t.pause()
}
