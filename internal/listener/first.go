package listener

import (
	"bytes"
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"sync"
	"time"
)

// maxHead bounds what is read of a first request to look for its Host header; net/http refuses more than that anyway.
const maxHead = maxHeaderBytes

// WithHost returns a listener whose connections may begin with an HTTP/1.1 request that lacks the Host header. Supervisor serves the
// hand-written clients that forget it; net/http insists on it, so the header is put in. Later requests of a connection pass as they
// are: a client that keeps its connection is a library, and sends one.
func WithHost(ln net.Listener) net.Listener { return hostListener{ln} }

type hostListener struct{ net.Listener }

func (l hostListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	if _, secure := c.(*tls.Conn); secure { // no hand-written client speaks TLS, and the server must know the connection
		return c, nil
	}
	return &hostConn{Conn: c}, nil
}

// hostConn holds the head of the first request back until it is complete.
type hostConn struct {
	net.Conn
	checked bool
	buf     []byte // read and not yet given away
	err     error  // of the connection, to be told after buf
}

func (c *hostConn) Read(p []byte) (int, error) {
	if !c.checked {
		c.readHead()
	}
	if len(c.buf) > 0 {
		n := copy(p, c.buf)
		c.buf = c.buf[n:]
		return n, nil
	}
	if c.err != nil {
		err := c.err
		c.err = nil
		return 0, err
	}
	return c.Conn.Read(p)
}

// CloseWrite lets http.Server say goodbye without losing what it wrote last.
func (c *hostConn) CloseWrite() error {
	if half, ok := c.Conn.(interface{ CloseWrite() error }); ok {
		return half.CloseWrite()
	}
	return nil
}

// readHead reads up to the empty line that ends the head, and puts the missing header after the request line. An error of the
// connection, a deadline among them, ends the search: net/http sees what there is.
func (c *hostConn) readHead() {
	chunk := make([]byte, 4096)
	for !headComplete(c.buf) && len(c.buf) < maxHead && c.err == nil {
		var n int
		n, c.err = c.Conn.Read(chunk)
		c.buf = append(c.buf, chunk[:n]...)
	}
	c.checked = true
	head := c.buf[:min(len(c.buf), maxHead)]
	end := bytes.IndexByte(head, '\n')
	if end < 0 || !bytes.Contains(head[:end], []byte(" HTTP/1.1")) || hasHost(head[end+1:]) {
		return
	}
	rest := append([]byte("Host: localhost\r\n"), c.buf[end+1:]...)
	c.buf = append(c.buf[:end+1:end+1], rest...)
}

func headComplete(b []byte) bool {
	return bytes.Contains(b, []byte("\r\n\r\n")) || bytes.Contains(b, []byte("\n\n"))
}

// hasHost looks for the header in the lines that follow the request line.
func hasHost(head []byte) bool {
	for line := range bytes.Lines(head) {
		if len(bytes.TrimSpace(line)) == 0 {
			return false // the end of the head
		}
		if name, _, ok := bytes.Cut(line, []byte(":")); ok && bytes.EqualFold(name, []byte("host")) {
			return true
		}
	}
	return false
}

// Arrivals are the connections of a server whose first request no handler has yet. http.Server.Shutdown drops such requests: to answer all of them, the
// caller closes the listener, waits for the arrivals, and shuts the server down then.
type Arrivals struct {
	mu   sync.Mutex
	list map[net.Conn]struct{}
	none chan struct{} // closed when the last one has gone; nil when nobody waits
}

type arrivalKey struct{}

// Track has the arrivals of a server counted, before it serves.
func Track(server *http.Server) *Arrivals {
	a := &Arrivals{list: map[net.Conn]struct{}{}}
	server.ConnContext = func(ctx context.Context, c net.Conn) context.Context {
		a.mu.Lock()
		defer a.mu.Unlock()
		a.list[c] = struct{}{}
		return context.WithValue(ctx, arrivalKey{}, c)
	}
	server.ConnState = func(c net.Conn, state http.ConnState) {
		if state == http.StateClosed || state == http.StateHijacked {
			a.gone(c)
		}
	}
	h := server.Handler
	server.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if c, ok := r.Context().Value(arrivalKey{}).(net.Conn); ok {
			a.gone(c)
		}
		h.ServeHTTP(w, r)
	})
	return a
}

func (a *Arrivals) gone(c net.Conn) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.list, c)
	if a.none != nil && len(a.list) == 0 {
		close(a.none)
		a.none = nil
	}
}

// Wait returns when there are none, or patience is over: a client that is silent for longer has no request to lose. It is called once.
func (a *Arrivals) Wait(patience time.Duration) {
	a.mu.Lock()
	if len(a.list) == 0 {
		a.mu.Unlock()
		return
	}
	none := make(chan struct{})
	a.none = none
	a.mu.Unlock()
	select {
	case <-none:
	case <-time.After(patience):
	}
}
