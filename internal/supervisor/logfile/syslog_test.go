package logfile

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// listenSyslog starts a fake syslog daemon on a socket at path.
func listenSyslog(t *testing.T, path string) *net.UnixConn {
	t.Helper()
	conn, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: path, Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	conn.SetReadDeadline(time.Now().Add(time.Minute))
	return conn
}

func newSyslog(t *testing.T, path string) *Syslog {
	t.Helper()
	s := NewSyslog()
	s.path, s.timeout = path, 50*time.Millisecond
	t.Cleanup(func() { s.Close() })
	return s
}

func receive(t *testing.T, conn *net.UnixConn) string {
	t.Helper()
	buffer := make([]byte, 1<<17)
	n, err := conn.Read(buffer)
	if err != nil {
		t.Fatal(err)
	}
	return string(buffer[:n])
}

func TestSyslogMessages(t *testing.T) {
	path := filepath.Join(t.TempDir(), "log")
	conn := listenSyslog(t, path)
	s := newSyslog(t, path)
	long := strings.Repeat("x", 60_000)
	write(t, s, "one\ntwo\n", "three", "\n", "a\n\nb\n", long)
	form := regexp.MustCompile(`^<14>[A-Z][a-z]{2} [ 1-3][0-9] [0-9]{2}:[0-9]{2}:[0-9]{2} supervisord: (.*)$`)
	for _, want := range []string{"one", "two", "three", "", "a", "", "b", long} {
		message := receive(t, conn)
		if m := form.FindStringSubmatch(message); m == nil || m[1] != want {
			t.Errorf("%.200q, want the line %.200q", message, want)
		}
	}
}

// While the syslog daemon is down, writes fail and lines are lost. Writes succeed again when it returns.
func TestSyslogRestart(t *testing.T) {
	path := filepath.Join(t.TempDir(), "log")
	s := newSyslog(t, path)
	if n, err := s.Write([]byte("lost\n")); n != 0 || !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("no syslog: %d, %v", n, err)
	}
	for _, text := range []string{"first", "second"} {
		conn := listenSyslog(t, path)
		write(t, s, text)
		if message := receive(t, conn); !strings.HasSuffix(message, "supervisord: "+text) {
			t.Errorf("%q, want %s", message, text)
		}
		conn.Close()
		if _, err := s.Write([]byte("lost")); err == nil {
			t.Error("a message to nobody is no error")
		}
		if err := unix.Unlink(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			t.Fatal(err)
		}
	}
}

// A briefly blocked syslog daemon loses no lines. A hung daemon does not block writers forever, and is used
// again when it recovers.
func TestSyslogThatIsSlow(t *testing.T) {
	path := filepath.Join(t.TempDir(), "log")
	conn := listenSyslog(t, path)
	s := newSyslog(t, path)
	s.timeout = time.Minute
	const lines = 3000 // far more than fits into the socket buffer
	sent := make(chan error)
	go func() {
		for i := range lines {
			if _, err := fmt.Fprintln(s, i); err != nil {
				sent <- err
				return
			}
		}
		sent <- nil
	}()
	for i := range lines {
		if message := receive(t, conn); !strings.HasSuffix(message, fmt.Sprint("supervisord: ", i)) {
			t.Fatalf("%q, want line %d", message, i)
		}
	}
	if err := <-sent; err != nil {
		t.Error(err)
	}

	s.timeout = 50 * time.Millisecond
	held := 0
	for ; held < lines; held++ {
		if _, err := s.Write([]byte("line")); err != nil {
			if !errors.Is(err, os.ErrDeadlineExceeded) {
				t.Error(err)
			}
			break
		}
	}
	if held == 0 || held == lines {
		t.Fatalf("%d lines were taken that nobody reads", held)
	}
	for range held {
		receive(t, conn)
	}
	write(t, s, "again")
	if message := receive(t, conn); !strings.HasSuffix(message, "supervisord: again") {
		t.Errorf("%q", message)
	}
}

// A syslog may have a socket for streams.
func TestSyslogStream(t *testing.T) {
	path := filepath.Join(t.TempDir(), "log")
	listener, err := net.Listen("unix", path)
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	s := newSyslog(t, path)
	write(t, s, "one\ntwo")
	conn, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	s.Close()
	got, err := io.ReadAll(conn)
	if lines := strings.Split(string(got), "\x00"); err != nil || len(lines) != 3 ||
		!strings.HasSuffix(lines[0], ": one") || !strings.HasSuffix(lines[1], ": two") {
		t.Errorf("%q, %v", got, err)
	}
}

func TestSyslogClosed(t *testing.T) {
	s := newSyslog(t, "/none")
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Write([]byte("x")); !errors.Is(err, net.ErrClosed) {
		t.Errorf("write: %v", err)
	}
	if err := s.Close(); !errors.Is(err, net.ErrClosed) {
		t.Errorf("close again: %v", err)
	}
}
