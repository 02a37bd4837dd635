package balena

import (
	"github.com/supvisors/supvisors/internal/access/auth/key"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// Deps holds the dependencies of the part.
type Deps struct {
	*base.Env
	*base.Hooks
	State      *state.Folder
	Keys       *key.Keys            // Keys is nil if the keys could not be loaded.
	Cluster    *clusternode.Cluster // Cluster is nil for a standalone daemon.
	Scheduler  clusternode.Scheduler
	Loader     *configfiles.Loader
	Supervisor *supervisor.Supervisor
	Children   *child.System
}

// NewPart returns a part that is ready to be opened.
func NewPart(deps Deps) *Part { return &Part{deps: &deps} }

// ContainerID returns the ID by which the device API presents a process as a container.
func (p *Part) ContainerID(info process.Info) string { return p.containerID(info) }

// ReachedPeers returns which peers the last reachability probe has reached. It returns nil if the device API is off.
func (p *Part) ReachedPeers() map[string]bool {
	if p.reachedPeers == nil {
		return nil
	}
	return p.reachedPeers()
}
