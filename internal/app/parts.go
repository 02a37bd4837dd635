package app

import (
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/parts/access"
	"github.com/supvisors/supvisors/internal/parts/api"
	"github.com/supvisors/supvisors/internal/parts/audit"
	"github.com/supvisors/supvisors/internal/parts/balena"
	"github.com/supvisors/supvisors/internal/parts/cluster"
	"github.com/supvisors/supvisors/internal/parts/dashboard"
	"github.com/supvisors/supvisors/internal/parts/deploy"
	"github.com/supvisors/supvisors/internal/parts/dns"
	"github.com/supvisors/supvisors/internal/parts/events"
	"github.com/supvisors/supvisors/internal/parts/history"
	"github.com/supvisors/supvisors/internal/parts/horizon"
	"github.com/supvisors/supvisors/internal/parts/leases"
	"github.com/supvisors/supvisors/internal/parts/legacyui"
	"github.com/supvisors/supvisors/internal/parts/metrics"
	"github.com/supvisors/supvisors/internal/parts/notify"
	"github.com/supvisors/supvisors/internal/parts/port"
	"github.com/supvisors/supvisors/internal/parts/restapi"
	"github.com/supvisors/supvisors/internal/parts/state"
	"github.com/supvisors/supvisors/internal/parts/supervisor"
)

// Parts returns the parts of the daemon, in the order in which they are opened. They are closed in reverse.
func Parts() []base.Part {
	plan, certificates, node, membership := cluster.Parts()
	ports, server := port.Parts()
	return []base.Part{
		&state.Part{},
		&history.Part{},
		&access.Part{},
		plan,
		certificates,
		ports, // before anything touches files that a daemon with the same configuration uses
		&leases.Part{},
		&supervisor.Part{}, // needs the names of the node, for users and logs
		node,
		&deploy.Part{},
		&notify.Part{}, // before the methods, which test its receivers
		&api.Part{},
		&audit.Part{}, // closed after those that act
		&events.Part{},
		&restapi.Part{},
		&legacyui.Part{},
		&dashboard.Part{},
		&balena.Part{},
		&horizon.Part{},
		&dns.Part{}, // writes its files before programs start
		&metrics.Part{},
		server,
		membership, // last, as only its Run ends what it begins
	}
}
