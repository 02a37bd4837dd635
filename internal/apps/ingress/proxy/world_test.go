package proxy

import (
	"bufio"
	"context"
	"crypto/ed25519"
	"crypto/tls"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/access/listener"
	"github.com/supvisors/supvisors/internal/apps/ingress/route"
	"github.com/supvisors/supvisors/internal/process/domain"
)

// A world has the ingresses of two nodes and their replicas. Clients enter at n1. Tests change programs, peers and
// the tables of the nodes, and then call publish.
type world struct {
	*testing.T
	inMemory bool
	// home is the node on which addReplica puts replicas.
	home     *node
	n1, n2   *node
	shop     *route.Program
	programs []*route.Program
	client   *http.Transport

	mu        sync.Mutex
	listeners map[string]net.Listener
	hits      []string // the replicas that requests have reached
}

type node struct {
	*Proxy
	address string
	peer    route.Peer
	table   route.Table
}

func newWorld(t *testing.T, inMemory bool, config Config) *world {
	w := &world{T: t, inMemory: inMemory, listeners: map[string]net.Listener{}}
	w.n1, w.n2 = w.addNode("n1", config), w.addNode("n2", config)
	w.home = w.n1
	w.client = &http.Transport{
		DisableCompression: true,
		DialContext: func(ctx context.Context, network, _ string) (net.Conn, error) {
			return w.dial(ctx, network, w.n1.address)
		},
	}
	t.Cleanup(w.client.CloseIdleConnections)
	w.shop = w.addProgram("shop", "web", "http://shop.test")
	return w
}

// withSockets runs a test on real sockets, once with local replicas and once with a hop.
func withSockets(t *testing.T, test func(*world)) {
	t.Run("local", func(t *testing.T) { test(newWorld(t, false, Config{})) })
	t.Run("hop", func(t *testing.T) {
		w := newWorld(t, false, Config{})
		w.home = w.n2
		test(w)
	})
}

// withClock is like withSockets, but in a synctest bubble.
func withClock(t *testing.T, test func(*world)) {
	t.Run("local", func(t *testing.T) { inBubble(t, test) })
	t.Run("hop", func(t *testing.T) {
		inBubble(t, func(w *world) {
			w.home = w.n2
			test(w)
		})
	})
}

func inBubble(t *testing.T, test func(*world)) {
	synctest.Test(t, func(t *testing.T) {
		t.Cleanup(func() { time.Sleep(time.Hour) }) // The servers linger on some closed connections.
		test(newWorld(t, true, Config{}))
	})
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func check[T comparable](t testing.TB, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s: got %+v, want %+v", what, got, want)
	}
}

func newKey() (ed25519.PublicKey, ed25519.PrivateKey) {
	public, private, err := ed25519.GenerateKey(nil)
	return public, must(private, err)
}

func (w *world) addNode(name string, config Config) *node {
	n := &node{Proxy: New(config), peer: route.Peer{Node: name}, table: route.Table{Node: name}}
	n.dialTCP = w.dial
	n.peer.Key, n.table.Key = newKey()
	n.address = w.serve(w.listen(), n.ServeHTTP)
	n.peer.Address = w.serve(tls.NewListener(hopListener{Listener: w.listen()}, n.HopTLSConfig()), n.ServeHop)
	w.Cleanup(n.Close)
	return n
}

func (w *world) addProgram(app, name, entries string) *route.Program {
	p := &route.Program{App: app, Name: name, RequestTimeout: time.Minute, Entries: must(domain.ParseList(entries))}
	w.programs = append(w.programs, p)
	w.publish()
	return p
}

// addReplica starts a healthy replica of version 1. With a nil handler, it answers with its name.
func (w *world) addReplica(p *route.Program, name string, handler http.HandlerFunc) {
	address := w.serve(w.listen(), func(rw http.ResponseWriter, r *http.Request) {
		w.mu.Lock()
		w.hits = append(w.hits, name)
		w.mu.Unlock()
		if handler == nil {
			io.WriteString(rw, name)
			return
		}
		handler(rw, r)
	})
	w.addReplicaAt(p, name, address)
}

func (w *world) addReplicaAt(p *route.Program, name, address string) {
	port := int(netip.MustParseAddrPort(address).Port())
	p.Replicas = append(p.Replicas, route.Replica{
		Name: name, Node: w.home.peer.Node, Port: port, Version: 1, IsHealthy: true,
	})
	w.publish()
}

func (w *world) publish() {
	w.publishAt(w.n2, w.n1.peer)
	w.publishAt(w.n1, w.n2.peer)
}

func (w *world) publishAt(n *node, peers ...route.Peer) {
	table := n.table
	table.Peers = peers
	for _, p := range w.programs {
		program := *p
		program.Replicas = slices.Clone(p.Replicas)
		table.Programs = append(table.Programs, program)
	}
	if err := n.SetTable(table); err != nil {
		w.Fatal(err)
	}
}

func (w *world) takeHits() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	hits := strings.Join(w.hits, " ")
	w.hits = nil
	return hits
}

// verdict is the sum of the counts of all replicas at home.
type verdict struct{ requests, failed, timeouts, open int }

func (w *world) takeVerdict() (v verdict) {
	for _, c := range w.home.TakeCounts().Replicas {
		v.requests += int(c.Requests)
		v.failed += int(c.Failed)
		v.timeouts += int(c.Timeouts)
		v.open += c.Open
	}
	return v
}

// request makes a request for a target such as "shop.test/path".
func (w *world) request(method, target string, body io.Reader) *http.Request {
	return must(http.NewRequestWithContext(w.Context(), method, "http://"+target, body))
}

// do returns the body of a response with status 200, and otherwise the status or the error.
func (w *world) do(r *http.Request) string { return summarize(w.client.RoundTrip(r)) }

func summarize(response *http.Response, err error) string {
	if err != nil {
		return err.Error()
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	switch {
	case err != nil:
		return err.Error()
	case response.StatusCode != http.StatusOK:
		return fmt.Sprint(response.StatusCode)
	}
	return string(body)
}

func (w *world) get(target string) string { return w.do(w.request("GET", target, nil)) }

func (w *world) getMany(n int) string {
	var answers []string
	for range n {
		answers = append(answers, w.get("shop.test"))
	}
	return strings.Join(answers, " ")
}

// start sends a request, and returns when the bubble is idle.
func (w *world) start(r *http.Request) <-chan string {
	answer := make(chan string, 1)
	go func() { answer <- w.do(r) }()
	synctest.Wait()
	return answer
}

// rawConn is a client's connection, for requests that http.Transport would alter.
type rawConn struct {
	net.Conn
	reader *bufio.Reader
}

func (w *world) sendHead(lines ...string) rawConn {
	c := must(w.dial(w.Context(), "tcp", w.n1.address))
	w.Cleanup(func() { c.Close() })
	io.WriteString(c, strings.Join(lines, "\r\n")+"\r\n\r\n")
	return rawConn{Conn: c, reader: bufio.NewReader(c)}
}

func (c rawConn) response() (*http.Response, error) { return http.ReadResponse(c.reader, nil) }

func (w *world) serve(l net.Listener, handler http.HandlerFunc) (address string) {
	server := &http.Server{Handler: handler, ErrorLog: log.New(panicDetector{t: w.T}, "", 0)}
	go server.Serve(l)
	w.Cleanup(func() { server.Close() })
	return l.Addr().String()
}

// panicDetector fails the test if a server logs a panic of its handler.
type panicDetector struct{ t *testing.T }

func (d panicDetector) Write(p []byte) (int, error) {
	if strings.Contains(string(p), "panic") {
		d.t.Errorf("%s", p)
	}
	return len(p), nil
}

func (w *world) listen() (l net.Listener) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.inMemory {
		l = &pipeListener{port: 1000 + len(w.listeners), conns: make(chan net.Conn), done: w.Context().Done()}
	} else {
		l = must(net.Listen("tcp", "127.0.0.1:0"))
	}
	w.listeners[l.Addr().String()] = l
	return l
}

// refusing is an address that dial refuses, like all at which the world does not listen.
const refusing = "127.0.0.1:1"

func (w *world) dial(ctx context.Context, network, address string) (net.Conn, error) {
	w.mu.Lock()
	l := w.listeners[address]
	w.mu.Unlock()
	switch l := l.(type) {
	case nil:
		return nil, syscall.ECONNREFUSED
	case *pipeListener:
		client, server := net.Pipe()
		select {
		case l.conns <- pipeConn{server}:
			return pipeConn{client}, nil
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	return new(net.Dialer).DialContext(ctx, network, address)
}

// A pipeConn wraps one end of a [net.Pipe], so that a write with a deadline fails at once. In these tests, only the writes
// that shut a connection down have a deadline, such as the close_notify alert of TLS.
//
// A net.Pipe is unbuffered. If both ends sent close_notify at the same time, both writes would block until their deadlines
// while net/http holds its mutexes. The test would deadlock, because the fake clock of [synctest] does not advance while a
// goroutine waits for a mutex.
type pipeConn struct{ net.Conn }

func (c pipeConn) SetWriteDeadline(deadline time.Time) error {
	if !deadline.IsZero() {
		deadline = time.Now()
	}
	return c.Conn.SetWriteDeadline(deadline)
}

// A pipeListener has no backlog: without a server, it behaves like a host that is switched off.
type pipeListener struct {
	port  int
	conns chan net.Conn
	done  <-chan struct{}
}

func (l *pipeListener) Addr() net.Addr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: l.port} }
func (l *pipeListener) Close() error   { return nil }

func (l *pipeListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.done:
		return nil, net.ErrClosed
	}
}

// A hopListener consumes the first byte, as the daemon's port does.
type hopListener struct{ net.Listener }

func (l hopListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	var first [1]byte
	if _, err := c.Read(first[:]); err != nil || first[0] != listener.HopByte {
		c.Close()
	}
	return c, nil
}

// site is a replica with one page for each behaviour. Other paths answer with the size of the body.
func (w *world) site(rw http.ResponseWriter, r *http.Request) {
	control := http.NewResponseController(rw)
	switch r.URL.Path {
	case "/drop":
		panic(http.ErrAbortHandler)
	case "/500":
		rw.WriteHeader(http.StatusInternalServerError)
	case "/slow":
		time.Sleep(10 * time.Second)
		io.WriteString(rw, "slow")
	case "/hang":
		<-w.Context().Done()
	case "/events":
		rw.Header().Set("Content-Type", "Text/Event-Stream; charset=utf-8")
		control.Flush()
		<-r.Context().Done()
	case "/ws":
		c, _, _ := control.Hijack()
		defer c.Close()
		io.WriteString(c, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")
		io.Copy(c, c)
	default:
		n, _ := io.Copy(io.Discard, r.Body)
		fmt.Fprint(rw, n, " bytes")
	}
}

func (w *world) openWebSocket() rawConn {
	c := w.sendHead("GET /ws HTTP/1.1", "Host: shop.test", "Connection: keep-alive, Upgrade", "Upgrade: websocket")
	check(w, "status", must(c.response()).StatusCode, http.StatusSwitchingProtocols)
	return c
}

func (c rawConn) echoes() bool {
	io.WriteString(c, "x")
	b, _ := c.reader.ReadByte()
	return b == 'x'
}

type zeros struct{}

func (zeros) Read(p []byte) (int, error) {
	clear(p)
	return len(p), nil
}

func (w *world) upload(target string, size int64) *http.Request {
	r := w.request("POST", target, io.LimitReader(zeros{}, size))
	r.ContentLength = size
	return r
}
