package ingress

import (
	"container/list"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
)

// A connSet enforces the limits on the number of connections. A connection is idle while it has no complete request,
// so clients that send their heads slowly make room like those that send nothing.
type connSet struct {
	limits limits

	mu    sync.Mutex
	count int
	// idle lists the idle connections, and large those among them with a large head. The oldest come first.
	idle, large list.List
}

// A trackedConn is a member of a connSet.
type trackedConn struct {
	net.Conn
	set *connSet
	// headBytes counts the bytes that were read since the connection became idle.
	headBytes atomic.Int64

	// set.mu guards the fields below. An element is nil while the connection is not in that list.
	idle, large *list.Element
	isClosed    bool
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
	if state == http.StateIdle && !c.isClosed {
		c.headBytes.Store(0)
		c.idle = s.idle.PushBack(c)
	}
}

func (s *connSet) markLarge(c *trackedConn) {
	s.mu.Lock()
	if c.idle != nil && c.large == nil {
		c.large = s.large.PushBack(c)
	}
	var evicted *trackedConn
	if s.large.Len() > s.limits.largeHeads {
		evicted = s.evictOldest(&s.large)
	}
	s.mu.Unlock()
	if evicted != nil {
		evicted.Close()
	}
}

func (s *connSet) size() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.count
}

func (c *trackedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	total := c.headBytes.Add(int64(n))
	if total > smallHead && total-int64(n) <= smallHead {
		c.set.markLarge(c)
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
