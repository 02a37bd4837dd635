package listener

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"runtime"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/testutil/wait"
)

// start opens a split port and serves "hello" over HTTP on it.
func start(t *testing.T, firstByteTimeout time.Duration) (*Split, string) {
	t.Helper()
	ln, err := Address{Host: "127.0.0.1"}.Listen(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	s := NewSplit(ln, nil, firstByteTimeout, discard())
	srv := NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { io.WriteString(w, "hello") }),
		discard())
	go srv.Serve(s.HTTP)
	t.Cleanup(func() {
		srv.Close()
		s.Close()
	})
	return s, s.Addr().String()
}

func dial(t *testing.T, addr string) net.Conn {
	t.Helper()
	c, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

func get(t *testing.T, addr string) string {
	t.Helper()
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: 10 * time.Second}
	resp, err := client.Get("http://" + addr)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	b, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

func TestSplitByFirstByte(t *testing.T) {
	s, addr := start(t, FirstByteTimeout)
	for _, c := range []struct {
		first byte
		ln    net.Listener
	}{{StreamByte, s.Streams}, {PacketByte, s.Packets}} {
		out := dial(t, addr)
		if _, err := out.Write(append([]byte{c.first}, "payload"...)); err != nil {
			t.Fatal(err)
		}
		in, err := c.ln.Accept()
		if err != nil {
			t.Fatal(err)
		}
		got := make([]byte, 7)
		if _, err := io.ReadFull(in, got); err != nil || string(got) != "payload" {
			t.Errorf("byte %#x: %q %v", c.first, got, err)
		}
		in.Close()
	}
	if got := get(t, addr); got != "hello" {
		t.Errorf("HTTP: %q", got)
	}
	// An unknown protocol goes to the HTTP server, which rejects it.
	junk := dial(t, addr)
	fmt.Fprintf(junk, "\x00\x01\x02\r\n\r\n")
	if b, _ := io.ReadAll(junk); !bytes.HasPrefix(b, []byte("HTTP/1.1 400")) {
		t.Errorf("junk: %q", b)
	}
}

func TestThousandSilentConnections(t *testing.T) {
	_, addr := start(t, time.Minute)
	before := runtime.NumGoroutine()
	conns := make([]net.Conn, 1000)
	for i := range conns {
		conns[i] = dial(t, addr)
	}
	began := time.Now()
	if got := get(t, addr); got != "hello" {
		t.Errorf("HTTP: %q", got)
	}
	if d := time.Since(began); d > 2*time.Second {
		t.Errorf("an answer took %v", d)
	}
	for _, c := range conns {
		c.Close()
	}
	wait.Until(t, waitTimeout, "the goroutines end", func() bool { return runtime.NumGoroutine() < before+10 })
}

// waitTimeout bounds each wait for a condition.
const waitTimeout = 10 * time.Second

func TestSilentConnectionIsClosed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ln := newPipeListener()
		s := NewSplit(ln, nil, FirstByteTimeout, discard())
		defer s.Close()
		began := time.Now()
		near, far := net.Pipe()
		ln.results <- far
		if _, err := near.Read(make([]byte, 1)); err != io.EOF || time.Since(began) != FirstByteTimeout {
			t.Errorf("after %v: %v", time.Since(began), err)
		}
		// The deadline applies only to the first byte. The owner of the connection sets any later deadline.
		near, far = net.Pipe()
		ln.results <- far
		near.Write([]byte{StreamByte})
		in, err := s.Streams.Accept()
		if err != nil {
			t.Fatal(err)
		}
		time.AfterFunc(10*FirstByteTimeout, func() { near.Write([]byte("x")) })
		if n, err := in.Read(make([]byte, 1)); n != 1 {
			t.Errorf("read %d: %v", n, err)
		}
		in.Close()
	})
}

// pipeListener is a fake listener whose Accept returns the connections and errors that the test queues.
type pipeListener struct {
	results chan any
	done    chan struct{}
	once    sync.Once
}

func newPipeListener() *pipeListener {
	return &pipeListener{results: make(chan any, 100), done: make(chan struct{})}
}

func (l *pipeListener) Accept() (net.Conn, error) {
	select {
	case r := <-l.results:
		if c, ok := r.(net.Conn); ok {
			return c, nil
		}
		return nil, r.(error)
	case <-l.done:
		return nil, net.ErrClosed
	}
}
func (l *pipeListener) Close() error   { l.once.Do(func() { close(l.done) }); return nil }
func (l *pipeListener) Addr() net.Addr { return &net.TCPAddr{} }

// synctest fails this test if Close leaves a goroutine behind.
func TestCloseLeavesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ln := newPipeListener()
		s := NewSplit(ln, nil, FirstByteTimeout, discard())
		var ends []net.Conn
		// One connection stays silent, and the other three are never accepted from their outlets.
		for _, first := range []string{"", "\xfe", "\xfd", "G"} {
			near, far := net.Pipe()
			ends = append(ends, near)
			ln.results <- far
			if first != "" {
				near.Write([]byte(first))
			}
		}
		synctest.Wait()
		if err := errors.Join(s.Close(), s.Close()); err != nil {
			t.Error(err)
		}
		for i, c := range ends {
			if _, err := c.Read(make([]byte, 1)); err != io.EOF {
				t.Errorf("connection %d: %v", i, err)
			}
		}
		for _, l := range []*Outlet{s.HTTP, s.Streams, s.Packets} {
			if _, err := l.Accept(); !errors.Is(err, net.ErrClosed) {
				t.Errorf("accept after close: %v", err)
			}
		}
	})
}

func TestClosedOutletRefusesItsKindOnly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ln := newPipeListener()
		s := NewSplit(ln, nil, FirstByteTimeout, discard())
		defer s.Close()
		s.HTTP.Close()
		near, far := net.Pipe()
		ln.results <- far
		near.Write([]byte("G"))
		if _, err := near.Read(make([]byte, 1)); err != io.EOF {
			t.Errorf("HTTP connection: %v", err)
		}
		near, far = net.Pipe()
		ln.results <- far
		near.Write([]byte{StreamByte})
		c, err := s.Streams.Accept()
		if err != nil {
			t.Fatal(err)
		}
		c.Close()
	})
}

// Closing and reopening the gossip outlets does not affect HTTP on the same port.
func TestOutletIsOpenedAgain(t *testing.T) {
	// The timeout outlasts the test, so only a closed outlet can end a connection.
	s, addr := start(t, time.Hour)
	say := func(first byte) net.Conn {
		t.Helper()
		c := dial(t, addr)
		if err := c.SetDeadline(time.Now().Add(time.Minute)); err != nil {
			t.Fatal(err)
		}
		if _, err := c.Write([]byte{first, 'x'}); err != nil {
			t.Fatal(err)
		}
		return c
	}
	for range 3 {
		for _, o := range []*Outlet{s.Streams, s.Packets} {
			waiting := make(chan error)
			go func() {
				_, err := o.Accept()
				waiting <- err
			}()
			o.Close()
			if err := <-waiting; !errors.Is(err, net.ErrClosed) {
				t.Errorf("accept of a closed outlet: %v", err)
			}
		}
		for _, first := range []byte{StreamByte, PacketByte} {
			if n, err := say(first).Read(make([]byte, 1)); n != 0 || errors.Is(err, os.ErrDeadlineExceeded) {
				t.Errorf("byte %#x: read %d bytes (%v), want a closed connection", first, n, err)
			}
		}
		if got := get(t, addr); got != "hello" {
			t.Errorf("HTTP: %q", got)
		}
		for _, c := range []struct {
			first byte
			o     *Outlet
		}{{StreamByte, s.Streams}, {PacketByte, s.Packets}} {
			if err := errors.Join(c.o.Open(), c.o.Open()); err != nil {
				t.Fatal(err)
			}
			say(c.first)
			in, err := c.o.Accept()
			if err != nil {
				t.Fatal(err)
			}
			in.Close()
		}
	}
	s.Close()
	if err := s.Streams.Open(); !errors.Is(err, net.ErrClosed) {
		t.Errorf("open after the end of the port: %v", err)
	}
}

// When file descriptors run out, the Split retries Accept with exponential backoff until it succeeds.
func TestAcceptErrors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ln := newPipeListener()
		for range 12 {
			ln.results <- errors.New("too many open files")
		}
		near, far := net.Pipe()
		ln.results <- far
		began := time.Now()
		s := NewSplit(ln, nil, FirstByteTimeout, discard())
		defer s.Close()
		near.Write([]byte{PacketByte})
		c, err := s.Packets.Accept()
		if err != nil {
			t.Fatal(err)
		}
		c.Close()
		// The expected delays are 5+10+20+…+640 ms, which is 1.275 s, followed by four delays of one second.
		if d := time.Since(began); d != 5275*time.Millisecond {
			t.Errorf("waited %v", d)
		}
	})
}

func TestPeekedReadsTheFirstByteAgain(t *testing.T) {
	near, far := net.Pipe()
	defer near.Close()
	go func() {
		far.Write([]byte("ET /"))
		far.Close()
	}()
	c := &peekedConn{Conn: near, first: 'G', unread: true}
	if n, err := c.Read(nil); n != 0 || err != nil {
		t.Errorf("empty read: %d %v", n, err)
	}
	b, err := io.ReadAll(c)
	if err != nil || string(b) != "GET /" {
		t.Errorf("%q %v", b, err)
	}
	if err := c.CloseWrite(); !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("close write of a pipe: %v", err)
	}
}

func TestServerLimits(t *testing.T) {
	_, addr := start(t, FirstByteTimeout)
	big := dial(t, addr)
	go io.Copy(big, io.MultiReader(bytes.NewReader([]byte("GET / HTTP/1.1\r\nX: ")),
		bytes.NewReader(bytes.Repeat([]byte("x"), 200<<10))))
	line := make([]byte, 12)
	if _, err := io.ReadFull(big, line); err != nil || string(line) != "HTTP/1.1 431" {
		t.Errorf("huge header: %q %v", line, err)
	}
	srv := NewServer(http.NotFoundHandler(), discard())
	limits := []time.Duration{srv.ReadHeaderTimeout, srv.IdleTimeout}
	if slices.Contains(limits, 0) || srv.ReadTimeout != 0 || srv.WriteTimeout != 0 {
		t.Errorf("limits %+v", srv)
	}
}
