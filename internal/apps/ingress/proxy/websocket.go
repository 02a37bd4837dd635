package proxy

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"time"
)

const (
	// restartFrame is a Close frame with the status 1012, Service Restart, which invites the client to reconnect.
	restartFrame = "\x88\x02\x03\xf4"
	// closeFrameTimeout is how long a client may take to accept restartFrame.
	closeFrameTimeout = time.Second
)

// A webSocket is a tunnel that sends the client a Close frame when its replica stops.
type webSocket struct {
	tunnel
	attempt *attempt
	// sent is closed when nothing more will be sent to the client.
	sent chan struct{}
}

func (s webSocket) isStopping() bool { return errors.Is(context.Cause(s.attempt.ctx), errStopping) }

func (s webSocket) WriteTo(client io.Writer) (int64, error) {
	defer close(s.sent)
	var frames frameTracker
	n, err := s.tunnel.WriteTo(io.MultiWriter(client, &frames))
	if conn, ok := client.(net.Conn); ok && s.isStopping() && frames.mayClose() {
		// The connection ends next, so errors change nothing.
		_ = conn.SetWriteDeadline(time.Now().Add(closeFrameTimeout))
		_, _ = io.WriteString(conn, restartFrame)
	}
	return n, err
}

// ReadFrom waits for the Close frame, because ReverseProxy closes the connection as soon as one direction fails.
func (s webSocket) ReadFrom(client io.Reader) (int64, error) {
	n, err := s.tunnel.ReadFrom(client)
	if s.isStopping() {
		select {
		case <-s.sent:
		case <-time.After(closeFrameTimeout):
		}
	}
	return n, err
}

// A frameTracker finds the boundaries of a server's frames, which have no masks. See RFC 6455, section 5.2.
type frameTracker struct {
	header     [10]byte
	headerSize int
	// remaining counts the missing bytes of the current payload.
	remaining uint64
	hasClosed bool
}

// mayClose reports whether a Close frame may follow the bytes that were written.
func (t *frameTracker) mayClose() bool { return t.headerSize == 0 && t.remaining == 0 && !t.hasClosed }

func (t *frameTracker) Write(p []byte) (int, error) {
	for rest := p; len(rest) > 0; {
		if t.remaining == 0 {
			t.addToHeader(rest[0])
			rest = rest[1:]
			continue
		}
		n := min(t.remaining, uint64(len(rest)))
		t.remaining -= n
		rest = rest[n:]
	}
	return len(p), nil
}

func (t *frameTracker) addToHeader(b byte) {
	const closeOpcode, has16BitLength = 8, 126
	t.header[t.headerSize] = b
	t.headerSize++
	switch length := t.header[1] & 0x7f; {
	case t.headerSize == 2 && length < has16BitLength:
		t.remaining = uint64(length)
	case t.headerSize == 4 && length == has16BitLength:
		t.remaining = uint64(binary.BigEndian.Uint16(t.header[2:]))
	case t.headerSize == len(t.header):
		t.remaining = binary.BigEndian.Uint64(t.header[2:])
	default:
		return
	}
	t.headerSize = 0
	t.hasClosed = t.hasClosed || t.header[0]&0x0f == closeOpcode
}
