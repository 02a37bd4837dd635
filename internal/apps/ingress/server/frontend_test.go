package server

import (
	"bufio"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// A testFrontend serves pipes inside a synctest bubble.
type testFrontend struct {
	*frontend
	isRetired atomic.Bool
}

func startFrontend(t *testing.T, l limits) *testFrontend {
	f := &testFrontend{}
	f.frontend = newFrontend(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/read":
			if _, err := io.Copy(io.Discard, r.Body); err != nil {
				panic(http.ErrAbortHandler)
			}
		case "/large":
			w.Write(make([]byte, 1<<20))
		case "/slow":
			io.Copy(io.Discard, r.Body)
			http.NewResponseController(w).Flush()
			select {
			case <-time.After(time.Hour):
			case <-r.Context().Done():
				return
			}
		}
		io.WriteString(w, "done")
	}), l, &f.isRetired)
	t.Cleanup(func() {
		f.server.Close()
		time.Sleep(time.Second) // The server lingers before it closes some connections.
	})
	return f
}

// send opens a connection, and sends text as far as the server reads it.
func (f *testFrontend) send(text string) net.Conn {
	client, server := net.Pipe()
	f.serveConn(server, nil)
	if text != "" {
		go io.WriteString(client, text)
	}
	synctest.Wait()
	return client
}

func get(path, fields string) string {
	return "GET " + path + " HTTP/1.1\r\nHost: x\r\n" + fields + "\r\n"
}

func post(path string) string {
	return "POST " + path + " HTTP/1.1\r\nHost: x\r\nContent-Length: 3\r\n\r\na"
}

func padding(size int) string { return "Padding: " + strings.Repeat("x", size) + "\r\n" }

// readResult returns the status and the body of the next response, or "closed".
func readResult(conn net.Conn) string {
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		return "closed"
	}
	body, _ := io.ReadAll(response.Body)
	synctest.Wait()
	return fmt.Sprintf("%d %s", response.StatusCode, body)
}

func expectResult(t *testing.T, what string, conn net.Conn, prefix string) {
	t.Helper()
	if got := readResult(conn); !strings.HasPrefix(got, prefix) {
		t.Errorf("%s: got %q, want %q", what, got, prefix)
	}
}

// isOpen relies on a pipe refusing deadlines once either end is closed.
func isOpen(conn net.Conn) bool {
	synctest.Wait()
	return conn.SetDeadline(time.Time{}) == nil
}

func expectClosedAfter(t *testing.T, conn net.Conn, limit time.Duration) {
	t.Helper()
	time.Sleep(limit - time.Second)
	if !isOpen(conn) {
		t.Errorf("the connection was closed before %v", limit)
	}
	time.Sleep(2 * time.Second)
	if isOpen(conn) {
		t.Errorf("the connection is still open after %v", limit)
	}
}

func TestStalledClientsAreDisconnected(t *testing.T) {
	for _, c := range []struct {
		name, sent string
		reads      bool
		limit      time.Duration
	}{
		{name: "silent", reads: true, limit: 10 * time.Second},
		{name: "in the head", sent: "GET / HTTP/1.1\r\n", reads: true, limit: 10 * time.Second},
		{name: "in the body", sent: post("/read"), reads: true, limit: time.Minute},
		{name: "in an ignored body", sent: post("/"), reads: true, limit: time.Minute},
		{name: "in a large response", sent: get("/large", ""), limit: time.Minute},
		{name: "in a small response", sent: get("/", ""), limit: time.Minute},
		{name: "idle", sent: get("/", ""), reads: true, limit: 15 * time.Minute},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				conn := startFrontend(t, defaultLimits()).send(c.sent)
				if c.reads {
					go io.Copy(io.Discard, conn)
				}
				expectClosedAfter(t, conn, c.limit)
			})
		})
	}
}

func TestStalledHandshakeIsDisconnected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client, server := net.Pipe()
		startFrontend(t, defaultLimits()).serveConn(server, &tls.Config{})
		expectClosedAfter(t, client, 10*time.Second)
	})
}

func TestProgressHasNoTimeLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		conn := startFrontend(t, defaultLimits()).send(get("/", ""))
		expectResult(t, "the first request", conn, "200 done")
		time.Sleep(10 * time.Minute)
		for _, text := range []string{post("/slow"), "b", "c"} {
			time.Sleep(50 * time.Second)
			io.WriteString(conn, text)
		}
		expectResult(t, "a slow body and a slow response", conn, "200 done")
	})
}

func TestSizeOfHead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := startFrontend(t, defaultLimits())
		room := 64<<10 - len(get("/", padding(0)))
		expectResult(t, "64 KiB", f.send(get("/", padding(room))), "200 done")
		expectResult(t, "one more byte", f.send(get("/", padding(room+1))), "431")
	})
}

func TestLongestIdleConnectionMakesRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := defaultLimits()
		l.conns = 3
		f := startFrontend(t, l)
		active, reused, oldest := f.send(post("/read")), f.send(""), f.send("GET /")
		io.WriteString(reused, get("/", ""))
		expectResult(t, "a request", reused, "200 done")
		if !isOpen(f.send(post("/read"))) || isOpen(oldest) || !isOpen(reused) {
			t.Error("the fourth connection did not replace the one that was idle longest")
		}
		if !isOpen(f.send(post("/read"))) || isOpen(reused) {
			t.Error("the fifth connection did not replace the last idle one")
		}
		if isOpen(f.send("")) || !isOpen(active) {
			t.Error("a connection was admitted although none is idle")
		}
		active.Close()
		synctest.Wait()
		expectResult(t, "after a client has left", f.send(get("/", "")), "200 done")
	})
}

func TestUnfinishedHeadsShareABudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := defaultLimits()
		l.unfinishedHeads = 25_000
		f := startFrontend(t, l)
		head := strings.TrimSuffix(get("/", padding(10_000)), "\r\n")
		small, first, second, third := f.send("GET /"), f.send(head), f.send(head), f.send(head)
		if isOpen(first) || !isOpen(small) {
			t.Error("the oldest large head did not make room")
		}
		io.WriteString(third, "\r\n")
		expectResult(t, "a finished head", third, "200 done")
		if !isOpen(f.send(head)) || !isOpen(second) {
			t.Error("a finished head still counts")
		}
	})
}

func TestLargeHeadsShareABudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := defaultLimits()
		l.largeHeads = 50_000
		f := startFrontend(t, l)
		open := f.send(get("/slow", padding(30_000)))
		expectResult(t, "a second large head", f.send(get("/", padding(30_000))), "closed")
		expectResult(t, "a usual head", f.send(get("/", padding(8000))), "200 done")
		expectResult(t, "the first large head", open, "200 done")
		expectResult(t, "a later large head", f.send(get("/", padding(30_000))), "200 done")
	})
}

func TestRetiredFrontendAsksClientsToReconnect(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := startFrontend(t, defaultLimits())
		conn := f.send(post("/read"))
		f.isRetired.Store(true)
		io.WriteString(conn, "bc")
		response, err := http.ReadResponse(bufio.NewReader(conn), nil)
		if err != nil || !response.Close {
			t.Errorf("got %+v and %v, want Connection: close", response, err)
		}
	})
}
