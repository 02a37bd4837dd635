package events

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"strings"
	"sync"
	"syscall"
	"time"
)

const (
	maxBatch       = 64 // messages in one write
	lossPeriod     = time.Minute
	pingContextMax = 16
	pingTTLUnit    = 100 * time.Millisecond
	acceptRetry    = 100 * time.Millisecond
)

// ZMQ is the server for event_link = ZMQ. It acts as a PUB socket for SUB and XSUB clients of all ZMTP
// versions, without security. A message has two frames: the header, which subscriptions match, and the body.
type ZMQ struct {
	hub      *Hub
	logger   *slog.Logger
	conns    *connSet
	warnings warnLimiter
}

// NewZMQ returns a ZeroMQ server for the messages of hub.
func NewZMQ(hub *Hub, logger *slog.Logger) *ZMQ {
	return &ZMQ{hub: hub, logger: logger, conns: newConnSet(), warnings: warnLimiter{logger: logger}}
}

// Serve accepts clients on ln until ctx is done or ln fails, closes ln, and waits for all clients to
// disconnect. It returns nil if ctx is done. It must be called only once.
func (d *ZMQ) Serve(ctx context.Context, ln net.Listener) error {
	open, cancel := context.WithCancel(ctx)
	defer cancel()
	context.AfterFunc(open, func() { ln.Close() })
	err := d.accept(open, ln)
	cancel()
	d.conns.shutdown()
	if ctx.Err() != nil {
		return nil
	}
	return fmt.Errorf("serve zmq clients: %w", err)
}

func (d *ZMQ) accept(open context.Context, ln net.Listener) error {
	for {
		conn, err := ln.Accept()
		var errno syscall.Errno
		switch {
		case err == nil && d.conns.add(conn, maxClients):
			go d.serveClient(open, conn)
		case err == nil:
			d.warnings.warn("too many zmq clients, so the new connection is closed", "client", conn.RemoteAddr())
			conn.Close()
		case errors.As(err, &errno) && errno.Temporary():
			d.warnings.warn("cannot accept zmq clients for now", "error", err)
			select {
			case <-open.Done():
			case <-time.After(acceptRetry):
			}
		default:
			return err
		}
	}
}

// serveClient performs the handshake and serves the client until it disconnects.
func (d *ZMQ) serveClient(open context.Context, conn net.Conn) {
	defer d.conns.remove(conn)
	defer conn.Close()
	stop := context.AfterFunc(open, func() { conn.Close() })
	defer stop()
	conn.SetDeadline(time.Now().Add(handshakeTimeout))
	logger := d.logger.With("client", conn.RemoteAddr())
	protocol, err := handshake(conn)
	if err != nil {
		var broken net.Error
		if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.As(err, &broken) {
			logger.Debug("zmq handshake failed", "error", err)
		} else {
			d.warnings.warn("zmq client is refused", "client", conn.RemoteAddr(), "reason", err)
		}
		return
	}
	if !stop() {
		return
	}
	conn.SetDeadline(time.Time{})
	newZMQClient(d.hub, logger, conn, protocol).run(open)
}

// zmqClient is one ZeroMQ connection, with a reading and a writing goroutine. The queue is closed when the
// client disconnects or the server stops. The writer closes the connection after it has drained the queue.
type zmqClient struct {
	hub         *Hub
	logger      *slog.Logger
	conn        net.Conn
	read        func(io.Reader) (frame, error)
	sub         *subscriber
	prefixes    prefixes
	idleTimeout time.Duration // time to live from the last PING; 0 means no timeout
}

func newZMQClient(hub *Hub, logger *slog.Logger, conn net.Conn, protocol dialect) *zmqClient {
	c := &zmqClient{hub: hub, logger: logger, conn: conn, read: protocol.read, prefixes: make(prefixes)}
	if protocol.everything {
		c.prefixes.add("")
	}
	c.sub = hub.join(protocol.form, c.prefixes.wants())
	return c
}

func (c *zmqClient) run(open context.Context) {
	stop := context.AfterFunc(open, func() { c.hub.leave(c.sub) })
	defer stop()
	var writer sync.WaitGroup
	writer.Go(c.writeQueue)
	err := c.readLoop()
	c.logger.Debug("zmq client is gone", "reason", err)
	c.conn.Close()
	c.hub.leave(c.sub)
	writer.Wait()
}

// readLoop handles incoming frames until the client disconnects or violates the protocol.
func (c *zmqClient) readLoop() error {
	r := bufio.NewReader(c.conn)
	for {
		if c.idleTimeout > 0 {
			c.conn.SetReadDeadline(time.Now().Add(c.idleTimeout))
		}
		f, err := c.read(r)
		if err != nil {
			return err
		}
		if err := c.handleFrame(f); err != nil {
			return err
		}
	}
}

// handleFrame handles one incoming frame. Subscriptions arrive as messages or, since ZMTP 3.1, as commands.
// Unknown messages and commands are ignored.
func (c *zmqClient) handleFrame(f frame) error {
	switch {
	case f.command == "SUBSCRIBE":
		c.prefixes.add(string(f.data))
	case f.command == "CANCEL":
		c.prefixes.remove(string(f.data))
	case f.command == "PING":
		return c.pong(f.data)
	case f.command == "ERROR":
		return errors.New("the client reports an error")
	case f.command != "", len(f.data) == 0:
		return nil
	case f.data[0] == 1:
		c.prefixes.add(string(f.data[1:]))
	case f.data[0] == 0:
		c.prefixes.remove(string(f.data[1:]))
	}
	c.hub.subscribe(c.sub, c.prefixes.wants())
	return nil
}

// pong responds to a PING, whose data holds the new idle timeout and a context to echo.
func (c *zmqClient) pong(data []byte) error {
	if len(data) < 2 || len(data) > 2+pingContextMax {
		return errFrame
	}
	c.idleTimeout = time.Duration(binary.BigEndian.Uint16(data)) * pingTTLUnit
	if c.idleTimeout == 0 {
		c.conn.SetReadDeadline(time.Time{})
	}
	return c.write(net.Buffers{appendCommand(nil, "PONG", data[2:])})
}

// write sends complete frames. The connection serializes writes, so frames from readLoop and writeQueue do not
// interleave.
func (c *zmqClient) write(frames net.Buffers) error {
	c.conn.SetWriteDeadline(time.Now().Add(writeTimeout))
	_, err := frames.WriteTo(c.conn)
	return err
}

// writeQueue sends queued messages until the queue is closed, then closes the connection. It logs dropped
// messages once the client has caught up, or every minute until then.
func (c *zmqClient) writeQueue() {
	defer c.conn.Close()
	reported := time.Now()
	for batch := c.sub.queue.take(maxBatch); len(batch) > 0; batch = c.sub.queue.take(maxBatch) {
		err := c.write(batch)
		if err == nil && !c.sub.queue.isEmpty() && time.Since(reported) < lossPeriod {
			continue
		}
		if lost := c.sub.lost.Swap(0); lost > 0 {
			reported = time.Now()
			c.logger.Warn("zmq client was too slow, messages are dropped", "dropped", lost)
		}
		if err != nil {
			c.logger.Debug("zmq client cannot be written to", "error", err)
			c.hub.leave(c.sub)
			return
		}
	}
}

// prefixes is the set of a client's subscriptions. They are not reference-counted, because libzmq sends every
// duplicate subscription but cancels only once. Prefixes that match no header are not stored, which bounds the
// size of the set.
type prefixes map[string]struct{}

func (p prefixes) add(prefix string) {
	if matching(prefix) != 0 {
		p[prefix] = struct{}{}
	}
}

func (p prefixes) remove(prefix string) { delete(p, prefix) }

func (p prefixes) wants() headerSet {
	var wants headerSet
	for prefix := range p {
		wants |= matching(prefix)
	}
	return wants
}

// matching returns the headers that begin with prefix.
func matching(prefix string) headerSet {
	var found headerSet
	for h, name := range headerNames {
		if strings.HasPrefix(name, prefix) {
			found |= 1 << h
		}
	}
	return found
}
