package port

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/net/netutil"

	"github.com/supvisors/supvisors/internal/access/auth"
	"github.com/supvisors/supvisors/internal/access/listener"
	"github.com/supvisors/supvisors/internal/access/listener/peercred"
	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
	"github.com/supvisors/supvisors/internal/daemon/statedir"
	"github.com/supvisors/supvisors/internal/lib/heartbeat"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/activitylog"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
	"github.com/supvisors/supvisors/rpc"
)

// Part opens the TCP ports and Unix sockets. A second daemon with the same configuration fails
// here, before it touches any file that the first daemon uses.
type Part struct {
	base.Idle
	*ports
}

// ports holds the state that the port and server parts share.
type ports struct {
	deps      *Deps
	listeners *listeners
}

// Open implements base.Part.
func (p *Part) Open() (err error) {
	deps := p.deps
	p.listeners, err = openListeners(deps)
	if err != nil {
		return err
	}
	if other := otherDaemon(deps); other != 0 {
		return fmt.Errorf("supervisord is already running, with pid %d and the same pidfile: shut it down first, "+
			"or give this one another pidfile", other)
	}
	credentials := readCredentials(deps.Config)
	deps.AddCredentials(func() []doctor.Credential { return credentials })
	deps.OnTick(func(bool) { deps.Sockets.MaintainFiles() })
	deps.OnRestart(func(ctx context.Context, next *config.Config) error {
		if err := configfiles.CheckTLS(next); err != nil {
			return err
		}
		return checkAddresses(ctx, deps.Config, next)
	})
	return nil
}

// Close implements base.Part.
func (p *Part) Close() error {
	if p.listeners != nil {
		p.listeners.close()
	}
	return nil
}

// ClientTLS returns the TLS that other ports of the node offer to clients, or nil if the node has no certificate.
func (p *Part) ClientTLS() *listener.TLSOptions { return p.listeners.clientTLS }

// otherDaemon returns the pid of a running daemon with the same pid file, or 0. A port or socket in use
// normally stops a second daemon, but a /tmp cleaner may have removed the socket.
func otherDaemon(deps *Deps) int {
	other := leftover.Daemon(deps.State.Path(statedir.ChildrenFile))
	// Several daemons may name the same state_dir, so the pid file must match as well.
	if deps.Config.StateDir() != "" {
		text, _ := os.ReadFile(deps.Config.Supervisord.Pidfile)
		if pid, err := strconv.Atoi(strings.TrimSpace(string(text))); err != nil || pid != other {
			return 0
		}
	}
	return other
}

// Server is the part that serves the HTTP routes that earlier parts have registered.
type Server struct {
	base.Idle
	*ports
	// cluster is nil for a standalone daemon.
	cluster    *clusternode.Cluster
	supervisor *supervisor.Supervisor
	// endStreams ends the streams that peers are reading from this node.
	endStreams func()
}

// Open implements base.Part.
func (s *Server) Open() error {
	deps := s.deps
	s.listeners.logMissingLogins()
	deps.Log.Info("RPC interface 'supervisor' initialized")
	if s.cluster != nil {
		s.listeners.verifyPeer = s.cluster.Verified
		s.endStreams = s.cluster.EndStreams
		deps.Log.Info("RPC interface 'supvisors' initialized")
	}
	deps.State.Started()
	return s.listeners.serve(deps.Routes())
}

// Yield implements base.Yielder.
func (s *Server) Yield(context.Context) {
	s.supervisor.DeferStarts()
	s.listeners.freeze(s.endStreams)
}

// Close implements base.Part.
func (s *Server) Close() error {
	s.listeners.close()
	return nil
}

// listeners holds the open ports and sockets of a session, and their HTTP servers.
type listeners struct {
	*Deps
	ctx   context.Context // base context of all requests
	stop  context.CancelCauseFunc
	list  []*openListener
	split *listener.Split // the first TCP port, or nil
	ports []*listener.Split
	// clients limits the connections to all listeners together.
	clients *listener.Clients
	// clientTLS is the result of loadClientTLS.
	clientTLS *listener.TLSOptions
	// verifyPeer is the middleware that admits only requests from cluster peers.
	verifyPeer func(http.Handler) http.Handler
	// close calls shutDown, at most once.
	close func()

	// xmlrpc is the heartbeat entry of XML-RPC. It is nil if no listener serves XML-RPC.
	xmlrpc *heartbeat.Worker
	// rest is the heartbeat entry of the REST API, with a sub-entry for each listener.
	rest    *heartbeat.Worker
	serving sync.WaitGroup
}

type openListener struct {
	base.Listener
	port          *listeners // the set that this listener belongs to
	authenticator auth.Authenticator
	ln            net.Listener
	server        *http.Server
	arrivals      *listener.PendingConns
	// isClosing is set when ln is closed for an upgrade, while the server still finishes its requests.
	isClosing atomic.Bool
}

// openListeners opens all configured ports and sockets. If one fails, it closes the others.
func openListeners(deps *Deps) (*listeners, error) {
	l := &listeners{Deps: deps, clients: listener.NewClients(), verifyPeer: rejectAll}
	l.ctx, l.stop = context.WithCancelCause(deps.Sockets.With(context.Background()))
	l.close = sync.OnceFunc(l.shutDown)
	if err := l.open(deps.Config); err != nil {
		l.close()
		return nil, err
	}
	return l, nil
}

// rejectAll is the peer middleware of a standalone node. It responds with 401 to every request.
func rejectAll(http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "Unauthorized", http.StatusUnauthorized)
	})
}

func (l *listeners) open(cfg *config.Config) (err error) {
	l.clientTLS, err = l.loadClientTLS(cfg)
	if err != nil {
		return err
	}
	names, own := auth.HostsOf(cfg), mainPortRest(cfg)
	for _, u := range cfg.Unix {
		ln, err := socketOf(u).Listen(l.ctx, l.Log.Logger)
		if err != nil {
			return err
		}
		l.addFull(base.Listener{
			InetServer: config.InetServer{Section: u.Section, Login: u.Login, GetActions: config.ConfirmActions},
			Rest:       own,
		}, listener.WithHost(l.clients.Listener(peercred.Listener(ln))))
	}
	for _, i := range cfg.Inet {
		ln, err := l.openPort(i)
		if err != nil {
			return err
		}
		l.addFull(base.Listener{InetServer: i, Rest: own, Names: names}, ln)
	}
	for i := range cfg.Rest {
		r := &cfg.Rest[i]
		ln, err := l.openRest(r)
		if err != nil {
			return err
		}
		l.append(base.Listener{InetServer: r.Server, IsRESTOnly: true, Rest: r, Names: names}, ln)
	}
	return nil
}

// addressesOf returns the ports and sockets that a configuration names.
func addressesOf(cfg *config.Config) (ports []listener.Address, sockets []listener.Unix) {
	for _, u := range cfg.Unix {
		sockets = append(sockets, socketOf(u))
	}
	for _, i := range cfg.Inet {
		ports = append(ports, addressOf(i))
	}
	for i := range cfg.Rest {
		if r := &cfg.Rest[i]; r.Socket != "" {
			sockets = append(sockets, restSocket(r))
		} else {
			ports = append(ports, restAddress(r))
		}
	}
	return ports, sockets
}

func socketOf(u config.UnixServer) listener.Unix {
	return listener.Unix{Path: u.File, Mode: fs.FileMode(u.Mode), UID: u.UID, GID: u.GID}
}

func addressOf(i config.InetServer) listener.Address {
	return listener.Address{Host: i.Host, Port: i.Port}
}

func restSocket(r *config.Rest) listener.Unix {
	return listener.Unix{Path: r.Socket, Mode: 0o700, UID: -1, GID: -1}
}

func restAddress(r *config.Rest) listener.Address {
	return listener.Address{Host: r.Server.Host, Port: r.Server.Port, IPv6: true}
}

// mainPortRest returns the REST options for the node's main listeners: the [rest] section, or nil if there is
// none.
func mainPortRest(cfg *config.Config) *config.Rest {
	for i := range cfg.Rest {
		if cfg.Rest[i].Server.Section == "rest" {
			return &cfg.Rest[i]
		}
	}
	return nil
}

// openRest opens a listener for REST clients.
func (l *listeners) openRest(r *config.Rest) (net.Listener, error) {
	if r.Socket != "" {
		ln, err := restSocket(r).Listen(l.ctx, l.Log.Logger)
		if err != nil {
			return nil, err
		}
		return listener.WithHost(l.limitRest(ln)), nil
	}
	secure, err := configfiles.ServerTLS(r.Server)
	if err != nil {
		return nil, err
	}
	ln, err := restAddress(r).Listen(l.ctx)
	if err != nil {
		return nil, err
	}
	ln = l.limitRest(ln)
	if secure != nil {
		return tls.NewListener(ln, secure), nil
	}
	if l.clientTLS == nil {
		return ln, nil
	}
	split := listener.NewSplit(ln, l.clientTLS, listener.FirstByteTimeout, l.Log.Logger)
	l.ports = append(l.ports, split)
	return split.HTTPListener(), nil
}

// limitRest applies the limits on connections to a socket that serves only the REST API.
func (l *listeners) limitRest(ln net.Listener) net.Listener {
	return l.clients.Listener(netutil.LimitListener(peercred.Listener(ln), listener.MaxRESTClients))
}

// openPort opens a TCP port. The first port is shared between HTTP and the gossip protocol.
func (l *listeners) openPort(i config.InetServer) (net.Listener, error) {
	secure, err := configfiles.ServerTLS(i)
	if err != nil {
		return nil, err
	}
	ln, err := addressOf(i).Listen(l.ctx)
	if err != nil {
		return nil, err
	}
	offered := l.Secure
	// On the port of the gossip, TLS options would shut out the peers of a cluster without certificates.
	hasGossip := l.split == nil && l.Config.Supvisors != nil
	if offered == nil && secure == nil && !hasGossip {
		offered = l.clientTLS
	}
	split := listener.NewSplit(l.clients.Listener(ln), offered, listener.FirstByteTimeout, l.Log.Logger)
	l.ports = append(l.ports, split)
	if l.split == nil {
		l.split = split
		// Hops wait here until the ingress part accepts them. Open fails only for a closed Split.
		_ = split.Hops.Open()
	} else {
		// Only the first port accepts gossip traffic.
		split.Streams.Close()
		split.Packets.Close()
	}
	web := split.HTTPListener()
	if secure != nil {
		return tls.NewListener(web, secure), nil
	}
	return listener.WithHost(web), nil
}

// loadClientTLS returns the node's TLS for the ports that have no certificate of their own. It has the cluster's
// certificate, or else that of the first port with certfile, and is nil if there is neither.
func (l *listeners) loadClientTLS(cfg *config.Config) (*listener.TLSOptions, error) {
	if l.Secure != nil {
		return listener.ClientTLSOptions(l.Secure.TLS), nil
	}
	for _, i := range cfg.Inet {
		if i.CertFile != "" {
			server, err := configfiles.ServerTLS(i)
			return listener.ClientTLSOptions(server), err
		}
	}
	return nil, nil
}

// addFull adds a listener that serves all interfaces, including XML-RPC.
func (l *listeners) addFull(at base.Listener, ln net.Listener) {
	l.xmlrpc = l.Workers.Add("XmlRpc")
	l.append(at, ln)
}

func (l *listeners) append(at base.Listener, ln net.Listener) {
	l.rest = l.Workers.Add("Rest", at.Section)
	at.RequiresLogin = l.Gate.HasUsers
	l.list = append(l.list, &openListener{Listener: at, port: l, authenticator: l.authenticatorOf(&at), ln: ln})
}

// authenticatorOf returns the authenticator for a listener. On a port without a login, browsers must use one of
// the node's host names or a name in allowed_hosts, which prevents DNS rebinding. A port with a login needs no
// such check, because a page from another origin has no credentials.
func (l *listeners) authenticatorOf(at *base.Listener) auth.Authenticator {
	socket := at.IsRESTOnly && at.Rest.Socket != ""
	a := auth.Authenticator{Gate: l.Gate, Login: at.Login, Unix: at.Names == nil || socket, IsLoginOptional: socket}
	if at.Username == "" && !a.Unix {
		a.AlwaysRequiresLogin = at.TokensOnly || at.IsRESTOnly && at.Rest.Guarded
		a.Hosts = &auth.KnownHosts{
			Names:   append(slices.Clone(at.Names), at.Host),
			Allowed: at.AllowedHosts,
			Log:     l.Log.Logger,
		}
	}
	return a
}

// logMissingLogins writes Supervisor's line for each server without a login. The users must have been loaded.
func (l *listeners) logMissingLogins() {
	for _, open := range l.list {
		if !open.IsRESTOnly && !open.HasLogin() && (open.authenticator.Unix || !l.Gate.RequiresLogin()) {
			l.Log.Log(context.Background(), activitylog.LevelCritical,
				"Server '"+open.Section+"' running without any HTTP authentication checking")
		}
	}
}

// serve starts an HTTP server on each listener.
func (l *listeners) serve(routes []base.Route) error {
	// With node certificates, clients on other hosts must use TLS.
	tlsOnly := l.Config.Supvisors != nil && l.Config.Supvisors.Identity
	for _, open := range l.list {
		h, err := open.handler(routes)
		if err != nil {
			return err
		}
		if tlsOnly && open.Port > 0 && !open.IsRESTOnly && !open.PlainHTTP {
			h = listener.RequireTLSForRemote(h)
		}
		open.server = listener.NewServer(open.withConnectionClose(h), l.Log.Logger)
		open.arrivals = listener.TrackPendingConns(open.server)
		open.server.BaseContext = func(net.Listener) context.Context { return l.ctx }
		serve := func(context.Context) {
			if err := open.server.Serve(open.ln); !errors.Is(err, http.ErrServerClosed) && !open.isClosing.Load() {
				l.Log.Error("server ended: " + err.Error())
			}
		}
		l.serving.Go(func() { heartbeat.Run(l.ctx, serve, l.rest.Sub(open.Section)) })
	}
	l.publishStatus(heartbeat.Started, heartbeat.Initialized)
	return nil
}

// withConnectionClose adds "Connection: close" to responses once the listener is closing, so that clients
// reconnect. If the server simply closed the connection, a request already in transit would be lost.
func (o *openListener) withConnectionClose(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if o.isClosing.Load() {
			w.Header().Set("Connection", "close")
		}
		h.ServeHTTP(w, r)
	})
}

// publishStatus sets the heartbeat status of the XML-RPC and REST servers.
func (l *listeners) publishStatus(statuses ...heartbeat.Status) {
	for _, s := range statuses {
		l.xmlrpc.Set(s)
		l.rest.Set(s)
	}
}

// freeze stops serving for an upgrade. New connections queue for the new binary, requests in progress finish,
// and long-running calls fail with rpc.ErrTryAgain. It calls endStreams to end the streams that can be closed
// at once.
func (l *listeners) freeze(endStreams func()) {
	for _, port := range l.ports {
		port.Drain(freezeTimeout)
	}
	for _, open := range l.list {
		open.isClosing.Store(true)
		open.ln.Close()
	}
	// Until Serve has returned, a connection may be accepted but not yet tracked.
	l.serving.Wait()
	for _, open := range l.list {
		open.arrivals.Wait(freezeTimeout)
	}
	endStreams()
	<-time.After(requestPause)
	end := func(timeout time.Duration) {
		ctx, cancel := context.WithTimeout(context.Background(), timeout)
		defer cancel()
		var all sync.WaitGroup
		for _, open := range l.list {
			// An error means that some requests are still running.
			all.Go(func() { _ = open.server.Shutdown(ctx) })
		}
		all.Wait()
	}
	end(freezeTimeout)
	l.stop(rpc.ErrTryAgain)
	end(listener.ShutdownTimeout)
	l.close()
}

// freezeTimeout is how long an upgrade waits for calls in progress before it cancels them.
const freezeTimeout = 100 * time.Millisecond

// requestPause is the time that a busy client gets to send its next request on an open connection.
const requestPause = 10 * time.Millisecond

// shutDown closes all listeners. It cancels streams and blocking calls, and lets other responses finish.
func (l *listeners) shutDown() {
	l.publishStatus(heartbeat.Terminating)
	l.stop(nil)
	ctx, cancel := context.WithTimeout(context.Background(), listener.ShutdownTimeout)
	defer cancel()
	for _, open := range l.list {
		if open.server != nil && open.server.Shutdown(ctx) != nil {
			// An error is ignored, because the connections are being discarded anyway.
			open.server.Close()
		}
		open.ln.Close()
	}
	l.serving.Wait()
	l.publishStatus(heartbeat.Terminated)
}

// checkAddresses verifies that the additional ports and sockets of the next configuration can be opened.
func checkAddresses(ctx context.Context, now, next *config.Config) error {
	ourPorts, ourSockets := addressesOf(now)
	ports, sockets := addressesOf(next)
	for _, a := range ports {
		if slices.Contains(ourPorts, a) {
			continue
		}
		ln, err := a.Listen(ctx)
		switch {
		case err == nil:
			ln.Close()
		case errors.Is(err, syscall.EADDRINUSE) &&
			slices.ContainsFunc(ourPorts, func(own listener.Address) bool { return own.Port == a.Port }):
			// This daemon itself holds the port, on another address, and releases it in the restart.
		default:
			return err
		}
	}
	for _, u := range sockets {
		if slices.ContainsFunc(ourSockets, func(own listener.Unix) bool { return own.Path == u.Path }) {
			continue
		}
		ln, err := u.Listen(ctx, slog.New(slog.DiscardHandler))
		if err != nil {
			return err
		}
		ln.Close()
	}
	return nil
}
