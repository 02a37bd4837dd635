package dns

import (
	"github.com/supvisors/supvisors/internal/cluster/discovery"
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
	State      *state.Folder
	History    *history.Log
	Cluster    *clusternode.Cluster // Cluster is nil for a standalone daemon.
	NodeName   string
	Supervisor *supervisor.Supervisor
	Children   *child.System
	Directory  *discovery.Directory
}

// NewPart returns a part that is ready to be opened.
func NewPart(deps Deps) *Part { return &Part{deps: &deps} }

// Templates returns the writer of the template files, which roll-outs control.
func (p *Part) Templates() *Templates { return &p.templates }
