package server

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/apps/ingress/control"
	"github.com/supvisors/supvisors/internal/apps/ingress/proxy"
	"github.com/supvisors/supvisors/internal/apps/ingress/route"
)

const (
	// closingGrace replaces control.IdleGrace if there is no successor. It lets requests in transit arrive.
	closingGrace = 250 * time.Millisecond
	// retirePollPeriod is how often a retired ingress checks whether it is done, as http.Server.Shutdown does.
	retirePollPeriod = 20 * time.Millisecond
)

var errRetired = errors.New("this ingress process no longer accepts connections")

// A server connects the public ports and the hops of other nodes to the proxy.
type server struct {
	proxy     *proxy.Proxy
	accessLog *accessLog
	// Clients and other nodes have separate limits, so that a flood at this node leaves its replicas reachable.
	clients, hops     *frontend
	clientTLS, hopTLS *tls.Config
	// isRetired changes only while mu is held.
	isRetired atomic.Bool
	// finished is closed when the server has retired and its requests have ended.
	finished chan struct{}

	mu            sync.Mutex
	ports         map[control.Scheme]net.Listener
	accepting     sync.WaitGroup
	retireTimeout time.Duration
}

func newServer(settings control.Settings, l limits) *server {
	s := &server{accessLog: newAccessLog(), finished: make(chan struct{})}
	config := proxy.Config{TrustedProxies: settings.TrustedProxies, HasHTTPS: settings.HasHTTPS, MaxRequests: l.conns}
	if settings.HasAccessLog {
		config.LogAccess = s.accessLog.add
	}
	s.proxy = proxy.New(config)
	s.clientTLS = s.proxy.TLSConfig()
	s.hopTLS = s.proxy.HopTLSConfig()
	s.clients = newFrontend(s.proxy, l, &s.isRetired)
	s.hops = newFrontend(http.HandlerFunc(s.proxy.ServeHop), l.forHops(), &s.isRetired)
	return s
}

func (s *server) setTable(table *route.Table) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.retireTimeout = control.RetireTimeout(table)
	return s.proxy.SetTable(*table)
}

// setPorts accepts connections on these sockets from now on. Open connections are not affected.
func (s *server) setPorts(schemes []control.Scheme, sockets []control.Socket) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.isRetired.Load() {
		return errRetired
	}
	s.closePorts()
	for i, scheme := range schemes {
		ln, err := sockets[i].Listener()
		if err != nil {
			return err
		}
		s.ports[scheme] = ln
		var secure *tls.Config
		if scheme == control.HTTPS {
			secure = s.clientTLS
		}
		s.accepting.Go(func() { s.clients.serveListener(ln, secure) })
	}
	return nil
}

// closePorts closes the listeners, and waits until every accepted connection has been passed to the HTTP server. The
// caller must hold mu.
func (s *server) closePorts() {
	for _, ln := range s.ports {
		ln.Close()
	}
	s.ports = map[control.Scheme]net.Listener{}
	s.accepting.Wait()
}

// duplicatePorts returns descriptors of the ports. The caller must close them, even after an error.
func (s *server) duplicatePorts() (schemes []control.Scheme, sockets []control.Socket, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.isRetired.Load() {
		return nil, nil, errRetired
	}
	for scheme, ln := range s.ports {
		socket, err := control.Duplicate(ln.(syscall.Conn))
		if err != nil {
			return schemes, sockets, err
		}
		schemes = append(schemes, scheme)
		sockets = append(sockets, socket)
	}
	return schemes, sockets, nil
}

func (s *server) serveHop(socket control.Socket) error {
	conn, err := socket.Conn()
	if err == nil {
		s.hops.serveConn(conn, s.hopTLS)
	}
	return err
}

// retire closes the ports, and finishes the requests in the background. Further calls do nothing.
func (s *server) retire(hasSuccessor bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.isRetired.Load() {
		return
	}
	s.isRetired.Store(true)
	s.closePorts()
	grace := closingGrace
	if hasSuccessor {
		grace = control.IdleGrace
	}
	go s.finish(grace, s.retireTimeout)
}

// finish disconnects idle clients after grace, and the streams after the last request. It gives up after timeout.
func (s *server) finish(grace, timeout time.Duration) {
	defer close(s.finished)
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()

	// Closing an idle connection could lose a request in transit. A busy client gets "Connection: close" instead.
	graceCtx, endGrace := context.WithTimeout(ctx, grace)
	defer endGrace()
	pollUntil(graceCtx, func() bool { return s.clients.conns.size()+s.hops.conns.size() == 0 })

	var closing sync.WaitGroup
	closing.Go(func() { s.clients.shutDown(ctx) })

	// Another ingress cannot know whether a request on a broken connection has reached the replica. So it is left to
	// that ingress to close its idle connections, which it does after a second unless it hangs.
	lastBusy := time.Now()
	awaitPeers := func(countConns func() int) {
		pollUntil(ctx, func() bool {
			if s.proxy.OpenRequests() > 0 {
				lastBusy = time.Now()
				return false
			}
			return countConns() == 0 || time.Since(lastBusy) >= control.IdleGrace
		})
	}
	awaitPeers(s.hops.conns.countIdle)
	s.proxy.Close()
	awaitPeers(s.hops.conns.size) // A connection may still have been sending the end of a response.
	s.hops.shutDown(ctx)
	closing.Wait()
}

// pollUntil waits for at least one period, and then until isDone returns true or ctx is done.
func pollUntil(ctx context.Context, isDone func() bool) {
	for {
		time.Sleep(retirePollPeriod)
		if isDone() || ctx.Err() != nil {
			return
		}
	}
}
