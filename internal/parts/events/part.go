package events

import (
	"cmp"
	"context"
	"log/slog"
	"net"
	"net/http"
	"time"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/auth"
	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/heartbeat"
	"github.com/supvisors/supvisors/internal/listener"
)

// The pauses between attempts to open the port of the event interface double from the first to the last.
const firstRetry, lastRetry = time.Second, 30 * time.Second

// Part serves the event interface of Supvisors (event_link) on a port of its own.
type Part struct {
	hub     *Hub // nil without a cluster
	link    config.EventLink
	address listener.Address
	gate    *auth.Gate
	login   config.Login // of the port of the node
	worker  *heartbeat.Worker
	log     *slog.Logger
}

// Open implements daemon.Part.
func (p *Part) Open(b *base.Base) error {
	if b.Cluster == nil {
		return nil
	}
	*p = Part{
		hub:     NewHub(),
		link:    b.Config.Supvisors.EventLink,
		worker:  b.Workers.Add("EventPublisher"),
		log:     b.Cluster.Log.Logger,
		address: listener.Address{Host: b.Config.Inet[0].Host, Port: eventPort(b.Config, b.Cluster.Options.Self)},
	}
	p.gate = b.Gate
	p.login = b.Config.Inet[0].Login
	if p.link == config.ZMQ && p.gate.Asks() {
		p.log.Warn("event_link=ZMQ asks for no login: every client that reaches its port gets all events; event_link=WS asks for a login", "port", p.address.Port)
	}
	b.AddAudience(audience{p.hub})
	return nil
}

// eventPort is what supvisors_list says about the node itself, else event_port, else the port after the one of HTTP.
func eventPort(cfg *config.Config, self string) int {
	for _, i := range cfg.Supvisors.Instances {
		if i.Identifier() == self {
			return i.EventPort
		}
	}
	return cmp.Or(cfg.Supvisors.EventPort, cfg.Inet[0].Port+1)
}

// audience are the clients of the hub.
type audience struct{ hub *Hub }

func (a audience) Wants(header string) bool {
	h, err := ParseHeader(header)
	return err == nil && a.hub.Wants(h)
}

func (a audience) Listens(header string) bool { return a.Wants(header) }

func (a audience) Publish(header string, body []byte) {
	if h, err := ParseHeader(header); err == nil {
		a.hub.Publish(h, body)
	}
}

func (a audience) Demand() <-chan struct{} { return a.hub.Demand() }

// Run lets clients in until ctx ends.
func (p *Part) Run(ctx context.Context) {
	switch {
	case p.hub == nil:
	case p.link == config.NoEventLink:
		p.worker.Set(heartbeat.Terminated)
	default:
		p.worker.Supervise(ctx, p.serve)
	}
}

// serve opens the port. One that cannot be opened, or fails, is tried again: the node does its work without it.
func (p *Part) serve(ctx context.Context) {
	for pause := firstRetry; ; pause = min(2*pause, lastRetry) {
		err := p.open(ctx)
		if ctx.Err() != nil {
			return
		}
		p.log.Error("event interface is not available", "event_link", p.link, "port", p.address.Port, "error", err,
			"retry", pause)
		select {
		case <-time.After(pause):
		case <-ctx.Done():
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
	ws := NewWebSocket(p.hub, p.log)
	callers := auth.Authenticator{Gate: p.gate, Login: p.login, Optional: true}
	ws.Require = func(h http.Handler) http.Handler {
		return callers.Protect(h, auth.Route{Door: caller.REST, Judges: true})
	}
	ws.Visible = func(r *http.Request) func([]byte) bool { return api.MessagesOf(caller.From(r.Context())) }
	serve := ws.Serve
	if p.link == config.ZMQ {
		serve = NewZMQ(p.hub, p.log).Serve
	}
	err = serve(ctx, ln)
	if ctx.Err() == nil { // it will be started again
		p.worker.Set(heartbeat.Terminated)
	}
	return err
}

// Close implements daemon.Part.
func (p *Part) Close() error { return nil }
