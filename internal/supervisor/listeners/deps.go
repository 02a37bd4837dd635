package listeners

import (
	"io"
	"log/slog"

	"github.com/supvisors/supvisors/internal/supervisor/event"
)

// Deps holds what a Pool needs from the daemon.
type Deps struct {
	// Server is the daemon's identifier, which listeners receive in the header of each event.
	Server string
	Bus    *event.Bus
	// Accepts selects the events that the pool may receive. If it is nil, the pool receives all events of its types.
	Accepts func(event.Event) bool
	Log     *slog.Logger
	// Stdout receives the output of a result handler that prints. Its Write method must not block.
	Stdout io.Writer
}
