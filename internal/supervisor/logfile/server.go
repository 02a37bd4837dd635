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
)

const (
	// maxWaiting is how much may wait for a syslog server, in bytes.
	maxWaiting = 4 << 20
	// maxBatch is how much is written to a TCP connection at once, in bytes, unless a single message is longer.
	maxBatch = 64 << 10
	// serverPatience is how long a server may take for a connection.
	serverPatience = 10 * time.Second
	// maxSilence is how long the host of a server may be silent while something is to be sent. One that is there answers every two minutes at least,
	// though the server itself may hang.
	maxSilence = 3 * time.Minute
	// maxPause is the longest time between two tries to reach a server.
	maxPause = 30 * time.Second
)

// server is one of those to which a Forwarder sends lines.
type server struct {
	f                      *Forwarder
	name, network, address string
	conn                   net.Conn // of run; nil when there is none

	// All that follows is guarded by the lock of the Forwarder.

	waiting [][]byte // messages; run removes them once they are sent
	size    int
	working bool
	lost    int       // since that was told
	losing  bool      // which was told
	trouble time.Time // the last one
	clean   int       // messages sent since
	err     error     // the last one
}

func newServer(f *Forwarder, name string) *server {
	s := &server{f: f, name: name}
	s.network, s.address, _ = strings.Cut(name, ":")
	return s
}

// put adds a message to the queue. The caller holds the lock.
func (s *server) put(message []byte) bool {
	if s.size+len(message) > maxWaiting {
		s.lose(s.err)
		return false
	}
	s.waiting = append(s.waiting, message)
	s.size += len(message)
	if !s.working {
		s.working = true
		s.f.work.Go(s.run)
	}
	return true
}

// lose counts a message that is lost. The caller holds the lock.
func (s *server) lose(why error) {
	s.lost++
	s.trouble = time.Now()
	s.clean = 0
	if s.losing {
		return
	}
	s.losing = true
	if why == nil {
		why = errors.New("more comes than it takes")
	}
	s.f.log.Warn("lines for the syslog server "+s.name+" are lost", "error", why)
}

// tellLost tells at the end how many messages were lost.
func (s *server) tellLost() {
	if s.lost > 0 {
		s.f.log.Warn("lines for the syslog server "+s.name+" are lost", "lost", s.lost)
	}
}

// run sends what there is. It ends when that is nothing, or the Forwarder.
func (s *server) run() {
	pause := time.Second
	for {
		batch, more := s.next()
		if !more {
			return
		}
		if err := s.connect(); err != nil {
			s.failed(err)
			select {
			case <-time.After(pause):
			case <-s.f.ctx.Done():
			}
			pause = min(2*pause, maxPause)
			continue
		}
		n, err := s.send(batch)
		s.sent(n, err)
		if err != nil {
			s.disconnect()
		} else {
			pause = time.Second
		}
	}
}

// next returns what is to be written at once.
func (s *server) next() (batch []byte, more bool) {
	s.f.mu.Lock()
	defer s.f.mu.Unlock()
	if len(s.waiting) == 0 || s.f.ctx.Err() != nil {
		s.working = false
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

func (s *server) failed(err error) {
	s.f.mu.Lock()
	defer s.f.mu.Unlock()
	s.err = err
}

// sent removes the messages that went out whole. A datagram that could not be sent is lost; over TCP it is tried again.
func (s *server) sent(n int, err error) {
	s.f.mu.Lock()
	defer s.f.mu.Unlock()
	s.err = err
	if err != nil && s.network == "udp" {
		n = len(s.waiting[0])
		s.lose(err)
	}
	for len(s.waiting) > 0 && n >= len(s.waiting[0]) {
		n -= len(s.waiting[0])
		s.size -= len(s.waiting[0])
		s.waiting[0] = nil
		s.waiting = s.waiting[1:]
		s.clean++
	}
	// The refusal of a datagram is told with the next one.
	if err == nil && s.losing && s.clean > 1 && time.Since(s.trouble) >= s.f.calm {
		s.f.log.Warn("the syslog server "+s.name+" takes lines again", "lost", s.lost)
		s.losing = false
		s.lost = 0
	}
}

// connect makes a connection unless there is one that the server has not closed.
func (s *server) connect() error {
	if s.conn != nil && s.network == "tcp" && isClosed(s.conn) {
		s.disconnect()
	}
	if s.conn != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(s.f.ctx, serverPatience)
	defer cancel()
	conn, err := new(net.Dialer).DialContext(ctx, s.network, s.address)
	if err == nil {
		s.conn = conn
	}
	return err
}

// send writes a batch and returns how much of it went out. It waits for a server that hangs as long as its host answers.
func (s *server) send(batch []byte) (sent int, err error) {
	conn := s.conn
	defer context.AfterFunc(s.f.ctx, func() { conn.SetWriteDeadline(time.Unix(1, 0)) })()
	for hangs := true; hangs; hangs = errors.Is(err, os.ErrDeadlineExceeded) && !isSilent(conn) {
		if err := conn.SetWriteDeadline(time.Now().Add(s.f.look)); err != nil {
			return sent, err
		}
		if err := s.f.ctx.Err(); err != nil { // its deadline may be gone
			return sent, err
		}
		var n int
		n, err = conn.Write(batch[sent:])
		sent += n
	}
	if s.network == "udp" && errors.Is(err, unix.ECONNREFUSED) { // that is about the datagram before
		s.f.mu.Lock()
		s.lose(err)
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

// isClosed reports whether the other side has closed a connection: what is written to it then is lost without an error.
func isClosed(conn net.Conn) (closed bool) {
	err := control(conn, func(fd int) {
		n, _, err := unix.Recvfrom(fd, make([]byte, 1), unix.MSG_PEEK|unix.MSG_DONTWAIT)
		closed = n == 0 && err == nil || err != nil && err != unix.EAGAIN
	})
	return closed || err != nil
}

// isSilent reports whether the other host has not answered for long.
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
