package server

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/apps/ingress/proxy"
)

// acceptPause is the delay after a failed Accept, which usually means that descriptors or memory have run out.
const acceptPause = 50 * time.Millisecond

// A frontend is an HTTP server with limits, which serves the connections that it is given.
type frontend struct {
	server *http.Server
	conns  *connSet
	queue  *connQueue
}

// newFrontend starts a server. Once isRetired is set, its responses ask the clients to reconnect.
func newFrontend(handler http.Handler, l limits, isRetired *atomic.Bool) *frontend {
	f := &frontend{
		conns: &connSet{limits: l},
		queue: &connQueue{conns: make(chan net.Conn), closed: make(chan struct{})},
	}
	handler = limitLargeHeads(limitWaitingUploads(handler, l.waitingUploads), l.largeHeads)
	f.server = &http.Server{
		Handler:           guardExchanges(handler, l.stallTimeout, isRetired),
		ReadHeaderTimeout: l.headTimeout,
		IdleTimeout:       l.idleTimeout,
		MaxHeaderBytes:    l.headBytes - headSlack,
		ConnState:         f.conns.setState,
		ConnContext:       proxy.ConnContext,
		ErrorLog:          log.New(io.Discard, "", 0), // Any client can cause these lines.
		// The server's own handler for "OPTIONS *" would wait for a body without a deadline.
		DisableGeneralOptionsHandler: true,
		HTTP2: &http.HTTP2Config{
			MaxConcurrentStreams:          maxStreams,
			MaxReadFrameSize:              16 << 10,
			MaxReceiveBufferPerStream:     streamWindow,
			MaxReceiveBufferPerConnection: connWindow,
			WriteByteTimeout:              l.stallTimeout,
		},
	}
	go func() { _ = f.server.Serve(f.queue) }() // Serve returns only when the server is closed.
	return f
}

// serveListener serves the connections of ln until ln is closed. secure is nil for plain HTTP.
func (f *frontend) serveListener(ln net.Listener, secure *tls.Config) {
	for {
		conn, err := ln.Accept()
		switch {
		case errors.Is(err, net.ErrClosed):
			return
		case err != nil:
			time.Sleep(acceptPause)
		default:
			f.serveConn(conn, secure)
		}
	}
}

// serveConn takes ownership of conn, and serves it in the background.
func (f *frontend) serveConn(conn net.Conn, secure *tls.Config) {
	tracked := f.conns.admit(conn)
	if tracked == nil {
		return
	}
	conn = tracked
	if secure != nil {
		conn = tls.Server(conn, secure)
	}
	select {
	case f.queue.conns <- conn:
	case <-f.queue.closed:
		conn.Close()
	}
}

// shutDown closes each connection as soon as it is idle, and all of them when ctx ends.
func (f *frontend) shutDown(ctx context.Context) {
	if f.server.Shutdown(ctx) != nil {
		f.server.Close()
	}
}

// A connQueue is the listener through which an http.Server gets connections that were accepted elsewhere.
type connQueue struct {
	conns     chan net.Conn
	closed    chan struct{}
	closeOnce sync.Once
}

func (q *connQueue) Accept() (net.Conn, error) {
	select {
	case conn := <-q.conns:
		return conn, nil
	case <-q.closed:
		return nil, net.ErrClosed
	}
}

func (q *connQueue) Close() error {
	q.closeOnce.Do(func() { close(q.closed) })
	return nil
}

func (q *connQueue) Addr() net.Addr { return &net.TCPAddr{} }
