package peerconn

import (
	"errors"
	"io"
	"sync"
	"time"
)

// Closing a response reads at most maxDrain bytes of it, for at most drainTimeout.
const (
	maxDrain     = 4096
	drainTimeout = 20 * time.Millisecond
)

var (
	errWithdrawn = errors.New("the request was moved to another connection")
	errNotAsked  = errors.New("it does not respond")
)

// A heldBody is the body of a request that can be read only after the peer has asked for it.
type heldBody struct {
	io.ReadCloser
	once sync.Once
	err  error
}

// decide releases the body if err is nil, and otherwise makes Read fail with err. Only the first decision counts, and
// decide returns it.
func (b *heldBody) decide(err error) error {
	b.once.Do(func() { b.err = err })
	return b.err
}

// Read fails if nothing is decided yet, which means that the transport has stopped waiting for the peer.
func (b *heldBody) Read(p []byte) (int, error) {
	if err := b.decide(errNotAsked); err != nil {
		return 0, err
	}
	return b.ReadCloser.Read(p)
}

// A drainingBody is the body of a response whose Close reads a short remainder. A connection is kept only if its
// response was read to the end, and a JSON decoder stops just before that.
type drainingBody struct {
	body    io.ReadCloser
	reading sync.Mutex
}

func (b *drainingBody) Read(p []byte) (int, error) {
	b.reading.Lock()
	defer b.reading.Unlock()
	return b.body.Read(p)
}

// Close closes the body. It interrupts a concurrent Read.
func (b *drainingBody) Close() error {
	if b.reading.TryLock() {
		defer b.reading.Unlock()
		timeout := time.AfterFunc(drainTimeout, func() { b.body.Close() })
		defer timeout.Stop()
		_, _ = io.CopyN(io.Discard, b.body, maxDrain) // After a failure, the connection is not kept.
	}
	return b.body.Close()
}
