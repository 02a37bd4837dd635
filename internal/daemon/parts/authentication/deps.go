package authentication

import (
	"github.com/supvisors/supvisors/internal/access/auth"
	"github.com/supvisors/supvisors/internal/daemon/actionlog"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// Deps holds the dependencies of the part.
type Deps struct {
	*base.Env
	*base.Hooks
	State   *state.Folder
	Actions *actionlog.Recorder

	// gate is set by Open.
	gate *auth.Gate
	// cluster, topology and supervisor are set by Connect. cluster is nil for a standalone daemon.
	cluster    *clusternode.Cluster
	topology   clusternode.Topology
	supervisor *supervisor.Supervisor
}

// NewPart returns a part that is ready to be opened.
func NewPart(deps Deps) *Part {
	deps.topology = clusternode.NewTopology(nil) // The part knows no peers until Connect.
	return &Part{deps: &deps}
}

// Gate returns the gate that checks logins, roles and tokens.
func (p *Part) Gate() *auth.Gate { return p.deps.gate }

// Connect supplies the cluster and the process manager, which open later because they need the gate. It must be
// called before the daemon serves requests.
func (p *Part) Connect(c *clusternode.Cluster, sup *supervisor.Supervisor) {
	p.deps.cluster = c
	p.deps.topology = clusternode.NewTopology(c)
	p.deps.supervisor = sup
}
