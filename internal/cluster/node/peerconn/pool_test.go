package peerconn

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/testutil/wait"
)

// A peer is a server that counts its connections and the requests that it has acted on, with a pool that leads to it.
type peer struct {
	t    *testing.T
	url  string
	pool *Pool

	opened, closed, acted atomic.Int32
	lastConn              atomic.Pointer[tls.Conn]
	// next, if set, serves the next request.
	next         atomic.Pointer[http.HandlerFunc]
	isDistrusted atomic.Bool
}

var errDistrusted = errors.New("the certificate is revoked")

func newPeer(t *testing.T) *peer {
	p := &peer{t: t}
	server := httptest.NewUnstartedServer(p)
	server.Config.ConnState = func(c net.Conn, state http.ConnState) {
		switch state {
		case http.StateNew:
			p.opened.Add(1)
		case http.StateActive:
			p.lastConn.Store(c.(*tls.Conn))
		case http.StateClosed:
			p.closed.Add(1)
		}
	}
	server.StartTLS()
	t.Cleanup(server.Close)
	p.url = server.URL
	p.pool = &Pool{Dial: new(net.Dialer).DialContext, TLS: server.Client().Transport.(*http.Transport).TLSClientConfig}
	p.pool.TLS.VerifyConnection = func(tls.ConnectionState) error {
		if p.isDistrusted.Load() {
			return errDistrusted
		}
		return nil
	}
	t.Cleanup(p.pool.RetireAll)
	return p
}

func (p *peer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if next := p.next.Swap(nil); next != nil {
		(*next)(w, r)
	} else if _, err := io.ReadAll(r.Body); err == nil {
		p.acted.Add(1)
	}
}

func (p *peer) serveNext(h http.HandlerFunc) { p.next.Store(&h) }

func (p *peer) send(method, body string) error {
	ctx, cancel := context.WithTimeout(p.t.Context(), time.Minute)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, method, p.url, strings.NewReader(body))
	if err != nil {
		return err
	}
	resp, err := p.pool.RoundTrip(r)
	if err != nil {
		return err
	}
	return resp.Body.Close()
}

func (p *peer) mustSend(method, body string) {
	p.t.Helper()
	if err := p.send(method, body); err != nil {
		p.t.Error(err)
	}
}

// keepConn sends requests until one has reused a connection. On a busy machine, net/http discards some.
func (p *peer) keepConn() {
	p.t.Helper()
	wait.Until(p.t, time.Minute, "a connection is reused", func() bool {
		p.mustSend(http.MethodPost, "order")
		before := p.opened.Load()
		p.mustSend(http.MethodGet, "")
		return p.opened.Load() == before
	})
	p.acted.Store(0)
}

func (p *peer) awaitOpen(atMost int32) {
	p.t.Helper()
	wait.Until(p.t, time.Minute, "connections close", func() bool { return p.opened.Load()-p.closed.Load() <= atMost })
}

// silence makes the kernel drop all that arrives on the last connection, as a firewall does that has forgotten it.
func (p *peer) silence() {
	raw, err := p.lastConn.Load().NetConn().(*net.TCPConn).SyscallConn()
	if err != nil {
		p.t.Fatal(err)
	}
	dropAll := &unix.SockFprog{Len: 1, Filter: &unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K}}
	_ = raw.Control(func(fd uintptr) {
		err = unix.SetsockoptSockFprog(int(fd), unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, dropAll)
	})
	if err != nil {
		p.t.Skipf("needs root for a socket filter: %v", err)
	}
}

func TestStaleConnectionIsReplaced(t *testing.T) {
	faults := map[string]func(*peer){
		"closed while idle": func(p *peer) { p.lastConn.Load().Close() },
		"closed as the request arrives": func(p *peer) {
			p.serveNext(func(http.ResponseWriter, *http.Request) { p.lastConn.Load().Close() })
		},
		"silent": (*peer).silence,
	}
	for name, fault := range faults {
		for method, body := range map[string]string{http.MethodGet: "", http.MethodPost: "order"} {
			t.Run(name+"/"+method, func(t *testing.T) {
				t.Parallel()
				p := newPeer(t)
				p.keepConn()
				fault(p)
				p.mustSend(method, body)
				if n := p.acted.Load(); n != 1 {
					t.Errorf("the peer has acted %d times, want once", n)
				}
			})
		}
	}
}

func TestDeliveredRequestIsNotRepeated(t *testing.T) {
	for _, body := range []string{"order", ""} {
		p := newPeer(t)
		p.keepConn()
		p.serveNext(func(w http.ResponseWriter, r *http.Request) {
			p.ServeHTTP(w, r)
			panic(http.ErrAbortHandler)
		})
		if err := p.send(http.MethodPost, body); err == nil || p.acted.Load() != 1 {
			t.Errorf("body %q: got %d actions and the error %v, want one and an error", body, p.acted.Load(), err)
		}
	}
}

func TestCertificateIsCheckedForEachRequest(t *testing.T) {
	p := newPeer(t)
	p.keepConn()
	p.isDistrusted.Store(true)
	if err := p.send(http.MethodPost, "secret"); !errors.Is(err, errDistrusted) || p.acted.Load() != 0 {
		t.Errorf("got %d actions and the error %v, want none and %v", p.acted.Load(), err, errDistrusted)
	}
}

func TestRefusedConnectionIsNotKept(t *testing.T) {
	p := newPeer(t)
	p.keepConn()
	p.serveNext(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusUnauthorized) })
	p.mustSend(http.MethodGet, "")
	p.awaitOpen(0)
}

func TestRetireLetsRequestsFinish(t *testing.T) {
	p := newPeer(t)
	p.keepConn()
	p.serveNext(func(w http.ResponseWriter, r *http.Request) {
		p.pool.Retire(r.Host)
		p.ServeHTTP(w, r)
	})
	p.mustSend(http.MethodPost, "order")
	p.awaitOpen(0)
}

func TestIdleConnectionsAreLimited(t *testing.T) {
	p := newPeer(t)
	var requests sync.WaitGroup
	for range 10 * maxIdle {
		requests.Go(func() { p.mustSend(http.MethodPost, "order") })
	}
	requests.Wait()
	p.awaitOpen(maxIdle)
}

func TestCloseReadsRemainderButDoesNotAwaitStream(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, w := io.Pipe()
		go func() {
			if _, err := io.WriteString(w, "\n"); err != nil {
				t.Errorf("the remainder was not read: %v", err)
			}
		}()
		(&drainingBody{body: r}).Close()
		synctest.Wait()
	})
}
