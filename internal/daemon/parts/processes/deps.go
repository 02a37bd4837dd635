package processes

import (
	"context"

	"github.com/supvisors/supvisors/internal/access/auth"
	"github.com/supvisors/supvisors/internal/api/supvisors"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
	"github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/internal/state/history/crash"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
)

// Deps holds the dependencies of the part.
type Deps struct {
	*base.Env
	*base.Hooks
	State    *state.Folder
	Marks    *logfile.TimeIndex // Marks is nil if the history is not stored on disk.
	Crashes  *crash.Store
	Gate     *auth.Gate
	Loader   *configfiles.Loader
	NodeName string
	Leases   child.Leases // Leases is nil for a standalone daemon.
	// AdmitApp returns an error if no process of an app may start on this node.
	AdmitApp func(app string) error
	// RemoteStates reports the states of processes on other nodes. It is nil for a standalone daemon.
	RemoteStates supervisor.RemoteStates
	Replicas     supervisor.ReplicaScheduler
	AppSecrets   func(app string) []child.AppSecret
	AwaitSecrets func(context.Context) error
	// ChildRecords lists the children for the next daemon. It is nil if they are not recorded.
	ChildRecords *leftover.File
	// Leftovers are the processes that a killed daemon has left running.
	Leftovers []leftover.Child
	// IsExclusive is false if another daemon is known to use the same state folder.
	IsExclusive bool
}

// NewPart returns a part that is ready to be opened.
func NewPart(deps Deps) *Part { return &Part{deps: &deps} }

// Supervisor returns the process manager.
func (p *Part) Supervisor() *supervisor.Supervisor { return p.supervisor }

// Children returns the system that spawns and reaps child processes.
func (p *Part) Children() *child.System { return p.children }

// Disabled returns the stored list of disabled programs.
func (p *Part) Disabled() *supvisors.Disabilities { return p.disabled }

// applyConfig activates the users of a configuration that was just reread, and passes it to the other parts.
func (p *Part) applyConfig(cfg *config.Config) {
	p.children.WithholdFromApps(cfg.Credentials)
	p.deps.Gate.Configure(cfg, p.deps.NodeName)
	p.deps.EmitReread(cfg)
}
