package supervisor

import (
	"context"

	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// StartAttached starts a user's command with the environment and the sandboxes that programs get. The command is not
// a process of the Supervisor, so the caller must end it before a shutdown or an upgrade.
func (s *Supervisor) StartAttached(ctx context.Context, cmd child.AttachedCommand) (*child.Attached, error) {
	return s.shared.StartAttached(ctx, cmd)
}
