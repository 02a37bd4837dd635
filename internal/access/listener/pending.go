package listener

import (
	"net"
	"net/http"
	"sync"
	"time"
)

// PendingConns tracks the connections of an HTTP server whose first request has not reached a handler yet.
// [http.Server.Shutdown] drops such requests. To serve them all, close the listener, call Wait, and then shut
// the server down.
type PendingConns struct {
	mu      sync.Mutex
	pending map[net.Conn]struct{}
	// drained is closed when the last pending connection is removed. It is nil unless Wait has been called.
	drained chan struct{}
}

// TrackPendingConns starts tracking the connections of a server from [NewServer], which must not be serving yet. It
// sets the server's ConnState, and wraps its Handler.
func TrackPendingConns(server *http.Server) *PendingConns {
	a := &PendingConns{pending: map[net.Conn]struct{}{}}
	server.ConnState = func(c net.Conn, state http.ConnState) {
		switch state {
		case http.StateNew:
			a.add(c)
		case http.StateClosed, http.StateHijacked:
			a.remove(c)
		}
	}
	h := server.Handler
	server.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		a.remove(connOf(r))
		h.ServeHTTP(w, r)
	})
	return a
}

func (a *PendingConns) add(c net.Conn) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.pending[c] = struct{}{}
}

func (a *PendingConns) remove(c net.Conn) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.pending, c)
	if a.drained != nil && len(a.pending) == 0 {
		close(a.drained)
		a.drained = nil
	}
}

// Wait blocks until no connection is pending or the timeout expires. A client that is silent for that long is
// assumed to have no request. Wait must be called only once.
func (a *PendingConns) Wait(timeout time.Duration) {
	a.mu.Lock()
	if len(a.pending) == 0 {
		a.mu.Unlock()
		return
	}
	drained := make(chan struct{})
	a.drained = drained
	a.mu.Unlock()
	select {
	case <-drained:
	case <-time.After(timeout):
	}
}
