package logfile

import (
	"context"
	"errors"
	"net"
	"os"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/lib/wakeup"
)

const (
	// maxQueuedBytes limits the size of the queue of each syslog server.
	maxQueuedBytes = 4 << 20
	// maxBatch is how much is written to a TCP connection at once, in bytes, unless a single message is longer.
	maxBatch = 64 << 10
	// dialTimeout limits the time for connecting to a syslog server.
	dialTimeout = 10 * time.Second
	// maxSilence is how long the server's host may send no TCP acknowledgement while data is pending. A live
	// host responds at least every two minutes, even if the server process hangs.
	maxSilence = 3 * time.Minute
	// maxRetryDelay is the longest delay between two connection attempts.
	maxRetryDelay = 30 * time.Second
)

// server holds the connection and the message queue for one syslog server.
type server struct {
	f                      *Forwarder
	name, network, address string
	// conn is owned by the run goroutine. It is nil while disconnected.
	conn net.Conn

	// Forwarder.mu guards all of the following fields.

	// waiting holds the queued messages. The run goroutine removes them after sending.
	waiting   [][]byte
	size      int
	isRunning bool
	// idleSince is when the run goroutine has last ended.
	idleSince time.Time
	// lost counts the messages dropped since the last recovery.
	lost int
	// isLosing is set from the warning about a loss until the recovery is logged.
	isLosing bool
	// lastLossAt is when a message was last dropped.
	lastLossAt time.Time
	// sentSinceLoss counts the messages sent after lastLossAt.
	sentSinceLoss int
	// err is the result of the most recent failed connection attempt or write.
	err error
}

func newServer(f *Forwarder, name string) *server {
	s := &server{f: f, name: name}
	s.network, s.address, _ = strings.Cut(name, ":")
	return s
}

// enqueue adds a message to the queue and reports whether it fit. The caller must hold Forwarder.mu.
func (s *server) enqueue(message []byte) bool {
	if s.size+len(message) > maxQueuedBytes {
		s.recordLoss(s.err)
		return false
	}
	s.waiting = append(s.waiting, message)
	s.size += len(message)
	if !s.isRunning {
		s.isRunning = true
		s.f.work.Go(s.run)
	}
	return true
}

// recordLoss counts a dropped message and warns about the first of a series. The caller must hold Forwarder.mu.
func (s *server) recordLoss(cause error) {
	s.lost++
	s.lastLossAt = time.Now()
	s.sentSinceLoss = 0
	if s.isLosing {
		return
	}
	s.isLosing = true
	if cause == nil {
		cause = errors.New("lines arrive faster than the server accepts them")
	}
	s.f.log.Warn("lines for the syslog server "+s.name+" are lost", "error", cause)
}

// logLostCount logs the number of dropped messages when the Forwarder shuts down.
func (s *server) logLostCount() {
	if s.lost > 0 {
		s.f.log.Warn("lines for the syslog server "+s.name+" are lost", "lost", s.lost)
	}
}

// run sends messages until the queue is empty or the Forwarder stops.
func (s *server) run() {
	pause := time.Second
	for {
		batch, more := s.nextBatch()
		if !more {
			return
		}
		if err := s.connect(); err != nil {
			s.recordError(err)
			wakeup.Sleep(s.f.ctx, pause)
			pause = min(2*pause, maxRetryDelay)
			continue
		}
		n, err := s.send(batch)
		s.recordSent(n, err)
		if err != nil {
			s.disconnect()
		} else {
			pause = time.Second
		}
	}
}

// nextBatch returns the data for the next write. If there is none, it marks the goroutine as stopped.
func (s *server) nextBatch() (batch []byte, more bool) {
	s.f.mu.Lock()
	defer s.f.mu.Unlock()
	if len(s.waiting) == 0 || s.f.ctx.Err() != nil {
		s.isRunning, s.idleSince = false, time.Now()
		return nil, false
	}
	if s.network == "udp" {
		return s.waiting[0], true
	}
	for _, m := range s.waiting {
		if len(batch) > 0 && len(batch)+len(m) > maxBatch {
			break
		}
		batch = append(batch, m...)
	}
	return batch, true
}

func (s *server) recordError(err error) {
	s.f.mu.Lock()
	defer s.f.mu.Unlock()
	s.err = err
}

// recordSent removes the completely sent messages from the queue. After an error, a UDP message is dropped,
// whereas a TCP message is retried.
func (s *server) recordSent(n int, err error) {
	s.f.mu.Lock()
	defer s.f.mu.Unlock()
	s.err = err
	if err != nil && s.network == "udp" {
		n = len(s.waiting[0])
		s.recordLoss(err)
	}
	for len(s.waiting) > 0 && n >= len(s.waiting[0]) {
		n -= len(s.waiting[0])
		s.size -= len(s.waiting[0])
		s.waiting[0] = nil
		s.waiting = s.waiting[1:]
		s.sentSinceLoss++
	}
	// Recovery takes two sent messages, because a refused datagram only causes an error on the following write.
	if err == nil && s.isLosing && s.sentSinceLoss > 1 && time.Since(s.lastLossAt) >= s.f.recoveryPeriod {
		s.f.log.Warn("the syslog server "+s.name+" accepts lines again", "lost", s.lost)
		s.isLosing = false
		s.lost = 0
	}
}

// connect dials the server unless the existing connection is still open.
func (s *server) connect() error {
	if s.conn != nil && s.network == "tcp" && isClosed(s.conn) {
		s.disconnect()
	}
	if s.conn != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(s.f.ctx, dialTimeout)
	defer cancel()
	conn, err := new(net.Dialer).DialContext(ctx, s.network, s.address)
	if err == nil {
		s.conn = conn
	}
	return err
}

// send writes a batch and returns the number of bytes written. If the server hangs, send keeps waiting as long
// as the host acknowledges TCP packets.
func (s *server) send(batch []byte) (sent int, err error) {
	conn := s.conn
	defer context.AfterFunc(s.f.ctx, func() { conn.SetWriteDeadline(time.Unix(1, 0)) })()
	for hangs := true; hangs; hangs = errors.Is(err, os.ErrDeadlineExceeded) && !isSilent(conn) {
		if err := conn.SetWriteDeadline(time.Now().Add(s.f.checkInterval)); err != nil {
			return sent, err
		}
		// The deadline set above may have overwritten the deadline that cancellation had set.
		if err := s.f.ctx.Err(); err != nil {
			return sent, err
		}
		var n int
		n, err = conn.Write(batch[sent:])
		sent += n
	}
	// ECONNREFUSED refers to the previous datagram, so count that as lost and send this one again.
	if s.network == "udp" && errors.Is(err, unix.ECONNREFUSED) {
		s.f.mu.Lock()
		s.recordLoss(err)
		s.f.mu.Unlock()
		return conn.Write(batch)
	}
	return sent, err
}

func (s *server) disconnect() {
	if s.conn != nil {
		s.conn.Close()
		s.conn = nil
	}
}

// isClosed reports whether the peer has closed the connection. A write would then lose data without an error.
func isClosed(conn net.Conn) (closed bool) {
	err := control(conn, func(fd int) {
		n, _, err := unix.Recvfrom(fd, make([]byte, 1), unix.MSG_PEEK|unix.MSG_DONTWAIT)
		closed = n == 0 && err == nil || err != nil && err != unix.EAGAIN
	})
	return closed || err != nil
}

// isSilent reports whether the peer's host has sent no acknowledgement for maxSilence.
func isSilent(conn net.Conn) (silent bool) {
	err := control(conn, func(fd int) {
		info, err := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO)
		silent = err != nil || time.Duration(info.Last_ack_recv)*time.Millisecond > maxSilence
	})
	return silent || err != nil
}

func control(conn net.Conn, f func(fd int)) error {
	raw, err := conn.(syscall.Conn).SyscallConn()
	if err != nil {
		return err
	}
	return raw.Control(func(fd uintptr) { f(int(fd)) })
}
