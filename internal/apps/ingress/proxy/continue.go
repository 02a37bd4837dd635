package proxy

import (
	"io"
	"net/http"
	"sync"
)

// An ingress that forwards a streamed request body to a peer does not read the body until the peer responds with
// 100 Continue. If the peer refuses the request instead, the ingress can still send it to another replica.
//
// The standard header for this is "Expect: 100-continue". But if a request has that header, net/http cannot send the
// response while a read of the body is blocked. A hop therefore uses waitsHeader.

// waitsHeader marks a request whose sender holds the body back until it receives 100 Continue.
const waitsHeader = "Supvisors-Hop-Waits"

// A continueSender writes at most one 100 Continue response. The methods of a nil continueSender do nothing.
type continueSender struct {
	w    http.ResponseWriter
	once sync.Once
}

// sendContinueOnRead makes the first read of the request body send 100 Continue, if the peer waits for that response.
func (x *exchange) sendContinueOnRead() {
	if x.in.Header.Get(waitsHeader) == "" && !waitsAs07(x.in) {
		return
	}
	x.continueSender = &continueSender{w: x.w}
	x.in = x.in.WithContext(x.in.Context()) // The server inspects the body of the original request.
	// Close would block until the peer has sent the body. The server closes the body itself, after the response.
	x.in.Body = io.NopCloser(continueReader{source: x.in.Body, sender: x.continueSender})
}

// send writes the response, unless send or disable has been called before.
func (s *continueSender) send() {
	if s != nil {
		s.once.Do(func() { s.w.WriteHeader(http.StatusContinue) })
	}
}

// disable makes later calls of send do nothing. The transport reads the body in its own goroutine, and must not write
// to the ResponseWriter after the handler has begun its final response.
func (s *continueSender) disable() {
	if s != nil {
		s.once.Do(func() {})
	}
}

// A continueReader sends 100 Continue before its first read.
type continueReader struct {
	source io.Reader
	sender *continueSender
}

func (r continueReader) Read(p []byte) (int, error) {
	r.sender.send()
	return r.source.Read(p)
}

// A waitingBody is a request body whose reads block until the peer has responded with 100 Continue.
type waitingBody struct {
	attempt *attempt
	source  io.Reader
	// conn is the connection to the peer. It is set before the first read.
	conn *conn
	// release closes released. It may be called more than once.
	released chan struct{}
	release  func()
}

func newWaitingBody(a *attempt) *waitingBody {
	b := &waitingBody{attempt: a, source: a.flowing, released: make(chan struct{})}
	b.release = sync.OnceFunc(func() { close(b.released) })
	return b
}

// useConn records the connection of the request, and adds the header that asks the peer for 100 Continue.
func (b *waitingBody) useConn(c *conn, header http.Header) {
	b.conn = c
	header.Set(waitsHeader, "1")
	expectFor07(c, header)
}

func (b *waitingBody) Read(p []byte) (int, error) {
	select {
	case <-b.released:
		return b.source.Read(p)
	case <-b.conn.closed:
	case <-b.attempt.ctx.Done():
	}
	return 0, io.ErrClosedPipe
}
