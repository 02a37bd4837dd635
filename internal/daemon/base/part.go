package base

import (
	"context"
	"encoding/json"
)

// A Part is a component of the daemon, such as the state folder, the process manager or an API.
//
// The daemon opens its parts one after the other and runs them concurrently. It closes them in reverse order, both at
// shutdown and after a failed start. A part receives its dependencies through its constructor, and offers its results
// through accessor methods, which are valid after Open has succeeded.
type Part interface {
	// Open does the setup that can fail, and registers the part's callbacks with Hooks. It starts no programs.
	Open() error
	// Run does the part's work until ctx is done.
	Run(ctx context.Context)
	// Close releases the resources that Open acquired. It is also called after Open has failed.
	Close() error
}

// Idle can be embedded in a part that has nothing to do in Run or Close.
type Idle struct{}

// Run implements Part.
func (Idle) Run(context.Context) {}

// Close implements Part.
func (Idle) Close() error { return nil }

// A Yielder is a Part that must finish its work with clients or peers before an in-place upgrade.
type Yielder interface {
	Part
	// Yield is called while all parts still run, in the order in which the parts were opened.
	Yield(ctx context.Context)
}

// A Finisher is a Part with work that needs the programs, and so must end before a shutdown stops them.
type Finisher interface {
	Part
	// Finish is called at a shutdown, but not at a restart, while all parts and programs still run. It must have a
	// deadline.
	Finish(ctx context.Context)
}

// A Pauser is a Part with work that an in-place upgrade must not interrupt.
type Pauser interface {
	Part
	// PauseForUpgrade waits for uninterruptible work to finish, and starts no more of it until resume is called.
	// Several pauses may overlap. If ctx is done first, the error describes the work, and the part is not paused.
	PauseForUpgrade(ctx context.Context) (resume func(), err error)
}

// A Freezer is a Part that passes its state to the new binary in an in-place upgrade.
type Freezer interface {
	Part
	// FrozenAs returns the JSON key under which the part's state is passed on. The key must be the same in all
	// releases.
	FrozenAs() string
	// Freeze is called instead of Close during an upgrade, and returns the state for the new binary.
	Freeze(ctx context.Context) (json.RawMessage, error)
	// Thaw restores the state from the previous binary. It is called before Open, and only if there is such state.
	Thaw(json.RawMessage) error
}

// FrozenSupervisor is the JSON key under which an in-place upgrade passes on the state of the process manager.
const FrozenSupervisor = "supervisor"
