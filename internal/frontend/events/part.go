package events

import (
	"cmp"
	"context"
	"log/slog"
	"net"
	"net/http"
	"time"

	"golang.org/x/net/netutil"

	"github.com/supvisors/supvisors/internal/access/auth"
	"github.com/supvisors/supvisors/internal/access/listener"
	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/heartbeat"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
)

// The delay between attempts to open the event port doubles from firstRetry up to lastRetry.
const firstRetry, lastRetry = time.Second, 30 * time.Second

// Part serves the event interface of Supvisors (event_link) on a dedicated port.
type Part struct {
	deps    *Deps
	hub     *Hub
	link    config.EventLink
	address listener.Address
	gate    *auth.Gate
	login   config.Login // the credentials of the node's HTTP port
	worker  *heartbeat.Worker
	log     *slog.Logger
}

// Open implements base.Part.
func (p *Part) Open() error {
	deps := p.deps
	*p = Part{
		deps:   deps,
		hub:    NewHub(),
		link:   deps.Config.Supvisors.EventLink,
		worker: deps.Workers.Add("EventPublisher"),
		log:    deps.Cluster.Log.Logger,
		address: listener.Address{
			Host: deps.Config.Inet[0].Host,
			Port: eventPort(deps.Config, deps.Cluster.Options.Self),
		},
	}
	p.gate = deps.Gate
	p.login = deps.Config.Inet[0].Login
	if p.link == config.ZMQ && (p.gate.RequiresLogin() || deps.Config.Inet[0].TokensOnly) {
		p.log.Warn("event_link=ZMQ asks for no login: every client that reaches its port gets all events; event_link=WS asks for a login", "port", p.address.Port)
	}
	deps.AddSubscriber(subscribers{hub: p.hub})
	return nil
}

// eventPort returns this node's event port from supvisors_list, else event_port, else the HTTP port plus one.
func eventPort(cfg *config.Config, self string) int {
	for _, i := range cfg.Supvisors.Instances {
		if i.Identifier() == self {
			return i.EventPort
		}
	}
	return cmp.Or(cfg.Supvisors.EventPort, cfg.Inet[0].Port+1)
}

// subscribers adapts a Hub to the daemon's publisher, which names headers by string.
type subscribers struct{ hub *Hub }

func (a subscribers) Wants(header string) bool {
	h, err := ParseHeader(header)
	return err == nil && a.hub.Wants(h)
}

func (a subscribers) Listens(header string) bool { return a.Wants(header) }

func (a subscribers) Publish(header string, body []byte) {
	if h, err := ParseHeader(header); err == nil {
		a.hub.Publish(h, body)
	}
}

func (a subscribers) Demand() <-chan struct{} { return a.hub.Demand() }

// Run serves event clients until ctx is done.
func (p *Part) Run(ctx context.Context) {
	if p.link == config.NoEventLink {
		p.worker.Set(heartbeat.Terminated)
		return
	}
	p.worker.Supervise(ctx, p.serve)
}

// serve runs the event server and retries with backoff if it fails. The node keeps working without the event
// port.
func (p *Part) serve(ctx context.Context) {
	for pause := firstRetry; ; pause = min(2*pause, lastRetry) {
		err := p.open(ctx)
		if ctx.Err() != nil {
			return
		}
		p.log.Error("event interface is not available", "event_link", p.link, "port", p.address.Port, "error", err,
			"retry", pause)
		if !wakeup.Sleep(ctx, pause) {
			return
		}
	}
}

func (p *Part) open(ctx context.Context) error {
	p.worker.Set(heartbeat.Started)
	ln, err := p.address.Listen(ctx)
	if err != nil {
		p.worker.Set(heartbeat.InitializationFailed)
		return err
	}
	p.worker.Set(heartbeat.Initialized)
	p.log.Info("event interface is open", "event_link", p.link, "port", ln.Addr().(*net.TCPAddr).Port)
	// The servers' own limits ignore the limit of open files, and connections that are still in their TLS handshake.
	ln = netutil.LimitListener(ln, listener.DescriptorShare(8, maxClients+2*maxRefused))
	ws := NewWebSocket(p.hub, p.log)
	callers := auth.Authenticator{Gate: p.gate, Login: p.login, IsLoginOptional: true}
	callers.AlwaysRequiresLogin = p.deps.Config.Inet[0].TokensOnly
	ws.Require = func(h http.Handler) http.Handler {
		return p.requireTLSForLogins(callers.Protect(h, auth.Route{API: caller.REST, AuthorizesItself: true}))
	}
	ws.Visible = func(r *http.Request) func([]byte) bool { return api.MessageFilter(caller.From(r.Context())) }
	serve := ws.Serve
	if p.link == config.ZMQ {
		serve = NewZMQ(p.hub, p.log).Serve
	} else if p.deps.TLS != nil {
		ln = listener.NewSplit(ln, p.deps.TLS, handshakeTimeout, p.log).HTTPListener()
	}
	err = serve(ctx, ln)
	if ctx.Err() == nil { // serve will retry
		p.worker.Set(heartbeat.Terminated)
	}
	return err
}

// requireTLSForLogins applies the rule of the node's HTTP port to clients that log in: with the cluster's
// certificates, other hosts must use TLS. Supvisors' own client has neither a login nor TLS.
func (p *Part) requireTLSForLogins(h http.Handler) http.Handler {
	if !p.deps.Config.Supvisors.Identity || p.deps.Config.Inet[0].PlainHTTP {
		return h
	}
	secured := listener.RequireTLSForRemote(h)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") == "" {
			h.ServeHTTP(w, r)
			return
		}
		secured.ServeHTTP(w, r)
	})
}

// Close implements base.Part.
func (p *Part) Close() error { return nil }
