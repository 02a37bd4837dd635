package problems

import (
	"github.com/supvisors/supvisors/internal/access/auth"
	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
	"github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/internal/state/history/crash"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// Deps holds the dependencies of the part.
type Deps struct {
	*base.Env
	*base.Hooks
	State      *state.Folder
	History    *history.Log
	Crashes    *crash.Store
	Gate       *auth.Gate
	Cluster    *clusternode.Cluster // Cluster is nil for a standalone daemon.
	Scheduler  clusternode.Scheduler
	Loader     *configfiles.Loader
	Leases     child.Leases // Leases is nil for a standalone daemon.
	Supervisor *supervisor.Supervisor
	Children   *child.System
	// LastRollouts returns the last roll-out of each subject, without blocking.
	LastRollouts func() []rollout.Rollout
}

func (d *Deps) setsFolder() doctor.SetsFolder {
	return doctor.SetsFolder(d.State.Path(configfiles.SetsFolder))
}
