package appsocket

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"os"
	"sync"

	"golang.org/x/net/netutil"

	"github.com/supvisors/supvisors/internal/access/listener"
	"github.com/supvisors/supvisors/internal/access/listener/peercred"
)

// maxConnections limits the connections of one socket, so that an app cannot use up the daemon's file descriptors.
const maxConnections = 16

// socket is a Unix socket with its HTTP server. It can be opened again after it was closed.
type socket struct {
	address listener.Unix
	handler http.Handler
	log     *slog.Logger
	// begunOpens and finishedOpens count the calls of open. Part.mu guards them.
	begunOpens, finishedOpens int

	mu      sync.Mutex
	server  *http.Server // server is nil while the socket is closed.
	serving sync.WaitGroup
}

// open creates the socket if it is closed or has lost its file. It does nothing after ctx has ended.
func (s *socket) open(ctx context.Context) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, err := os.Lstat(s.address.Path); err == nil && s.server != nil || ctx.Err() != nil {
		return nil
	}
	s.shutDown()
	ln, err := s.address.Listen(ctx, s.log)
	if err != nil {
		return err
	}
	ln = listener.WithHost(netutil.LimitListener(peercred.Listener(ln), maxConnections))
	server := listener.NewServer(s.handler, s.log)
	server.BaseContext = func(net.Listener) context.Context { return ctx }
	// Idle connections would count against the limit, and Supervisor's client fails if the server closes one.
	server.SetKeepAlivesEnabled(false)
	s.server = server
	s.serving.Go(func() {
		if err := server.Serve(ln); !errors.Is(err, http.ErrServerClosed) {
			s.log.Error("server for event listeners has ended", "socket", s.address.Path, "error", err)
		}
	})
	return nil
}

// closeUnless closes the socket unless it is needed. The check holds the lock, so a concurrent open is never undone.
func (s *socket) closeUnless(isNeeded func(listener.Unix) bool) (isClosed bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.server != nil && !isNeeded(s.address) {
		s.shutDown()
	}
	return s.server == nil
}

// shutDown closes the socket and lets the responses in progress finish. The caller holds mu.
func (s *socket) shutDown() {
	if s.server == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), listener.ShutdownTimeout)
	defer cancel()
	if err := s.server.Shutdown(ctx); err != nil {
		s.server.Close()
	}
	s.serving.Wait()
	s.server = nil
}
