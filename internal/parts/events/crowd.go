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
	complaintPeriod  = time.Minute
)

// connSet tracks the open connections of a server.
type crowd struct {
	mu     sync.Mutex
	conns  map[net.Conn]struct{}
	closed bool
	gone   chan struct{} // closed once the set is closed and empty
}

func newCrowd() *crowd {
	return &crowd{conns: make(map[net.Conn]struct{}), gone: make(chan struct{})}
}

// add registers conn unless the set is closed or has reached limit. If it returns true, the caller must call
// remove later.
func (c *crowd) enter(conn net.Conn, limit int) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed || len(c.conns) >= limit {
		return false
	}
	c.conns[conn] = struct{}{}
	return true
}

// remove unregisters conn. It does nothing if conn is not registered.
func (c *crowd) leave(conn net.Conn) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, ok := c.conns[conn]; !ok {
		return
	}
	delete(c.conns, conn)
	if c.closed && len(c.conns) == 0 {
		close(c.gone)
	}
}

func (c *crowd) size() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.conns)
}

// shutdown rejects new connections and waits for the existing ones to end, closing those that outlast linger.
// It must be called only once.
func (c *crowd) disperse() {
	c.mu.Lock()
	c.closed = true
	if len(c.conns) == 0 {
		close(c.gone)
	}
	c.mu.Unlock()
	timer := time.NewTimer(linger)
	defer timer.Stop()
	select {
	case <-c.gone:
		return
	case <-timer.C:
	}
	c.mu.Lock()
	for conn := range c.conns {
		conn.Close()
	}
	c.mu.Unlock()
	<-c.gone // returns promptly, since all connections are closed
}

// warnLimiter rate-limits warnings that clients can trigger at will. It logs each message once per
// warnInterval, with the number of suppressed repeats.
type complaints struct {
	logger *slog.Logger

	mu    sync.Mutex
	kinds map[string]*complaint // keyed by message, which must be a constant
}

type complaint struct {
	last    time.Time
	leftOut int
}

func (c *complaints) warn(msg string, args ...any) {
	leftOut, ok := c.due(msg)
	if !ok {
		return
	}
	if leftOut > 0 {
		args = append(args, "left_out", leftOut)
	}
	c.logger.Warn(msg, args...)
}

func (c *complaints) due(msg string) (leftOut int, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	k := c.kinds[msg]
	switch {
	case k == nil:
		if c.kinds == nil {
			c.kinds = make(map[string]*complaint)
		}
		k = &complaint{}
		c.kinds[msg] = k
	case time.Since(k.last) < complaintPeriod:
		k.leftOut++
		return 0, false
	}
	leftOut, k.leftOut, k.last = k.leftOut, 0, time.Now()
	return leftOut, true
}
