package proxy

import (
	"io"
	"sync/atomic"
	"time"
)

// bufferBody reads a small body before a replica is chosen, so that a slow sender occupies no worker, and so that the
// replica learns its length. The caller must call release at the end of the exchange, even after an error.
func (x *exchange) bufferBody(appCount int) (release func(), err error) {
	size := x.in.ContentLength
	// A hop must not ask for the body before it has a connection to the replica.
	if x.isHop || size == 0 || size > maxBufferedBody {
		return func() {}, nil
	}
	share := &quotaShare{quota: &x.proxy.bodyQuota, app: x.program.App, appCount: appCount}
	switch {
	case size < 0:
		err = x.bufferUndeclaredBody(share)
	case share.grow(size):
		x.buffered = make([]byte, size)
		_, err = io.ReadFull(x.in.Body, x.buffered)
		x.isBodyRead.Store(err == nil)
	}
	return share.release, err
}

// bufferUndeclaredBody buffers a body of unknown length, and sets the request's ContentLength, because WSGI and CGI
// programs treat a body without a length as empty. A body that is too large or too slow is streamed instead, beginning
// with the part that has been read.
func (x *exchange) bufferUndeclaredBody(share *quotaShare) error {
	// The server inspects the original request, and a pending read may write its trailers at any time.
	x.in = x.in.WithContext(x.in.Context())
	x.in.Trailer = nil
	body := &readAheadBody{ReadCloser: x.in.Body, share: share}
	err := body.fill()
	if err != io.EOF {
		x.in.Body = body
		return err
	}
	x.in.ContentLength, x.in.TransferEncoding = int64(len(body.data)), nil
	if len(body.data) > 0 {
		x.buffered = body.data
	}
	x.isBodyRead.Store(true)
	return nil
}

// A quotaShare is what one request holds of a quota.
type quotaShare struct {
	quota    *quota
	app      string
	appCount int
	held     atomic.Int64
}

func (s *quotaShare) grow(n int64) bool {
	if !s.quota.acquire(s.app, n, s.appCount) {
		return false
	}
	s.held.Add(n)
	return true
}

// release may be called more than once, and concurrently.
func (s *quotaShare) release() {
	if n := s.held.Swap(0); n > 0 {
		s.quota.release(s.app, n)
	}
}

// A readAheadBody is a body of unknown length whose beginning is in memory.
type readAheadBody struct {
	io.ReadCloser
	share *quotaShare
	// data has been received but not yet passed on, and err follows it.
	data []byte
	err  error
	// pending, if not nil, delivers the result of a read that is under way. A read cannot be interrupted without
	// breaking the connection.
	pending chan readResult
}

type readResult struct {
	data []byte
	err  error
}

// fill reads until the body ends, and then returns io.EOF. It returns nil if the body is too large or too slow.
func (b *readAheadBody) fill() error {
	deadline := time.After(maxUndeclaredWait)
	b.data = make([]byte, 0, firstUndeclaredBuffer)
	for b.err == nil && b.makeRoom() {
		results, room := make(chan readResult, 1), b.data[len(b.data):cap(b.data)]
		go func() {
			n, err := b.ReadCloser.Read(room)
			results <- readResult{data: room[:n], err: err}
		}()
		select {
		case result := <-results:
			b.data, b.err = b.data[:len(b.data)+len(result.data)], result.err
			continue
		case <-time.After(maxUndeclaredPause):
		case <-deadline:
		}
		b.pending = results
		return nil
	}
	return b.err
}

// makeRoom enlarges a full buffer if the limits allow that, and reports whether there is room.
func (b *readAheadBody) makeRoom() bool {
	size := cap(b.data)
	if len(b.data) < size {
		return true
	}
	larger := 4 * size
	if larger >= maxBufferedBody {
		larger = maxBufferedBody + 1 // Only a read with room finds the end of the largest body.
	}
	if larger == size || !b.share.grow(int64(larger-size)) {
		return false
	}
	b.data = append(make([]byte, 0, larger), b.data...)
	return true
}

func (b *readAheadBody) Read(p []byte) (int, error) {
	if len(b.data) == 0 && b.pending != nil {
		result := <-b.pending
		b.data, b.err, b.pending = result.data, result.err, nil
	}
	if len(b.data) > 0 {
		n := copy(p, b.data)
		b.data = b.data[n:]
		return n, nil
	}
	// A long upload does not keep the buffer from other requests.
	b.data = nil
	b.share.release()
	if b.err != nil {
		return 0, b.err
	}
	return b.ReadCloser.Read(p)
}
