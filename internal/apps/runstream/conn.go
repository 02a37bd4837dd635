package runstream

import (
	"context"
	"crypto/cipher"
	"encoding/binary"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/coder/websocket"
)

const (
	// heartbeatInterval is below the idle timeouts of common proxies.
	heartbeatInterval = 10 * time.Second
	// silenceTimeout is how long Receive waits for a frame or a heartbeat.
	silenceTimeout = time.Minute
)

// Ciphers encrypt and authenticate the frames of one stream. Their keys must differ and must never be used again,
// because the nonce is the number of the frame. The zero value leaves frames unprotected.
type Ciphers struct {
	Send, Receive cipher.AEAD
}

// A Conn is one end of a stream. Only one goroutine may call Receive. The other methods are safe for concurrent use.
type Conn struct {
	socket   *websocket.Conn
	ciphers  Ciphers
	stop     context.CancelFunc
	received uint64

	// sendMu guards sent, and keeps frames in the order of their numbers.
	sendMu sync.Mutex
	sent   uint64
}

// NewConn takes over a WebSocket, and sends heartbeats on it until Close is called. WebSocket pings would not do,
// because a client whose stdout is blocked does not read them.
func NewConn(socket *websocket.Conn, ciphers Ciphers) *Conn {
	socket.SetReadLimit(maxMessageBytes)
	ctx, stop := context.WithCancel(context.Background())
	c := &Conn{socket: socket, ciphers: ciphers, stop: stop}
	go c.sendHeartbeats(ctx)
	return c
}

func (c *Conn) sendHeartbeats(ctx context.Context) {
	for {
		select {
		case <-time.After(heartbeatInterval):
			c.Send(Frame{Kind: heartbeat})
		case <-ctx.Done():
			return
		}
	}
}

// Send writes a frame. It blocks until the connection takes the frame or is closed. Send drops the frame if the
// connection has failed, which Receive reports after it has returned the frames that arrived before.
func (c *Conn) Send(f Frame) {
	message := append([]byte{byte(f.Kind)}, f.Data...)
	c.sendMu.Lock()
	defer c.sendMu.Unlock()
	if aead := c.ciphers.Send; aead != nil {
		message = aead.Seal(message[:0], makeNonce(aead, c.sent), message, nil)
	}
	c.sent++
	_ = c.socket.Write(context.Background(), websocket.MessageBinary, message)
}

// Receive returns the next frame. After an error, which includes the end of ctx, the connection is closed.
func (c *Conn) Receive(ctx context.Context) (Frame, error) {
	for {
		message, err := c.readMessage(ctx)
		if err != nil {
			c.Close()
			return Frame{}, err
		}
		if len(message) > 0 && Kind(message[0]) != heartbeat {
			return Frame{Kind: Kind(message[0]), Data: message[1:]}, nil
		}
	}
}

var errSilent = errors.New("nothing has arrived for a minute")

func (c *Conn) readMessage(ctx context.Context) ([]byte, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, silenceTimeout, errSilent)
	defer cancel()
	_, message, err := c.socket.Read(ctx)
	if err != nil && ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	aead := c.ciphers.Receive
	if err != nil || aead == nil {
		return message, err
	}
	message, err = aead.Open(message[:0], makeNonce(aead, c.received), message, nil)
	if err != nil {
		return nil, fmt.Errorf("decrypt frame %d: %w", c.received, err)
	}
	c.received++
	return message, nil
}

func makeNonce(aead cipher.AEAD, number uint64) []byte {
	nonce := make([]byte, aead.NonceSize())
	binary.BigEndian.PutUint64(nonce, number)
	return nonce
}

// Close closes the connection at once, which interrupts Send and Receive.
func (c *Conn) Close() {
	c.stop()
	_ = c.socket.CloseNow() // An error means that the socket is closed already.
}
