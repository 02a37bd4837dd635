package leases

import (
	"github.com/supvisors/supvisors/internal/cluster/node/enroll"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// Deps holds the dependencies of the part.
type Deps struct {
	*base.Env
	*base.Hooks
	State   *state.Folder
	History *history.Log
	Cluster *clusternode.Cluster
	// Identity is nil for a node without a certificate.
	Identity *enroll.Manager

	// supervisor and children are set by Connect.
	supervisor *supervisor.Supervisor
	children   *child.System
	// sets is set by ConnectSets.
	sets Sets
}

// NewPart returns a part that is ready to be opened.
func NewPart(deps Deps) *Part { return &Part{deps: &deps} }

// Connect supplies the process manager, which opens later because it needs the leases. It must be called before the
// daemon serves requests.
func (p *Part) Connect(sup *supervisor.Supervisor, children *child.System) {
	p.deps.supervisor = sup
	p.deps.children = children
}

// ConnectSets supplies the roll-outs, which open after the process manager. It must be called before Run.
func (p *Part) ConnectSets(sets Sets) { p.deps.sets = sets }
