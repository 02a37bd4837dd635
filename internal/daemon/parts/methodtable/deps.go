package methodtable

import (
	"context"

	"github.com/supvisors/supvisors/internal/access/auth"
	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/api/drain"
	"github.com/supvisors/supvisors/internal/api/supvisors"
	"github.com/supvisors/supvisors/internal/api/why"
	"github.com/supvisors/supvisors/internal/cluster/discovery"
	"github.com/supvisors/supvisors/internal/config"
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

// Deps holds the dependencies of the part. [api.Deps] describes those that the part only passes on.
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
	Disabled   *supvisors.Disabilities
	Members    api.Members
	Problems   doctor.Lister
	Examine    func(context.Context) doctor.List
	Receivers  api.Receivers

	AppMethods     []rpc.Method
	Rollouts       api.Rollouts
	CatchUp        func() string
	AppData        api.AppData
	Certificates   api.Certificates
	Traffic        api.Traffic
	AppliedIngress func() (options config.Ingress, obstacle string)

	// ClusterParts is the zero value for a standalone daemon.
	ClusterParts ClusterParts
}

// ClusterParts holds the dependencies on the parts that only a node of a cluster has.
type ClusterParts struct {
	Owners        api.Owners
	Membership    drain.Membership
	CheckRestarts func(context.Context) error
}

// NewPart returns a part that is ready to be opened.
func NewPart(deps Deps) *Part { return &Part{deps: &deps} }

// Table returns the table of all RPC methods.
func (p *Part) Table() *rpc.Table { return p.table }

// ProcessExplainer returns the function that explains the state of a process of this node.
func (p *Part) ProcessExplainer() why.ProcessExplainer {
	return api.NewProcessExplainer(p.apiDeps)
}

// Directory returns the directory for service discovery.
func (p *Part) Directory() *discovery.Directory { return p.apiDeps.Directory }

// CheckLoops returns the result of checking that the daemon's main loops are still responsive.
func (p *Part) CheckLoops() health.Check { return p.checkLoops() }
