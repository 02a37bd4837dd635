package methodtable

import (
	"github.com/supvisors/supvisors/internal/access/auth"
	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/cluster/discovery"
	"github.com/supvisors/supvisors/internal/daemon/actionlog"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
	"github.com/supvisors/supvisors/internal/daemon/health"
	"github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/internal/state/history/catalog"
	"github.com/supvisors/supvisors/internal/state/history/crash"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
	"github.com/supvisors/supvisors/rpc"
)

// Deps holds the dependencies of the part.
type Deps struct {
	*base.Env
	*base.Hooks
	State      *state.Folder
	History    *history.Log
	Actions    *actionlog.Recorder
	Catalog    *catalog.Catalog
	Marks      *logfile.TimeIndex // Marks is nil if the history is not stored on disk.
	Crashes    *crash.Store
	Gate       *auth.Gate
	Cluster    *clusternode.Cluster // Cluster is nil for a standalone daemon.
	Scheduler  clusternode.Scheduler
	NodeName   string
	Loader     *configfiles.Loader
	Supervisor *supervisor.Supervisor
	Disabled   *api.Disabilities
	// Service holds the implementations that other parts contribute to the RPC methods. Open fills in the remaining
	// fields.
	Service api.Deps
}

// NewPart returns a part that is ready to be opened.
func NewPart(deps Deps) *Part { return &Part{deps: &deps} }

// Table returns the table of all RPC methods.
func (p *Part) Table() *rpc.Table { return p.table }

// Service returns the complete dependencies of the RPC methods.
func (p *Part) Service() api.Deps { return p.deps.Service }

// ProcessExplainer returns the function that explains the state of a process of this node.
func (p *Part) ProcessExplainer() api.ProcessExplainer {
	return api.NewProcessExplainer(p.deps.Service)
}

// Directory returns the directory for service discovery.
func (p *Part) Directory() *discovery.Directory { return p.deps.Service.Directory }

// CheckLoops returns the result of checking that the daemon's main loops are still responsive.
func (p *Part) CheckLoops() health.Check { return p.checkLoops() }
