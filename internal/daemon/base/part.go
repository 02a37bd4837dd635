// Package base has what the parts of the daemon, and the commands beside it, have in common.
package base

import (
	"context"
	"encoding/json"

	"github.com/supvisors/supvisors/internal/cluster"
)

// Part is a part of the daemon: the state folder, the port, the process manager, an API. The daemon opens its parts in the order of their list, runs them
// together, and closes them in reverse, whether the start failed or the session has ended. A part does not know the others: what it has for them, it
// puts into the Base.
type Part interface {
	// Open makes what can fail and registers what the part contributes. It starts nothing.
	Open(*Base) error
	// Run works until ctx ends.
	Run(ctx context.Context)
	// Close gives back what Open took, also after an Open that failed.
	Close() error
}

// Idle is for a part that has nothing to run or nothing to close.
type Idle struct{}

// Run implements Part.
func (Idle) Run(context.Context) {}

// Close implements Part.
func (Idle) Close() error { return nil }

// Yielder is a Part that has to end its work with clients or peers for an upgrade in place while all parts still run. They yield in the order of their list.
type Yielder interface {
	Part
	Yield(ctx context.Context)
}

// Pauser is a Part with work that an upgrade in place must not interrupt.
type Pauser interface {
	Part
	// PauseForUpgrade waits for the end of such work, and begins no more of it until resume is called. Several pauses
	// may overlap. If ctx ends first, the error says what the part is busy with, and the part is not paused.
	PauseForUpgrade(ctx context.Context) (resume func(), err error)
}

// Freezer is a Part that another image of the daemon goes on with after an upgrade in place.
type Freezer interface {
	Part
	// FrozenAs names what Freeze returns among the state that one image leaves to the next. The name stays in all releases.
	FrozenAs() string
	// Freeze comes in place of Close.
	Freeze(ctx context.Context) (json.RawMessage, error)
	// Thaw comes before Open if the image before has left something.
	Thaw(json.RawMessage) error
}

// Member is a Part that has a say in how the node joins its cluster. It is asked before there is a node, and closed even if Open never came.
type Member interface {
	Part
	Joining(*Base) (Joining, error)
}

// Joining is how the node joins its cluster. The zero value is as the configuration has it.
type Joining struct {
	Standing    cluster.Standing // Serving, Reserved or Withdrawn
	Secret      string           // "" means the secret in the configuration
	Peers       []string         // host:port of those to be met first, beside those of the configuration
	Stereotypes []string         // of the node, in addition to those in the configuration
}

// FrozenSupervisor is what the process manager is called among the state that one image leaves to the next.
const FrozenSupervisor = "supervisor"
