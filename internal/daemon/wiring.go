package daemon

import (
	"encoding/json"

	"github.com/supvisors/supvisors/internal/daemon/actionlog"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
	"github.com/supvisors/supvisors/internal/daemon/health"
	"github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// A Wiring creates the parts of the daemon and opens them through opener, in the order of their dependencies. The
// daemon calls it at each start, restart and in-place upgrade.
type Wiring func(env *base.Env, hooks *base.Hooks, opener Opener) error

// An Opener receives the parts that a Wiring creates.
type Opener interface {
	// Open restores the part's state after an in-place upgrade, and opens the part. The daemon runs the parts after
	// the Wiring has returned, and closes them in reverse order, including a part whose Open has failed.
	Open(base.Part) error
	// SetComponents passes the results of the parts to the daemon. A Wiring must call it before it opens a part
	// that serves requests.
	SetComponents(Components)
}

// Components holds the results of the parts that the daemon itself uses, for example to handle signals.
type Components struct {
	State      *state.Folder
	Actions    *actionlog.Recorder
	Loader     *configfiles.Loader
	Supervisor *supervisor.Supervisor
	Children   *child.System
	Topology   clusternode.Topology
	// CaughtUp is closed when the node has fetched the deployments that it missed, so that programs may start.
	CaughtUp <-chan struct{}
	// CheckLoops checks that the daemon's main loops are still responsive.
	CheckLoops func() health.Check
}

// partOpener implements Opener for a session.
type partOpener struct {
	session *session
	// frozen holds the state from the previous binary, by the result of base.Freezer.FrozenAs.
	frozen map[string]json.RawMessage
}

// Open implements Opener.
func (o partOpener) Open(part base.Part) error {
	o.session.parts = append(o.session.parts, part)
	if f, ok := part.(base.Freezer); ok && o.frozen[f.FrozenAs()] != nil {
		if err := f.Thaw(o.frozen[f.FrozenAs()]); err != nil {
			return err
		}
	}
	return part.Open()
}

// SetComponents implements Opener.
func (o partOpener) SetComponents(c Components) { o.session.Components = c }
