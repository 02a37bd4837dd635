package logfile

import (
	"bufio"
	"bytes"
	"fmt"
	"log/slog"
	"net"
	"regexp"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
	"unicode/utf8"

	"github.com/supvisors/supvisors/internal/testutil/wait"
)

// syncLog is a log buffer that can be read while it is being written.
type syncLog struct {
	mu  sync.Mutex
	buf bytes.Buffer
}

func (s *syncLog) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.buf.Write(p)
}

func (s *syncLog) count(text string) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return strings.Count(s.buf.String(), text)
}

func newForwarder(t *testing.T, left map[string][][]byte) (*Forwarder, *syncLog) {
	log := &syncLog{}
	f := NewForwarder(slog.New(slog.NewTextHandler(log, nil)), left)
	f.recoveryPeriod = 0
	t.Cleanup(f.Close)
	return f, log
}

var began = time.Date(2026, 12, 18, 10, 32, 7, 123456000, time.UTC)

// waitTimeout bounds each wait for a condition.
const waitTimeout = time.Minute

func TestForwardDatagrams(t *testing.T) {
	server, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	server.SetReadDeadline(time.Now().Add(time.Minute))
	f, _ := newForwarder(t, nil)
	to := "udp:" + server.LocalAddr().String()
	buffer := make([]byte, 1<<16)
	for _, tt := range []struct {
		app, line, word string
	}{
		{"shop:web", "some <b> words", "shop:web"},
		{"größe x", "", "gr__e_x"},
	} {
		if !f.Send(to, tt.app, 42, began, []byte(tt.line)) {
			t.Fatal("refused")
		}
		n, _, err := server.ReadFrom(buffer)
		form := regexp.MustCompile(`(?s)^<14>1 2026-12-18T10:32:07\.123456Z \S+ ` + tt.word + ` 42 - - (.*)$`)
		if m := form.FindSubmatch(buffer[:n]); err != nil || m == nil || string(m[1]) != tt.line {
			t.Errorf("%.200q, %v; want %.20q", buffer[:n], err, tt.line)
		}
	}
}

// expectSplitLine reads the messages of one long line. Each must have a header, and must fit into rsyslog's buffer.
func expectSplitLine(t *testing.T, want string, readMessage func() (string, error)) {
	t.Helper()
	const rsyslogLimit = 8096
	for want != "" {
		message, err := readMessage()
		if err != nil {
			t.Fatalf("%d bytes of the line are missing: %v", len(want), err)
		}
		if len(message) > rsyslogLimit {
			t.Fatalf("a message has %d bytes, want at most %d", len(message), rsyslogLimit)
		}
		header, text, _ := strings.Cut(strings.TrimSuffix(message, "\n"), " p 42 - - ")
		if !strings.HasPrefix(header, "<14>1 ") || text == "" || !utf8.ValidString(text) ||
			!strings.HasPrefix(want, text) {
			t.Fatalf("got %.100q, want a header and whole characters of %.20q", message, want)
		}
		want = want[len(text):]
	}
}

func TestForwardSplitsLongLines(t *testing.T) {
	line := strings.Repeat("€", 9000) + "end"
	t.Run("tcp", func(t *testing.T) {
		server, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
		if err != nil {
			t.Fatal(err)
		}
		defer server.Close()
		server.SetDeadline(time.Now().Add(waitTimeout))
		f, _ := newForwarder(t, nil)
		f.Send("tcp:"+server.Addr().String(), "p", 42, began, []byte(line))
		conn, err := server.Accept()
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		conn.SetReadDeadline(time.Now().Add(waitTimeout))
		in := bufio.NewReader(conn)
		expectSplitLine(t, line, func() (string, error) { return in.ReadString('\n') })
	})
	t.Run("udp", func(t *testing.T) {
		server, err := net.ListenPacket("udp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer server.Close()
		server.SetReadDeadline(time.Now().Add(waitTimeout))
		f, _ := newForwarder(t, nil)
		f.Send("udp:"+server.LocalAddr().String(), "p", 42, began, []byte(line))
		buffer := make([]byte, 1<<16)
		expectSplitLine(t, line, func() (string, error) {
			n, _, err := server.ReadFrom(buffer)
			return string(buffer[:n]), err
		})
	})
}

// listenTCP starts a server that sends each received line to the returned channel.
func listenTCP(t *testing.T, address string) (l net.Listener, lines chan string) {
	t.Helper()
	l, err := net.Listen("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	lines = make(chan string, 10000)
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			go func() {
				defer conn.Close()
				in := bufio.NewScanner(conn)
				for in.Scan() {
					_, text, _ := strings.Cut(in.Text(), " - - ")
					if lines <- text; text == "go" {
						return
					}
				}
			}()
		}
	}()
	t.Cleanup(func() { l.Close() })
	return l, lines
}

func expect(t *testing.T, lines chan string, want string) {
	t.Helper()
	select {
	case got := <-lines:
		if got != want {
			t.Fatalf("%.100q, want %.100q", got, want)
		}
	case <-time.After(time.Minute):
		t.Fatalf("nothing came, want %.100q", want)
	}
}

// Lines stay queued while the server is down, even across a daemon upgrade. None are lost when the server
// closes the connection.
func TestForwardOverTCP(t *testing.T) {
	l, lines := listenTCP(t, "127.0.0.1:0")
	address := l.Addr().String()
	f, log := newForwarder(t, nil)
	send := func(text string) {
		t.Helper()
		if !f.Send("tcp:"+address, "p", 42, began, []byte(text)) {
			t.Fatal("refused")
		}
	}
	long := strings.Repeat("x", 7000)
	for _, text := range []string{"one", long, "go"} {
		send(text)
		expect(t, lines, text)
	}
	s := f.servers["tcp:"+address]
	hungUp := func() bool {
		f.mu.Lock()
		defer f.mu.Unlock()
		return !s.isRunning && isClosed(s.conn)
	}
	wait.Until(t, waitTimeout, "the end of the connection", hungUp)
	send("another")
	expect(t, lines, "another")
	send("go")
	expect(t, lines, "go")
	// Wait for the close, because the open connection would still accept a line.
	wait.Until(t, waitTimeout, "the end of the next connection", hungUp)
	l.Close()

	send("kept")
	wait.Until(t, waitTimeout, "a try", func() bool {
		f.mu.Lock()
		defer f.mu.Unlock()
		return s.err != nil
	})
	left := f.Freeze()
	if len(left["tcp:"+address]) != 1 || f.Send("tcp:"+address, "p", 42, began, nil) {
		t.Errorf("%q is left", left)
	}
	_, lines = listenTCP(t, address)
	f, _ = newForwarder(t, left)
	expect(t, lines, "kept")
	send("go on")
	expect(t, lines, "go on")
	if n := log.count("lost"); n > 0 {
		t.Errorf("%d complaints", n)
	}
}

// A server that stops reading blocks no sender and keeps its connection. The loss is logged once, with a count.
func TestForwardToAServerThatHangs(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	f, log := newForwarder(t, nil)
	f.checkInterval, f.recoveryPeriod = time.Millisecond, time.Hour
	to, line := "tcp:"+l.Addr().String(), bytes.Repeat([]byte("x"), 100_000)
	sent, lost := 0, 0
	for range 1000 {
		if f.Send(to, "p", 42, began, line) {
			sent++
		} else {
			lost++
		}
	}
	if lost == 0 || log.count("are lost") != 1 {
		t.Fatalf("%d were lost, %d complaints", lost, log.count("are lost"))
	}
	f.mu.Lock()
	f.recoveryPeriod = 0
	f.mu.Unlock()
	conn, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	in := bufio.NewReaderSize(conn, 1<<20)
	for range sent {
		expectSplitLine(t, string(line), func() (string, error) { return in.ReadString('\n') })
	}
	wait.Until(t, waitTimeout, "the number", func() bool {
		return log.count(fmt.Sprintf("accepts lines again\" lost=%d", lost)) == 1
	})
}

func TestForwardToNobody(t *testing.T) {
	server, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server.Close()
	f, log := newForwarder(t, nil)
	wait.Until(t, waitTimeout, "a complaint", func() bool {
		f.Send("udp:"+server.LocalAddr().String(), "p", 42, began, []byte("x"))
		return log.count("connection refused") == 1
	})
	// Close waits briefly for unreachable servers to return.
	f.Send("tcp:"+server.LocalAddr().String(), "p", 42, began, []byte("x"))
	f.Close()
	if log.count("tcp:"+server.LocalAddr().String()+" are lost\" lost=1") != 1 {
		t.Error("the last line is lost silently")
	}
}

func TestForwardDropsIdleServers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, _ := newForwarder(t, nil)
		for range 5 {
			server, err := net.ListenPacket("udp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			defer server.Close()
			f.Send("udp:"+server.LocalAddr().String(), "p", 42, began, []byte("line"))
			time.Sleep(maxIdle * 2 / 3)
		}
		if len(f.servers) != 2 {
			t.Errorf("%d servers are connected, want the last 2", len(f.servers))
		}
	})
}
