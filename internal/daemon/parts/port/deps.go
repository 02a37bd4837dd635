package port

import (
	"github.com/supvisors/supvisors/internal/access/auth"
	"github.com/supvisors/supvisors/internal/access/listener"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// Deps holds the dependencies of the part.
type Deps struct {
	*base.Env
	*base.Hooks
	State *state.Folder
	Gate  *auth.Gate
	// Secure enables TLS with the node's certificate. It is nil for a node without a certificate.
	Secure *listener.TLSOptions
}

// NewPart returns the part that opens the ports and sockets.
func NewPart(deps Deps) *Part { return &Part{ports: &ports{deps: &deps}} }

// FirstPort returns the first TCP port, which gossip shares with HTTP. It returns nil if there is no TCP port.
func (p *Part) FirstPort() *listener.Split { return p.listeners.split }

// NewServer returns the part that serves the routes of all earlier parts. c is nil for a standalone daemon.
func NewServer(p *Part, c *clusternode.Cluster, sup *supervisor.Supervisor) *Server {
	return &Server{ports: p.ports, cluster: c, supervisor: sup, endStreams: func() {}}
}
