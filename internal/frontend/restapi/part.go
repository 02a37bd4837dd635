package restapi

import (
	"context"
	"net/http"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/api/supvisors"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/lib/build"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/rest"
)

// Part serves the REST API and its event stream on the node's ports and on dedicated REST listeners.
type Part struct {
	deps *Deps
}

// Open implements base.Part.
func (p *Part) Open() error {
	deps := p.deps
	stream := rest.NewStream()
	stream.Visible = func(r *http.Request) func([]byte) bool { return api.MessageFilter(caller.From(r.Context())) }
	deps.AddSubscriber(subscribers{Stream: stream})
	if deps.Cluster == nil {
		deps.OnChange(supvisors.LocalEvents(deps.Config.Supervisord.Identifier, stream))
	}
	gateway := func(l *base.Listener) (http.Handler, error) {
		cfg := rest.Config{
			Table:   deps.Table,
			Version: build.Version,
			Events:  stream,
			Observe: deps.CallObserver("rest"),
			Log:     deps.Log.Logger,
		}
		if l.Rest != nil {
			cfg.Rich = l.Rest.Rich
			cfg.Origins = l.Rest.Origins
		}
		if l.IsRESTOnly {
			cfg.Prefix = l.Rest.Prefix
		} else {
			cfg.RawRoutes = rawRoutes(deps.Table)
		}
		return rest.New(cfg)
	}
	patterns := base.PatternsBelow(rest.Roots())
	for _, root := range rest.Roots() {
		patterns = append(patterns, "//"+root+"/*") // The gateway redirects a client whose base URL ends with a slash.
	}
	deps.HandleAt(base.REST|base.SelfAuthorizing, func(l *base.Listener) (http.Handler, error) {
		if l.IsRESTOnly {
			return nil, nil
		}
		return gateway(l)
	}, patterns...)
	deps.HandleAt(base.REST|base.SelfAuthorizing, func(l *base.Listener) (http.Handler, error) {
		if !l.Serves("supvisors") {
			return nil, nil
		}
		return dedicatedHandler(l, gateway)
	}, "*")
	return nil
}

// dedicatedHandler returns the fallback handler of a REST listener. It redirects the root path to the Swagger
// UI.
func dedicatedHandler(l *base.Listener, gateway func(*base.Listener) (http.Handler, error)) (http.Handler, error) {
	served, err := gateway(l)
	if err != nil {
		return nil, err
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/":
			w.Header().Set("Location", "swagger/") // relative, because a proxy may add a path prefix
			w.WriteHeader(http.StatusFound)
		case "":
			http.Redirect(w, r, l.Rest.Prefix+"/swagger/", http.StatusFound)
		default:
			served.ServeHTTP(w, r)
		}
	}), nil
}

// subscribers adapts the REST event stream for the daemon. The stream buffers all events except statistics for
// reconnecting clients.
type subscribers struct{ *rest.Stream }

func (a subscribers) Listens(header string) bool { return a.Listening(header) }

// Run implements base.Part.
func (*Part) Run(context.Context) {}

// Close implements base.Part.
func (*Part) Close() error { return nil }
