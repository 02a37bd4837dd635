package listener

import (
	"bytes"
	"crypto/tls"
	"net"
	"slices"

	"golang.org/x/net/http/httpguts"
)

// maxInspectedBytes limits how much of a request is searched for the Host header. The HTTP server rejects
// longer headers anyway.
const maxInspectedBytes = maxHeaderBytes

// WithHost returns a listener that repairs the Host header of the first request of each connection, where Supervisor
// serves a client that net/http would reject.
//
// It adds a missing header, which hand-written clients omit. Later requests need no such repair, because clients that
// reuse connections are HTTP libraries. On a Unix socket, it also replaces an invalid header, because the usual client
// in Python sends the socket's path. That connection ends after one request, so that the next one is repaired too.
func WithHost(ln net.Listener) net.Listener { return hostListener{Listener: ln} }

type hostListener struct{ net.Listener }

func (l hostListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	// Hand-written clients do not use TLS, and http.Server must see the *tls.Conn itself.
	if _, secure := c.(*tls.Conn); secure {
		return c, nil
	}
	return &hostConn{Conn: c}, nil
}

// A hostConn buffers the header of the first request, so that it can repair the Host line.
type hostConn struct {
	net.Conn
	checked bool
	buf     []byte // buf holds the bytes that were read from Conn but not yet returned by Read.
	err     error  // err is a read error of Conn, which Read returns once buf is empty.
}

func (c *hostConn) Read(p []byte) (int, error) {
	if !c.checked {
		c.readHeader()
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

// CloseWrite lets http.Server half-close the connection, so that the client receives the last response.
func (c *hostConn) CloseWrite() error { return closeWrite(c.Conn) }

// NetConn returns the underlying connection.
func (c *hostConn) NetConn() net.Conn { return c.Conn }

// readHeader buffers the request header, and repairs its Host line. A read error or timeout ends the buffering, and
// net/http then receives the bytes that have arrived.
func (c *hostConn) readHeader() {
	chunk := make([]byte, 4096)
	for !isHeaderComplete(c.buf) && len(c.buf) < maxInspectedBytes && c.err == nil {
		var n int
		n, c.err = c.Conn.Read(chunk)
		c.buf = append(c.buf, chunk[:n]...)
	}
	c.checked = true
	head := c.buf[:min(len(c.buf), maxInspectedBytes)]
	requestLine, _, isComplete := bytes.Cut(head, []byte("\n"))
	start, end, host := findHost(head)
	switch {
	case end == 0 && isComplete && bytes.Contains(requestLine, []byte(" HTTP/1.1")):
		c.buf = slices.Insert(c.buf, len(requestLine)+1, []byte("Host: localhost\r\n")...)
	case !httpguts.ValidHostHeader(host) && c.LocalAddr().Network() == "unix":
		c.buf = slices.Replace(c.buf, start, end, []byte("Host: localhost\r\nConnection: close\r\n")...)
	}
}

func isHeaderComplete(b []byte) bool {
	return bytes.Contains(b, []byte("\r\n\r\n")) || bytes.Contains(b, []byte("\n\n"))
}

// findHost returns the offsets and the value of the Host line of a request. end is 0 if there is none.
func findHost(request []byte) (start, end int, host string) {
	for line := range bytes.Lines(request) {
		if len(bytes.TrimSpace(line)) == 0 {
			break // An empty line ends the header.
		}
		if name, value, ok := bytes.Cut(line, []byte(":")); ok && bytes.EqualFold(name, []byte("host")) {
			return start, start + len(line), string(bytes.TrimSpace(value))
		}
		start += len(line)
	}
	return 0, 0, ""
}
