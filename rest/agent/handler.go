package agent

import (
	"cmp"
	"log/slog"
	"net/http"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/rest/internal/door"
	"github.com/supvisors/supvisors/rest/internal/respond"
)

// Config is what a Handler serves, and to whom. Only Agent is needed.
type Config struct {
	Agent Agent
	// Organization is the organization of the node and of all its applications; "" is supvisors.
	Organization string
	// InputNames are variables that users may set although they are refused to them (input_names).
	InputNames []string
	// NodeGone404 has GET /node answer 404 when the node is not registered (node_gone_404).
	NodeGone404 bool

	Door
	Log *slog.Logger // nil is slog.Default()
}

// Door admits clients without a key (Login, TrustLoopback and Hosts, Origins), and limits how long a body may take (BodyTimeout).
type Door = door.Door

// Handler is an http.Handler.
type Handler struct {
	cfg           Config
	authenticator *door.Authenticator
	routes        *door.Table[route]
}

// New returns the agent API of a node. The error is an origin that is none.
func New(cfg Config) (*Handler, error) {
	cfg.Organization = cmp.Or(cfg.Organization, "supvisors")
	cfg.Log = cmp.Or(cfg.Log, slog.Default())
	authenticator, err := door.New(cfg.Door, cfg.Log)
	if err != nil {
		return nil, err
	}
	h := &Handler{cfg: cfg, authenticator: authenticator, routes: door.NewTable[route]()}
	for i := range routes {
		h.routes.Add(routes[i].path, routes[i].verb, &routes[i])
	}
	return h, nil
}

// Roots returns the first segments of all paths of this API.
func Roots() []string {
	return []string{"status", "node", "attribute", "service", "agreement", "trust", "publickey", "eventlog"}
}

// Owns reports whether a path is one of this API.
//
// Deprecated: give a router the paths below Roots.
func Owns(path string) bool {
	path, rooted := strings.CutPrefix(path, "/")
	root, _, _ := strings.Cut(path, "/")
	return rooted && slices.Contains(Roots(), root)
}

// ServeHTTP implements http.Handler.
func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.Header().Set("Cache-Control", "no-cache, no-store, must-revalidate")
	w.Header().Set("Pragma", "no-cache, no-store")
	c := &call{w: w, r: r, cfg: &h.cfg, authenticator: h.authenticator, agent: h.cfg.Agent, route: &none}
	if h.authenticator.Refuses(r) {
		c.fail(errOrigin)
		return
	}
	match := h.routes.Find(r)
	if match.Path == "" {
		c.fail(errNoPath)
		return
	}
	c.params = match.Params
	if match.Route != nil {
		c.route = match.Route
		if err := c.do(h); err != nil {
			c.fail(err)
		}
		return
	}
	if !respond.Options(w, r, match.Allow) {
		c.fail(errNoVerb)
	}
}

// call is one request on its way.
type call struct {
	w             http.ResponseWriter
	r             *http.Request
	cfg           *Config
	authenticator *door.Authenticator
	agent         Agent
	*route
	params map[string]string // of the path, escaped
	client
}

// do checks what the caller may do, and does it.
func (c *call) do(h *Handler) (err error) {
	c.client, err = h.client(c.r)
	if err != nil {
		return &refusal{status: http.StatusUnauthorized, text: "Unauthorized: " + err.Error()}
	}
	if c.scope < c.needs() {
		return errReader
	}
	if c.registered && !c.agent.Node().Registered {
		return &NotRegistered{}
	}
	return c.run(c)
}
