package events

import (
	"log/slog"
	"net"
	"sync"
	"time"
)

const (
	maxClients       = 1000
	handshakeTimeout = 10 * time.Second
	writeTimeout     = 30 * time.Second
	linger           = time.Second // time to flush queued messages at shutdown
	warnInterval     = time.Minute
)

// connSet tracks the open connections of a server.
type connSet struct {
	mu      sync.Mutex
	conns   map[net.Conn]struct{}
	closed  bool
	drained chan struct{} // closed once the set is closed and empty
}

func newConnSet() *connSet {
	return &connSet{conns: make(map[net.Conn]struct{}), drained: make(chan struct{})}
}

// add registers conn unless the set is closed or has reached limit. If it returns true, the caller must call
// remove later.
func (c *connSet) add(conn net.Conn, limit int) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed || len(c.conns) >= limit {
		return false
	}
	c.conns[conn] = struct{}{}
	return true
}

// remove unregisters conn. It does nothing if conn is not registered.
func (c *connSet) remove(conn net.Conn) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, ok := c.conns[conn]; !ok {
		return
	}
	delete(c.conns, conn)
	if c.closed && len(c.conns) == 0 {
		close(c.drained)
	}
}

func (c *connSet) size() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.conns)
}

// shutdown rejects new connections and waits for the existing ones to end, closing those that outlast linger.
// It must be called only once.
func (c *connSet) shutdown() {
	c.mu.Lock()
	c.closed = true
	if len(c.conns) == 0 {
		close(c.drained)
	}
	c.mu.Unlock()
	timer := time.NewTimer(linger)
	defer timer.Stop()
	select {
	case <-c.drained:
		return
	case <-timer.C:
	}
	c.mu.Lock()
	for conn := range c.conns {
		conn.Close()
	}
	c.mu.Unlock()
	<-c.drained // returns promptly, since all connections are closed
}

// warnLimiter rate-limits warnings that clients can trigger at will. It logs each message once per
// warnInterval, with the number of suppressed repeats.
type warnLimiter struct {
	logger *slog.Logger

	mu    sync.Mutex
	kinds map[string]*warnState // keyed by message, which must be a constant
}

type warnState struct {
	last       time.Time
	suppressed int
}

func (c *warnLimiter) warn(msg string, args ...any) {
	suppressed, ok := c.due(msg)
	if !ok {
		return
	}
	if suppressed > 0 {
		args = append(args, "left_out", suppressed)
	}
	c.logger.Warn(msg, args...)
}

func (c *warnLimiter) due(msg string) (suppressed int, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	k := c.kinds[msg]
	switch {
	case k == nil:
		if c.kinds == nil {
			c.kinds = make(map[string]*warnState)
		}
		k = &warnState{}
		c.kinds[msg] = k
	case time.Since(k.last) < warnInterval:
		k.suppressed++
		return 0, false
	}
	suppressed, k.suppressed, k.last = k.suppressed, 0, time.Now()
	return suppressed, true
}
