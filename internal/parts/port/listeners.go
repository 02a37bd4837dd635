// Package port opens the ports and sockets of the daemon, and lets clients in.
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

	"github.com/supvisors/supvisors/internal/auth"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/heartbeat"
	"github.com/supvisors/supvisors/internal/listener"
	"github.com/supvisors/supvisors/internal/listener/peercred"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
	"github.com/supvisors/supvisors/rpc"
)

// port is the part that opens the ports and sockets. A second daemon with the same configuration ends here, before it touches what the first one uses.
type port struct {
	base.Idle
	*ports
}

// ports are what port and server share.
type ports struct {
	base      *base.Base
	listeners *listeners
}

// Parts returns the parts that open the ports, before others, and let clients in, after them.
func Parts() (opened, served base.Part) {
	p := &ports{}
	return &port{ports: p}, &server{ports: p}
}

// Open implements Part.
func (p *port) Open(b *base.Base) (err error) {
	p.base = b
	p.listeners, err = openListeners(b)
	if err != nil {
		return err
	}
	b.Port = p.listeners.split
	if other := otherDaemon(b); other != 0 {
		return fmt.Errorf("supervisord runs already, with pid %d and the same pidfile: shut it down first, or give this one another pidfile", other)
	}
	b.OnTick(func(bool) { b.Sockets.Tend() })
	b.OnRestart(func(ctx context.Context, next *config.Config) error {
		if err := base.CheckTLS(next); err != nil {
			return err
		}
		return checkAddresses(ctx, b.Config, next)
	})
	return nil
}

// Close implements Part.
func (p *port) Close() error {
	if p.listeners != nil {
		p.listeners.close()
	}
	return nil
}

// otherDaemon returns the pid of a daemon that runs with the same pid file, 0 for none. Usually its port or socket keeps a second one from starting, but
// programs that clean up remove sockets.
func otherDaemon(b *base.Base) int {
	other := leftover.Daemon(b.State.Path(base.RecordsFile))
	if b.Config.StateDir() != "" { // several may name the same one
		text, _ := os.ReadFile(b.Config.Supervisord.Pidfile)
		if pid, err := strconv.Atoi(strings.TrimSpace(string(text))); err != nil || pid != other {
			return 0
		}
	}
	return other
}

// server is the part that lets clients in, to all that the parts before serve.
type server struct {
	base.Idle
	*ports
}

// Open implements Part.
func (s *server) Open(b *base.Base) error {
	if b.Cluster != nil {
		s.listeners.verified = b.Cluster.Verified
	}
	s.listeners.logMissingLogins()
	b.Log.Info("RPC interface 'supervisor' initialized")
	if b.Cluster != nil {
		b.Log.Info("RPC interface 'supvisors' initialized")
	}
	b.State.Started()
	return s.listeners.serve(b.Routes)
}

// Yield implements Yielder.
func (s *server) Yield(context.Context) {
	s.base.Supervisor.Yield()
	endStreams := func() {}
	if s.base.Cluster != nil {
		endStreams = s.base.Cluster.EndStreams
	}
	s.listeners.freeze(endStreams)
}

// Close implements Part.
func (s *server) Close() error {
	s.listeners.close()
	return nil
}

// listeners are the open ports and sockets of a session, and the servers behind them.
type listeners struct {
	*base.Base
	ctx      context.Context // of all requests
	stop     context.CancelCauseFunc
	list     []*openListener
	split    *listener.Split // of the first TCP port; nil without one
	ports    []*listener.Split
	verified func(http.Handler) http.Handler // lets through the peers
	close    func()                          // see end

	xmlrpc  *heartbeat.Worker // nil when no listener has it
	rest    *heartbeat.Worker // with a part for each listener: all have it
	serving sync.WaitGroup
}

type openListener struct {
	base.Listener
	port          *listeners // to which it belongs
	authenticator auth.Authenticator
	ln            net.Listener
	server        *http.Server
	arrivals      *listener.Arrivals
	leaving       atomic.Bool // ln was closed, and the server still answers
}

// openListeners opens all ports and sockets of the configuration, or none.
func openListeners(b *base.Base) (*listeners, error) {
	l := &listeners{Base: b, verified: nobody}
	l.ctx, l.stop = context.WithCancelCause(b.Sockets.With(context.Background()))
	l.close = sync.OnceFunc(l.end)
	if err := l.open(b.Config); err != nil {
		l.close()
		return nil, err
	}
	return l, nil
}

// nobody is a peer of a node without a cluster.
func nobody(http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "Unauthorized", http.StatusUnauthorized)
	})
}

func (l *listeners) open(cfg *config.Config) error {
	names, own := auth.HostsOf(cfg), ownRest(cfg)
	for _, u := range cfg.Unix {
		ln, err := socketOf(u).Listen(l.ctx, l.Log.Logger)
		if err != nil {
			return err
		}
		l.add(base.Listener{
			InetServer: config.InetServer{Section: u.Section, Login: u.Login, GetActions: config.ConfirmActions},
			Rest:       own,
		}, listener.WithHost(peercred.Listener(ln)))
	}
	for _, i := range cfg.Inet {
		ln, err := l.openPort(i)
		if err != nil {
			return err
		}
		l.add(base.Listener{InetServer: i, Rest: own, Names: names}, ln)
	}
	for i := range cfg.Rest {
		r := &cfg.Rest[i]
		ln, err := l.openRest(r)
		if err != nil {
			return err
		}
		l.append(base.Listener{InetServer: r.Server, Alone: true, Rest: r, Names: names}, ln)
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

// ownRest are the options of REST on the node's own port: those of [rest], nil without it.
func ownRest(cfg *config.Config) *config.Rest {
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
		return netutil.LimitListener(peercred.Listener(ln), listener.RestClients), nil
	}
	secure, err := base.ServerTLS(r.Server)
	if err != nil {
		return nil, err
	}
	ln, err := restAddress(r).Listen(l.ctx)
	if err != nil {
		return nil, err
	}
	ln = netutil.LimitListener(peercred.Listener(ln), listener.RestClients)
	if secure != nil {
		ln = tls.NewListener(ln, secure)
	}
	return ln, nil
}

// openPort opens a TCP port; the first one is shared with gossip.
func (l *listeners) openPort(i config.InetServer) (net.Listener, error) {
	secure, err := base.ServerTLS(i)
	if err != nil {
		return nil, err
	}
	ln, err := addressOf(i).Listen(l.ctx)
	if err != nil {
		return nil, err
	}
	split := listener.NewSecureSplit(ln, l.Secure, listener.Silence, l.Log.Logger)
	l.ports = append(l.ports, split)
	if l.split == nil {
		l.split = split
	} else { // gossip has no business there
		split.Streams.Close()
		split.Packets.Close()
	}
	web := &portListener{Listener: split.HTTP, split: split}
	if secure != nil {
		return tls.NewListener(web, secure), nil
	}
	return listener.WithHost(web), nil
}

// portListener closes the whole port with its HTTP side.
type portListener struct {
	net.Listener
	split *listener.Split
}

func (p *portListener) Close() error { return p.split.Close() }

// add adds a listener for everything.
func (l *listeners) add(at base.Listener, ln net.Listener) {
	l.xmlrpc = l.Workers.Add("XmlRpc")
	l.append(at, ln)
}

func (l *listeners) append(at base.Listener, ln net.Listener) {
	l.rest = l.Workers.Add("Rest", at.Section)
	at.Asks = l.Gate.Asks
	l.list = append(l.list, &openListener{Listener: at, port: l, authenticator: l.authenticatorOf(&at), ln: ln})
}

// authenticatorOf returns what settles the callers of a listener. Without a login, browsers must call a port by one of its names or those of allowed_hosts: a
// login is enough, for a page of another name has none.
func (l *listeners) authenticatorOf(at *base.Listener) auth.Authenticator {
	socket := at.Alone && at.Rest.Socket != ""
	a := auth.Authenticator{Gate: l.Gate, Login: at.Login, Unix: at.Names == nil || socket, Optional: socket}
	if at.Username == "" && !a.Unix {
		a.Guarded = at.Alone && at.Rest.Guarded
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
		if !open.Alone && open.Username == "" && (open.authenticator.Unix || !l.Gate.Asks()) {
			l.Log.Log(context.Background(), supervisor.LevelCritical,
				"Server '"+open.Section+"' running without any HTTP authentication checking")
		}
	}
}

// serve lets clients in.
func (l *listeners) serve(routes []base.Route) error {
	tlsOnly := l.Config.Supvisors != nil && l.Config.Supvisors.Identity // for other hosts
	for _, open := range l.list {
		h, err := open.handler(routes)
		if err != nil {
			return err
		}
		if tlsOnly && open.Port > 0 && !open.Alone && !open.PlainHTTP {
			h = plainFromHere(h)
		}
		open.server = listener.NewServer(open.lastAnswers(h), l.Log.Logger)
		open.arrivals = listener.Track(open.server)
		open.server.BaseContext = func(net.Listener) context.Context { return l.ctx }
		serve := func(context.Context) {
			if err := open.server.Serve(open.ln); !errors.Is(err, http.ErrServerClosed) && !open.leaving.Load() {
				l.Log.Error("server ended: " + err.Error())
			}
		}
		l.serving.Go(func() { heartbeat.Run(l.ctx, serve, l.rest.Sub(open.Section)) })
	}
	l.publishStatus(heartbeat.Started, heartbeat.Initialized)
	return nil
}

// lastAnswers tells clients that the listener is closed, and that they have to connect anew: to close a connection on which the next request is on its way
// would lose that.
func (o *openListener) lastAnswers(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if o.leaving.Load() {
			w.Header().Set("Connection", "close")
		}
		h.ServeHTTP(w, r)
	})
}

// publishStatus tells where all listeners together stand.
func (l *listeners) publishStatus(statuses ...heartbeat.Status) {
	for _, s := range statuses {
		l.xmlrpc.Set(s)
		l.rest.Set(s)
	}
}

// freeze has new clients wait for the next image of the daemon, finishes the answers that are under way, and tells those who wait longer to ask again.
// endStreams ends those that need no patience.
func (l *listeners) freeze(endStreams func()) {
	for _, port := range l.ports {
		port.Drain(freezePatience)
	}
	for _, open := range l.list {
		open.leaving.Store(true)
		open.ln.Close()
	}
	l.serving.Wait() // until then, a connection may have been accepted and not be known
	for _, open := range l.list {
		open.arrivals.Wait(freezePatience)
	}
	endStreams()
	<-time.After(requestPause)
	end := func(patience time.Duration) {
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		defer cancel()
		var all sync.WaitGroup
		for _, open := range l.list {
			all.Go(func() { _ = open.server.Shutdown(ctx) }) // an error means that some go on
		}
		all.Wait()
	}
	end(freezePatience)
	l.stop(rpc.ErrTryAgain)
	end(listener.Goodbye)
	l.close()
}

// freezePatience is how long calls may take that an upgrade does not cut short.
const freezePatience = 100 * time.Millisecond

// requestPause is how long a client that asks without pause may take for its next request on the same connection.
const requestPause = 10 * time.Millisecond

// end shuts all clients out: streams and calls that wait end, the other answers are finished.
func (l *listeners) end() {
	l.publishStatus(heartbeat.Terminating)
	l.stop(nil)
	ctx, cancel := context.WithTimeout(context.Background(), listener.Goodbye)
	defer cancel()
	for _, open := range l.list {
		if open.server != nil && open.server.Shutdown(ctx) != nil {
			open.server.Close() // an error concerns a connection that is being thrown away
		}
		open.ln.Close()
	}
	l.serving.Wait()
	l.publishStatus(heartbeat.Terminated)
}

// checkAddresses opens, for a moment, the ports and sockets that the next configuration needs beside those of this one.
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
			// this daemon has it, at another address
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
