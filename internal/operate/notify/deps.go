package notify

import (
	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	statefolder "github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// Deps holds the dependencies of the part.
type Deps struct {
	*base.Env
	*base.Hooks
	State       *statefolder.Folder
	History     *history.Log
	Cluster     *clusternode.Cluster // Cluster is nil for a standalone daemon.
	Scheduler   clusternode.Scheduler
	Supervisor  *supervisor.Supervisor
	ProblemList doctor.Lister
	Children    *child.System
}

// NewPart returns a part that is ready to be opened.
func NewPart(deps Deps) *Part {
	return &Part{deps: &deps, topology: clusternode.NewTopology(deps.Cluster), connect: connect}
}
