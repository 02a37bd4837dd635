package listener

import (
	"container/list"
	"context"
	"fmt"
	"net"
	"net/http"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// maxClients limits the connections of clients where descriptors are plentiful, because each also needs memory.
	maxClients = 4096
	// minShare is the smallest result of DescriptorShare.
	minShare = 16
	// idleGrace is how long a connection may wait for its request before it must give way to a new connection.
	idleGrace = 500 * time.Millisecond
	// admitTimeout is how long a request waits for other requests to end.
	admitTimeout = 5 * time.Second
)

// DescriptorShare returns the limit of open files of this process, divided by divisor, but no more than most.
func DescriptorShare(divisor, most int) int {
	var files unix.Rlimit
	if unix.Getrlimit(unix.RLIMIT_NOFILE, &files) != nil {
		return most
	}
	return int(min(max(files.Cur/uint64(divisor), minShare), uint64(most)))
}

// Clients limits the connections that clients hold on all listeners of a daemon, so that descriptors remain for peers,
// children and logs. It is safe for concurrent use.
//
// At the limit, a new connection replaces the one that has been idle longest. Requests in progress may use three
// quarters of the limit, so a new connection always finds room, and a peer can always identify itself. GET requests,
// which include all endless streams, may use half of the limit, so commands get through. The connections of peers do
// not count.
type Clients struct {
	limit func() int

	mu sync.Mutex
	// conns, requests and gets count what is open or in progress.
	conns, requests, gets int
	// idle holds each counted *clientConn without a request in progress, oldest first.
	idle list.List
	// changed is closed when a connection or a request ends. It is nil while nothing waits for that.
	changed chan struct{}
}

// NewClients returns a Clients whose limit is a quarter of the limit of open files. A request may need further
// descriptors, such as that of a log.
func NewClients() *Clients {
	return &Clients{limit: func() int { return DescriptorShare(4, maxClients) }}
}

// Listener returns a listener whose connections count towards the limit.
func (c *Clients) Listener(ln net.Listener) net.Listener {
	ctx, stop := context.WithCancel(context.Background())
	return &clientListener{Listener: ln, clients: c, ctx: ctx, stop: stop}
}

type clientListener struct {
	net.Listener
	clients *Clients
	ctx     context.Context // Close cancels ctx.
	stop    context.CancelFunc
}

func (l *clientListener) Accept() (net.Conn, error) {
	accepted, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	conn := &clientConn{Conn: accepted, clients: l.clients}
	for {
		changed, retry := l.clients.add(conn)
		if changed == nil {
			return conn, nil
		}
		select {
		case <-changed:
		case <-time.After(retry):
		case <-l.ctx.Done():
			accepted.Close()
			return nil, net.ErrClosed
		}
	}
}

func (l *clientListener) Close() error {
	l.stop()
	return l.Listener.Close()
}

// add counts a new connection, and closes idle ones to make room. If there is no room yet, it returns a channel and a
// duration, after either of which the caller should try again.
func (c *Clients) add(conn *clientConn) (changed <-chan struct{}, retry time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for limit := c.limit(); c.conns >= limit; {
		if c.idle.Len() == 0 {
			return c.nextChange(), idleGrace
		}
		oldest := c.idle.Front().Value.(*clientConn)
		if wait := idleGrace - time.Since(oldest.idleSince); wait > 0 {
			return c.nextChange(), wait
		}
		oldest.setCounted(false)
		oldest.Conn.Close()
	}
	conn.setCounted(true)
	return nil, 0
}

// nextChange returns a channel that announceChange closes. The caller must hold mu.
func (c *Clients) nextChange() <-chan struct{} {
	if c.changed == nil {
		c.changed = make(chan struct{})
	}
	return c.changed
}

// announceChange wakes the connections and requests that wait for room. The caller must hold mu.
func (c *Clients) announceChange() {
	if c.changed != nil {
		close(c.changed)
		c.changed = nil
	}
}

// Admit wraps the handler of a route for clients, on a server from [NewServer]. While h runs, the connection is not
// idle. If a request finds no room within admitTimeout, refuse writes the response.
func (c *Clients) Admit(h http.Handler, refuse func(w http.ResponseWriter, reason string)) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		conn := findClientConn(connOf(r))
		if conn == nil {
			h.ServeHTTP(w, r)
			return
		}
		gets := 0
		if r.Method == http.MethodGet {
			gets = 1
		}
		if !c.awaitRoom(r.Context(), conn, gets) {
			w.Header().Set("Connection", "close")
			refuse(w, fmt.Sprintf("too many requests are in progress for the limit of %d connections: "+
				"end the clients that follow logs or events, or try again later", c.limit()))
			return
		}
		defer c.endRequest(conn, gets)
		h.ServeHTTP(w, r)
	})
}

// awaitRoom calls beginRequest until it succeeds, and reports whether it did so in time.
func (c *Clients) awaitRoom(ctx context.Context, conn *clientConn, gets int) bool {
	deadline := time.Now().Add(admitTimeout)
	for {
		changed := c.beginRequest(conn, gets)
		if changed == nil {
			return true
		}
		select {
		case <-changed:
		case <-time.After(time.Until(deadline)):
			return false
		case <-ctx.Done():
			return false
		}
	}
}

// beginRequest counts a request and returns nil, or else returns a channel to wait for. gets is 1 for a GET request,
// and otherwise 0.
func (c *Clients) beginRequest(conn *clientConn, gets int) (changed <-chan struct{}) {
	limit := c.limit()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.requests >= limit*3/4 || gets > 0 && c.gets >= limit/2 {
		return c.nextChange()
	}
	c.requests++
	c.gets += gets
	conn.requests++
	conn.updateIdle()
	return nil
}

func (c *Clients) endRequest(conn *clientConn, gets int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.requests--
	c.gets -= gets
	conn.requests--
	conn.updateIdle()
	c.announceChange()
}

// ExemptPeer wraps a handler that only verified peers reach. Their connections stop counting towards the limit.
func ExemptPeer(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		exempt(connOf(r))
		h.ServeHTTP(w, r)
	})
}

// exempt stops counting a connection. It returns the connection without its wrapper, if that is the outermost one.
func exempt(c net.Conn) net.Conn {
	conn := findClientConn(c)
	if conn == nil {
		return c
	}
	conn.release()
	if c == net.Conn(conn) {
		return conn.Conn
	}
	return c
}

// findClientConn returns the clientConn below the wrappers of c, or nil.
func findClientConn(c net.Conn) *clientConn {
	switch c := c.(type) {
	case *clientConn:
		return c
	case interface{ NetConn() net.Conn }:
		return findClientConn(c.NetConn())
	}
	return nil
}

// A clientConn is a connection that a [Clients] has admitted. Clients.mu guards the fields below clients.
type clientConn struct {
	net.Conn
	clients *Clients

	isCounted bool
	// requests is the number of requests in progress. HTTP/2 allows several.
	requests int
	// idleEntry is the element of Clients.idle, or nil.
	idleEntry *list.Element
	idleSince time.Time
}

func (c *clientConn) Close() error {
	c.release()
	return c.Conn.Close()
}

// CloseWrite lets http.Server half-close the connection, so that the client receives the last response.
func (c *clientConn) CloseWrite() error { return closeWrite(c.Conn) }

func (c *clientConn) release() {
	c.clients.mu.Lock()
	defer c.clients.mu.Unlock()
	c.setCounted(false)
}

// setCounted adds the connection to the count, or removes it. The caller must hold Clients.mu.
func (c *clientConn) setCounted(isCounted bool) {
	switch {
	case isCounted == c.isCounted:
		return
	case isCounted:
		c.clients.conns++
	default:
		c.clients.conns--
		c.clients.announceChange()
	}
	c.isCounted = isCounted
	c.updateIdle()
}

// updateIdle adds the connection to Clients.idle, or removes it. The caller must hold Clients.mu.
func (c *clientConn) updateIdle() {
	switch isIdle := c.isCounted && c.requests == 0; {
	case isIdle && c.idleEntry == nil:
		c.idleEntry, c.idleSince = c.clients.idle.PushBack(c), time.Now()
	case !isIdle && c.idleEntry != nil:
		c.clients.idle.Remove(c.idleEntry)
		c.idleEntry = nil
	}
}
