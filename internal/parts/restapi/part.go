package restapi

import (
	"context"
	"net/http"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/build"
	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/rest"
)

// Part serves REST and its stream of events, on the ports of the node and at listeners of its own.
type Part struct{}

// Open implements daemon.Part.
func (Part) Open(b *base.Base) error {
	stream := rest.NewStream()
	stream.Visible = func(r *http.Request) func([]byte) bool { return api.MessagesOf(caller.From(r.Context())) }
	b.AddAudience(audience{stream})
	if b.Cluster == nil {
		b.OnChange(api.LocalEvents(b.Config.Supervisord.Identifier, stream))
	}
	gateway := func(l *base.Listener) (http.Handler, error) {
		cfg := rest.Config{
			Table:   b.Table,
			Version: build.Version,
			Events:  stream,
			Observe: b.Observe("rest"),
			Log:     b.Log.Logger,
		}
		if l.Rest != nil {
			cfg.Rich = l.Rest.Rich
			cfg.Origins = l.Rest.Origins
		}
		if l.Alone {
			cfg.Prefix = l.Rest.Prefix
		}
		return rest.New(cfg)
	}
	b.HandleAt(base.REST|base.Judges, func(l *base.Listener) (http.Handler, error) {
		if l.Alone {
			return nil, nil
		}
		return gateway(l)
	}, base.Below(rest.Roots())...)
	b.HandleAt(base.REST|base.Judges, func(l *base.Listener) (http.Handler, error) {
		if !l.Serves("supvisors") {
			return nil, nil
		}
		return alone(l, gateway)
	}, "*")
	return nil
}

// alone is what a listener for REST clients serves that no other part does. Its first page is that of Swagger.
func alone(l *base.Listener, gateway func(*base.Listener) (http.Handler, error)) (http.Handler, error) {
	served, err := gateway(l)
	if err != nil {
		return nil, err
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/":
			w.Header().Set("Location", "swagger/") // relative: a proxy may add a prefix
			w.WriteHeader(http.StatusFound)
		case "":
			http.Redirect(w, r, l.Rest.Prefix+"/swagger/", http.StatusFound)
		default:
			served.ServeHTTP(w, r)
		}
	}), nil
}

// audience are the clients of the stream. What they may have missed is kept for them, but for statistics.
type audience struct{ *rest.Stream }

func (a audience) Listens(header string) bool { return a.Listening(header) }

// Run implements daemon.Part.
func (Part) Run(context.Context) {}

// Close implements daemon.Part.
func (Part) Close() error { return nil }
