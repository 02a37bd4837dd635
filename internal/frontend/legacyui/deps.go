package legacyui

import (
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/rpc"
)

// Deps holds the dependencies of the part.
type Deps struct {
	*base.Env
	*base.Hooks
	Table      *rpc.Table
	Cluster    *clusternode.Cluster // Cluster is nil for a standalone daemon.
	Scheduler  clusternode.Scheduler
	Supervisor *supervisor.Supervisor
}

// NewPart returns a part that is ready to be opened.
func NewPart(deps Deps) *Part { return &Part{deps: &deps} }

// Branding returns the software name, and the URL paths of the icon and the style sheets that the user has configured.
func (p *Part) Branding() (name, icon string, styles []string) {
	return p.themeName, p.themeIcon, p.themeStyles
}
