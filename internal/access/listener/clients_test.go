package listener

import (
	"bufio"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"testing"
	"testing/synctest"
	"time"
)

// clientLab serves a port for 8 connections in memory. /stream and /peer never end their responses.
type clientLab struct {
	t    *testing.T
	port *Outlet
}

func inClientLab(t *testing.T, f func(*clientLab)) {
	synctest.Test(t, func(t *testing.T) {
		clients := &Clients{limit: func() int { return 8 }}
		stream := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			http.NewResponseController(w).Flush()
			<-r.Context().Done()
		})
		refuse := func(w http.ResponseWriter, reason string) { http.Error(w, reason, http.StatusServiceUnavailable) }
		routes := http.NewServeMux()
		routes.Handle("/", clients.Admit(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}), refuse))
		routes.Handle("/stream", clients.Admit(stream, refuse))
		routes.Handle("/peer", ExemptPeer(stream))
		l := &clientLab{t: t, port: newOutlet(&net.TCPAddr{})}
		logger := slog.New(slog.DiscardHandler)
		split := NewSplit(clients.Listener(l.port), nil, FirstByteTimeout, logger)
		server := NewServer(routes, logger)
		go server.Serve(WithHost(split.HTTPListener()))
		defer server.Close()
		f(l)
	})
}

func (l *clientLab) dial() net.Conn {
	client, server := net.Pipe()
	l.t.Cleanup(func() { client.Close() })
	l.port.deliver(server)
	synctest.Wait()
	return client
}

// request returns the status of the response, or 0 if the connection is closed.
func (l *clientLab) request(c net.Conn, line string) int {
	defer synctest.Wait()
	fmt.Fprintf(c, "%s HTTP/1.1\r\nHost: x\r\n\r\n", line)
	response, err := http.ReadResponse(bufio.NewReader(c), nil)
	if err != nil {
		return 0
	}
	return response.StatusCode
}

func (l *clientLab) want(status int, c net.Conn, line string) net.Conn {
	l.t.Helper()
	if got := l.request(c, line); got != status {
		l.t.Fatalf("%s: status %d, want %d", line, got, status)
	}
	return c
}

func TestNewConnectionReplacesOldestIdleOne(t *testing.T) {
	inClientLab(t, func(l *clientLab) {
		l.want(200, l.dial(), "GET /stream")
		silent, served := l.dial(), l.want(200, l.dial(), "GET /")
		var others []net.Conn
		for range 5 {
			others = append(others, l.dial())
		}
		start := time.Now()
		l.want(200, l.dial(), "GET /")
		if waited := time.Since(start); waited != idleGrace {
			l.t.Errorf("the new connection has waited for %v, want %v", waited, idleGrace)
		}
		l.want(0, silent, "GET /")
		l.dial()
		l.want(0, served, "GET /")
		for _, c := range others {
			l.want(200, c, "GET /")
		}
	})
}

func TestRequestsLeaveRoomForCommandsAndPeers(t *testing.T) {
	inClientLab(t, func(l *clientLab) {
		first := l.want(200, l.dial(), "GET /stream")
		for range 3 {
			l.want(200, l.dial(), "GET /stream")
		}
		l.want(503, l.dial(), "GET /stream")
		l.want(200, l.dial(), "POST /stream")
		l.want(200, l.dial(), "POST /stream")
		l.want(503, l.dial(), "POST /")
		for range 20 {
			l.want(200, l.dial(), "GET /peer")
		}
		time.AfterFunc(admitTimeout/2, func() { first.Close() })
		l.want(200, l.dial(), "GET /")
	})
}

func TestGossipDoesNotCountAsClient(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		clients, port := &Clients{limit: func() int { return 1 }}, newOutlet(&net.TCPAddr{})
		split := NewSplit(clients.Listener(port), nil, FirstByteTimeout, slog.New(slog.DiscardHandler))
		defer split.Close()
		if err := split.Hops.Open(); err != nil {
			t.Fatal(err)
		}
		start := time.Now()
		for first, outlet := range map[byte]*Outlet{StreamByte: split.Streams, PacketByte: split.Packets, HopByte: split.Hops} {
			peer, server := net.Pipe()
			port.deliver(server)
			peer.Write([]byte{first})
			// The ingress needs the descriptor of a hop, so no wrapper may remain.
			if got, err := outlet.Accept(); got != server || time.Since(start) > 0 {
				t.Errorf("byte %#x: got %T and %v after %v", first, got, err, time.Since(start))
			}
		}
	})
}
