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

// syslogPatience is how long a line waits for a syslog that takes no more, as one that is being restarted.
const syslogPatience = 5 * time.Second

// Syslog sends lines to the local syslog, /dev/log. Like syslog(3), it waits while the syslog takes no more, but not for ever: a line that has waited for
// syslogPatience is lost, and so are those after it until one is taken again. It notices by itself when the syslog is restarted. It is safe for concurrent
// use.
type Syslog struct {
	tag, prefix, path string
	patience          time.Duration
	stuck             atomic.Bool // the last line was not taken

	mu     sync.Mutex
	conn   *net.UnixConn // nil until there is something to send
	closed bool
}

// NewSyslog returns a Syslog whose messages carry the tag (Supervisor's is supervisord) and, before each line, the prefix
// (for a child, Supervisor's is the name of the process and a space).
func NewSyslog(tag, prefix string) (*Syslog, error) {
	return &Syslog{tag: tag, prefix: prefix, path: "/dev/log", patience: syslogPatience}, nil
}

// Write sends each line of p. It returns the error of the first line that was lost; all lines are tried.
func (s *Syslog) Write(p []byte) (int, error) {
	var failed error
	header := fmt.Appendf(nil, "<%d>%s %s: %s", infoUser, time.Now().Format(time.Stamp), s.tag, s.prefix)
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
	for range 2 { // the syslog may have been restarted since the last line
		var conn *net.UnixConn
		conn, err = s.connect()
		if err != nil {
			return err
		}
		wait := s.patience
		if s.stuck.Load() {
			wait = time.Millisecond
		}
		_ = conn.SetWriteDeadline(time.Now().Add(wait)) // an error comes again from the write
		data := message
		if conn.RemoteAddr().Network() == "unix" {
			data = append(message, 0) // ends a message in a stream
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

// connect returns the connection to the syslog, which has a socket for datagrams or, rarely, for streams.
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

// disconnect lets go of a connection that has failed.
func (s *Syslog) disconnect(conn *net.UnixConn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	conn.Close()
	if s.conn == conn {
		s.conn = nil
	}
}

// Close ends it, and all writes that wait; writing afterwards is an error.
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
