package metrics

import (
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/apps/ingress/route"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// Deps holds the dependencies of the part.
type Deps struct {
	*base.Env
	*base.Hooks
	Cluster     *clusternode.Cluster // Cluster is nil for a standalone daemon.
	Scheduler   clusternode.Scheduler
	Supervisor  *supervisor.Supervisor
	ProblemList doctor.Lister
	// Versions returns the state of each configuration set, release and app on this node. It does not block.
	Versions func() []rollout.LocalVersion
	// CertificateExpiries returns, by domain, when the certificates of the ingress expire.
	CertificateExpiries func() map[string]time.Time
	// CopyAges returns, by app, the age of the copy of the data that is live on this node.
	CopyAges func() map[string]time.Duration
	// Requests returns the counts of the requests that have entered at this node.
	Requests func() []route.ProgramCounts
}

// NewPart returns a part that is ready to be opened.
func NewPart(deps Deps) *Part { return &Part{deps: &deps} }
