package app

import (
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/parts/access"
	"github.com/supvisors/supvisors/internal/parts/agent"
	"github.com/supvisors/supvisors/internal/parts/audit"
	"github.com/supvisors/supvisors/internal/parts/dashboard"
	"github.com/supvisors/supvisors/internal/parts/device"
	"github.com/supvisors/supvisors/internal/parts/events"
	"github.com/supvisors/supvisors/internal/parts/fleet"
	"github.com/supvisors/supvisors/internal/parts/manager"
	"github.com/supvisors/supvisors/internal/parts/member"
	"github.com/supvisors/supvisors/internal/parts/methods"
	"github.com/supvisors/supvisors/internal/parts/metrics"
	"github.com/supvisors/supvisors/internal/parts/notify"
	"github.com/supvisors/supvisors/internal/parts/owner"
	"github.com/supvisors/supvisors/internal/parts/pages"
	"github.com/supvisors/supvisors/internal/parts/port"
	"github.com/supvisors/supvisors/internal/parts/record"
	"github.com/supvisors/supvisors/internal/parts/rest"
	"github.com/supvisors/supvisors/internal/parts/services"
	"github.com/supvisors/supvisors/internal/parts/state"
)

// Parts returns the parts of the daemon, in the order in which they are opened. They are closed in reverse.
func Parts() []base.Part {
	plan, certificates, node, membership := member.Parts()
	ports, server := port.Parts()
	return []base.Part{
		&state.Part{},
		&record.Part{},
		&access.Part{},
		plan,
		certificates,
		ports, // before anything touches files that a daemon with the same configuration uses
		&owner.Part{},
		&manager.Part{}, // needs the names of the node, for users and logs
		node,
		&fleet.Part{},
		&notify.Part{}, // before the methods, which test its receivers
		&methods.Part{},
		&audit.Part{}, // closed after those that act
		&events.Part{},
		&rest.Part{},
		&pages.Part{},
		&dashboard.Part{},
		&device.Part{},
		&agent.Part{},
		&services.Part{}, // writes its files before programs start
		&metrics.Part{},
		server,
		membership, // last, as only its Run ends what it begins
	}
}
