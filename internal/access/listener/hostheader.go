package listener

import (
	"bytes"
	"crypto/tls"
	"net"
)

// maxInspectedBytes limits how much of a request is searched for the Host header. The HTTP server rejects
// longer headers anyway.
const maxInspectedBytes = maxHeaderBytes

// WithHost returns a listener that adds a missing Host header to the first HTTP/1.1 request of each connection.
// Supervisor serves hand-written clients that omit the header, but net/http rejects them. Later requests are
// not changed, because clients that reuse connections are HTTP libraries, which send the header.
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

// A hostConn buffers the header of the first request, so that it can insert a missing Host line.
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
func (c *hostConn) CloseWrite() error {
	if half, ok := c.Conn.(interface{ CloseWrite() error }); ok {
		return half.CloseWrite()
	}
	return nil
}

// readHeader buffers the request header, and inserts a Host line after the request line if it is missing. A
// read error or timeout ends the buffering, and net/http then receives the bytes that have arrived.
func (c *hostConn) readHeader() {
	chunk := make([]byte, 4096)
	for !isHeaderComplete(c.buf) && len(c.buf) < maxInspectedBytes && c.err == nil {
		var n int
		n, c.err = c.Conn.Read(chunk)
		c.buf = append(c.buf, chunk[:n]...)
	}
	c.checked = true
	head := c.buf[:min(len(c.buf), maxInspectedBytes)]
	end := bytes.IndexByte(head, '\n')
	if end < 0 || !bytes.Contains(head[:end], []byte(" HTTP/1.1")) || hasHost(head[end+1:]) {
		return
	}
	rest := append([]byte("Host: localhost\r\n"), c.buf[end+1:]...)
	c.buf = append(c.buf[:end+1:end+1], rest...)
}

func isHeaderComplete(b []byte) bool {
	return bytes.Contains(b, []byte("\r\n\r\n")) || bytes.Contains(b, []byte("\n\n"))
}

// hasHost reports whether the header lines that follow the request line include a Host header.
func hasHost(head []byte) bool {
	for line := range bytes.Lines(head) {
		if len(bytes.TrimSpace(line)) == 0 {
			return false // An empty line ends the header.
		}
		if name, _, ok := bytes.Cut(line, []byte(":")); ok && bytes.EqualFold(name, []byte("host")) {
			return true
		}
	}
	return false
}
