package audit

import (
	"github.com/supvisors/supvisors/internal/daemon/actionlog"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	statefolder "github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/internal/state/history"
)

// Deps holds the dependencies of the part.
type Deps struct {
	*base.Env
	*base.Hooks
	State   *statefolder.Folder
	History *history.Log
	Actions *actionlog.Recorder
	Cluster *clusternode.Cluster // Cluster is nil for a standalone daemon.
}

// NewPart returns a part that is ready to be opened.
func NewPart(deps Deps) *Part {
	return &Part{deps: &deps, topology: clusternode.NewTopology(deps.Cluster)}
}
