package dashboard

import (
	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/rpc"
)

// Deps holds the dependencies of the part.
type Deps struct {
	*base.Env
	*base.Hooks
	State       *state.Folder
	Table       *rpc.Table
	Cluster     *clusternode.Cluster // Cluster is nil for a standalone daemon.
	Scheduler   clusternode.Scheduler
	Supervisor  *supervisor.Supervisor
	Logs        api.LogAccess
	ProblemList doctor.Lister
	Versions    api.AppVersions
	Rollouts    Rollouts
	Theme       Theme
}

// NewPart returns a part that is ready to be opened.
func NewPart(deps Deps) *Part { return &Part{deps: &deps} }
