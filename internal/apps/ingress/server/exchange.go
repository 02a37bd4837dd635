package server

import (
	"io"
	"net/http"
	"sync"
	"sync/atomic"
	"time"
)

// guardExchanges ends a request whose client stalls in a body, in either direction. Time that the handler spends
// elsewhere does not count. Once isRetired is set, responses have "Connection: close", which in HTTP/2 becomes GOAWAY.
func guardExchanges(next http.Handler, stallTimeout time.Duration, isRetired *atomic.Bool) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		e := &exchange{ResponseWriter: w, stallTimeout: stallTimeout, isRetired: isRetired}
		if r.ContentLength != 0 {
			e.hasUnreadBody.Store(true)
			r = r.WithContext(r.Context()) // The server inspects the body of the original request.
			r.Body = &guardedBody{ReadCloser: r.Body, exchange: e}
		}
		defer e.finish()
		next.ServeHTTP(e, r)
	})
}

// An exchange is the ResponseWriter of one request. It uses timers, because in HTTP/2 each change of a deadline is a
// message to another goroutine.
type exchange struct {
	http.ResponseWriter
	stallTimeout  time.Duration
	isRetired     *atomic.Bool
	hasUnreadBody atomic.Bool
	hasHead       bool
	writeTimer    *time.Timer

	mu sync.Mutex
	// isOver is set once the deadlines have been changed. The connection may then belong to the next request.
	isOver bool
}

// Unwrap lets http.ResponseController reach the server's ResponseWriter.
func (e *exchange) Unwrap() http.ResponseWriter { return e.ResponseWriter }

func (e *exchange) WriteHeader(status int) {
	if status < http.StatusOK {
		// Only an informational response is sent at once.
		e.writeTimer = e.startTimer(e.writeTimer)
		defer e.writeTimer.Stop()
	} else {
		e.completeHead()
	}
	e.ResponseWriter.WriteHeader(status)
}

func (e *exchange) Write(p []byte) (int, error) {
	e.completeHead()
	e.writeTimer = e.startTimer(e.writeTimer)
	defer e.writeTimer.Stop()
	return e.ResponseWriter.Write(p)
}

// FlushError implements http.ResponseController.Flush.
func (e *exchange) FlushError() error {
	e.completeHead()
	e.writeTimer = e.startTimer(e.writeTimer)
	defer e.writeTimer.Stop()
	return http.NewResponseController(e.ResponseWriter).Flush()
}

func (e *exchange) completeHead() {
	if !e.hasHead && e.isRetired.Load() {
		e.Header().Set("Connection", "close")
	}
	e.hasHead = true
}

// startTimer returns a running timer that interrupts the exchange. It reuses t unless t is nil.
func (e *exchange) startTimer(t *time.Timer) *time.Timer {
	if t == nil {
		return time.AfterFunc(e.stallTimeout, func() { e.setDeadlines(time.Unix(1, 0)) })
	}
	t.Reset(e.stallTimeout)
	return t
}

// finish limits what the server does after the handler: it sends the buffered response, and discards the unread body.
func (e *exchange) finish() { e.setDeadlines(time.Now().Add(e.stallTimeout)) }

func (e *exchange) setDeadlines(deadline time.Time) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.isOver {
		return
	}
	e.isOver = true
	// An error means that the connection is closed.
	controller := http.NewResponseController(e.ResponseWriter)
	_ = controller.SetWriteDeadline(deadline)
	if e.hasUnreadBody.Load() {
		_ = controller.SetReadDeadline(deadline)
	}
}

// A guardedBody is the body of the request in an exchange.
type guardedBody struct {
	io.ReadCloser
	exchange *exchange
	timer    *time.Timer
}

func (b *guardedBody) Read(p []byte) (int, error) {
	b.timer = b.exchange.startTimer(b.timer)
	defer b.timer.Stop()
	n, err := b.ReadCloser.Read(p)
	if err == io.EOF {
		b.exchange.hasUnreadBody.Store(false)
	}
	return n, err
}

// Close needs a timer too, because it discards the rest of the body.
func (b *guardedBody) Close() error {
	defer b.exchange.startTimer(nil).Stop()
	return b.ReadCloser.Close()
}
