package horizon

import (
	"github.com/supvisors/supvisors/internal/access/auth/key"
	"github.com/supvisors/supvisors/internal/api/supvisors"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// Deps holds the dependencies of the part.
type Deps struct {
	*base.Env
	*base.Hooks
	State      *state.Folder
	Keys       *key.Keys            // Keys is nil if the keys could not be loaded.
	Cluster    *clusternode.Cluster // Cluster is nil for a standalone daemon.
	Supervisor *supervisor.Supervisor
	Disabled   *supvisors.Disabilities
	// ContainerID returns the ID by which a process is presented as a container.
	ContainerID func(process.Info) string
	// ReachedPeers returns which peers the last reachability probe has reached, or nil.
	ReachedPeers func() map[string]bool
}

// RegistrationPart loads the node's stored registration. It opens before the cluster, because the registration
// decides how the node joins.
type RegistrationPart struct {
	base.Idle
	deps    *Deps
	part    *Part
	joining clusternode.Joining
}

// NewRegistration returns a RegistrationPart that is ready to be opened.
func NewRegistration(env *base.Env, hooks *base.Hooks, folder *state.Folder) *RegistrationPart {
	return &RegistrationPart{deps: &Deps{Env: env, Hooks: hooks, State: folder}, part: &Part{}}
}

// Open implements base.Part.
func (p *RegistrationPart) Open() (err error) {
	p.joining, err = p.part.loadRegistration(p.deps)
	return err
}

// Joining returns how the node joins its cluster. It returns the zero value if the agent API is off.
func (p *RegistrationPart) Joining() clusternode.Joining { return p.joining }

// Close implements base.Part. It closes the event log only if the daemon failed to start before Part was opened.
func (p *RegistrationPart) Close() error {
	if p.part.isOpened {
		return nil
	}
	return p.part.Close()
}

// NewPart returns the part that serves the agent API. When it opens, it takes over the registration's event log.
func NewPart(registration *RegistrationPart, deps Deps) *Part {
	registration.part.deps = &deps
	return registration.part
}
