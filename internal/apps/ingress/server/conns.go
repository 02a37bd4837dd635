package server

import (
	"container/list"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
)

// A connSet enforces the limits on connections and unfinished heads. A connection is idle while it has no complete
// request, so clients that send their heads slowly make room like those that send nothing.
type connSet struct {
	limits limits

	mu    sync.Mutex
	count int
	// idle lists the idle connections, and large those among them that exceed smallHead. The oldest come first.
	idle, large list.List
	// largeBytes is the sum of recordedBytes over large.
	largeBytes int64
}

// A trackedConn is a member of a connSet.
type trackedConn struct {
	net.Conn
	set *connSet
	// headBytes counts the bytes that were read since the connection became idle.
	headBytes atomic.Int64
	isActive  atomic.Bool

	// set.mu guards the fields below. An element is nil while the connection is not in that list.
	idle, large   *list.Element
	recordedBytes int64
	isClosed      bool
}

// admit adds a connection. In a full set, it closes the connection that has been idle longest. If none is idle, it
// closes conn and returns nil.
func (s *connSet) admit(conn net.Conn) *trackedConn {
	c := &trackedConn{Conn: conn, set: s}
	s.mu.Lock()
	s.count++
	c.idle = s.idle.PushBack(c)
	var evicted *trackedConn
	if s.count > s.limits.conns {
		evicted = s.evictOldest(&s.idle)
	}
	s.mu.Unlock()
	if evicted != nil {
		evicted.Close()
	}
	if evicted == c {
		return nil
	}
	return c
}

// evictOldest removes the first connection of a list from the set. The caller must hold mu, and close the connection
// after releasing it.
func (s *connSet) evictOldest(from *list.List) *trackedConn {
	c := from.Front().Value.(*trackedConn)
	s.remove(c)
	return c
}

// remove takes a connection out of the set. The caller must hold mu.
func (s *connSet) remove(c *trackedConn) {
	if !c.isClosed {
		c.isClosed = true
		s.count--
		s.unlist(c)
	}
}

// unlist takes a connection out of both lists. The caller must hold mu.
func (s *connSet) unlist(c *trackedConn) {
	if c.idle != nil {
		s.idle.Remove(c.idle)
	}
	if c.large != nil {
		s.large.Remove(c.large)
	}
	c.idle, c.large = nil, nil
	s.largeBytes -= c.recordedBytes
	c.recordedBytes = 0
}

// setState is the callback for http.Server.ConnState.
func (s *connSet) setState(conn net.Conn, state http.ConnState) {
	if state == http.StateNew {
		return
	}
	if secure, ok := conn.(*tls.Conn); ok {
		conn = secure.NetConn()
	}
	c := conn.(*trackedConn)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.unlist(c)
	c.isActive.Store(state != http.StateIdle)
	if state == http.StateIdle && !c.isClosed {
		c.headBytes.Store(0)
		c.idle = s.idle.PushBack(c)
	}
}

// recordHead records the size of an unfinished head. If there are too many, it closes the oldest connections.
func (s *connSet) recordHead(c *trackedConn) {
	s.mu.Lock()
	if c.idle != nil {
		if c.large == nil {
			c.large = s.large.PushBack(c)
		}
		size := c.headBytes.Load()
		s.largeBytes += size - c.recordedBytes
		c.recordedBytes = size
	}
	var evicted []*trackedConn
	for s.largeBytes > s.limits.unfinishedHeads {
		evicted = append(evicted, s.evictOldest(&s.large))
	}
	s.mu.Unlock()
	for _, c := range evicted {
		c.Close()
	}
}

func (s *connSet) size() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.count
}

func (s *connSet) countIdle() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.idle.Len()
}

func (c *trackedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if c.isActive.Load() {
		return n, err
	}
	total := c.headBytes.Add(int64(n))
	if total > smallHead {
		c.set.recordHead(c)
	}
	return n, err
}

func (c *trackedConn) Close() error {
	c.set.mu.Lock()
	c.set.remove(c)
	c.set.mu.Unlock()
	return c.Conn.Close()
}

// CloseWrite lets http.Server half-close the connection, so that the client receives the last response.
func (c *trackedConn) CloseWrite() error {
	if half, ok := c.Conn.(interface{ CloseWrite() error }); ok {
		return half.CloseWrite()
	}
	return errors.ErrUnsupported
}
