package supervisor

import (
	"context"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// StartAttached starts a user's command with the environment and the sandboxes that programs get. The command is not
// a process of the Supervisor, so the caller must end it before a shutdown or an upgrade.
func (s *Supervisor) StartAttached(ctx context.Context, cmd child.AttachedCommand) (*child.Attached, error) {
	return s.shared.StartAttached(ctx, cmd)
}

// RunMigration runs the prepare_once command of a program, which need not be loaded yet. The caller must end the
// command before a shutdown or an upgrade.
func (s *Supervisor) RunMigration(ctx context.Context, m child.Migration) error {
	return s.shared.RunMigration(ctx, m)
}

// LendRights gives a one-off command the rights of a program, until the caller calls release.
func (s *Supervisor) LendRights(cmd child.Once, spec *process.Spec) (_ child.Once, release func()) {
	return s.shared.LendRights(cmd, *spec)
}
