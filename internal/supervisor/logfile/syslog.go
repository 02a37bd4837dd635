package logfile

import (
	"bytes"
	"errors"
	"fmt"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

// infoUser is the priority of Python's syslog.syslog: facility user, severity info.
const infoUser = 1<<3 | 6

// syslogTimeout is how long a write waits for a blocked syslog daemon, for example during its restart.
const syslogTimeout = 5 * time.Second

// Syslog sends lines to the local syslog daemon at /dev/log, and reconnects when that daemon restarts. It is
// safe for concurrent use.
//
// Like syslog(3), it blocks while the socket is full, but only for syslogTimeout. It then drops the line, and
// drops further lines almost immediately until a write succeeds again.
type Syslog struct {
	path    string
	timeout time.Duration
	// stuck is set after a write has timed out, until a write succeeds.
	stuck atomic.Bool

	mu sync.Mutex
	// conn is nil until the first write and after a failure.
	conn   *net.UnixConn
	closed bool
}

// NewSyslog returns a Syslog whose messages have the tag "supervisord", like those of Supervisor.
func NewSyslog() *Syslog { return &Syslog{path: "/dev/log", timeout: syslogTimeout} }

// Write sends each line of p. It returns the error of the first line that was lost; all lines are tried.
func (s *Syslog) Write(p []byte) (int, error) {
	var failed error
	header := fmt.Appendf(nil, "<%d>%s supervisord: ", infoUser, time.Now().Format(time.Stamp))
	for line := range bytes.SplitSeq(bytes.TrimRight(p, "\n"), []byte("\n")) {
		if err := s.send(append(header, line...)); err != nil && failed == nil {
			failed = fmt.Errorf("write syslog: %w", err)
		}
	}
	if failed != nil {
		return 0, failed
	}
	return len(p), nil
}

func (s *Syslog) send(message []byte) (err error) {
	// Try twice, because the syslog daemon may have restarted since the last line.
	for range 2 {
		var conn *net.UnixConn
		conn, err = s.connect()
		if err != nil {
			return err
		}
		wait := s.timeout
		if s.stuck.Load() {
			wait = time.Millisecond
		}
		// If setting the deadline fails, the write fails too.
		_ = conn.SetWriteDeadline(time.Now().Add(wait))
		data := message
		if conn.RemoteAddr().Network() == "unix" {
			// On a stream socket, a NUL byte terminates each message.
			data = append(message, 0)
		}
		if _, err = conn.Write(data); err == nil {
			s.stuck.Store(false)
			return nil
		}
		s.disconnect(conn)
		if errors.Is(err, os.ErrDeadlineExceeded) {
			s.stuck.Store(true)
			return err
		}
	}
	return err
}

// connect returns the connection to the syslog daemon. It tries a datagram socket first, then a stream socket.
func (s *Syslog) connect() (*net.UnixConn, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return nil, net.ErrClosed
	}
	var err error
	for _, network := range []string{"unixgram", "unix"} {
		if s.conn != nil {
			break
		}
		s.conn, err = net.DialUnix(network, nil, &net.UnixAddr{Name: s.path, Net: network})
		if !errors.Is(err, unix.EPROTOTYPE) {
			break
		}
	}
	return s.conn, err
}

// disconnect closes a connection that has failed.
func (s *Syslog) disconnect(conn *net.UnixConn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	conn.Close()
	if s.conn == conn {
		s.conn = nil
	}
}

// Close closes the connection and interrupts blocked writes. Later writes fail.
func (s *Syslog) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return fmt.Errorf("close syslog: %w", net.ErrClosed)
	}
	s.closed = true
	if s.conn != nil {
		s.conn.Close()
	}
	return nil
}
