package ingress

import (
	"github.com/supvisors/supvisors/internal/access/auth"
	"github.com/supvisors/supvisors/internal/access/listener"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// Deps holds the dependencies of the part.
type Deps struct {
	*base.Env
	*base.Hooks
	State      *state.Folder
	Gate       *auth.Gate
	Cluster    *clusternode.Cluster // Cluster is nil for a standalone daemon.
	Scheduler  clusternode.Scheduler
	Supervisor *supervisor.Supervisor
	Children   *child.System
	// Port is where other nodes connect. It is nil if the daemon has no TCP port.
	Port *listener.Split
	// IsExclusive is false if another daemon uses the state folder.
	IsExclusive bool
}
