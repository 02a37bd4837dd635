package deploy

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// migrate runs the prepare_once commands that planSetMigrations has chosen, and ends at the first failure.
func (s *sets) migrate(ctx context.Context, t rollout.Task) error {
	switch r := &t.Rollout; {
	case r.Migrator == "":
		return nil
	case len(r.Migrations) == 0:
		return errMigrationsDroppedBy07
	}
	name := t.Rollout.Subject.Name()
	cfg, err := s.readWithSet(config.Set{Name: name, Dir: s.dir(name, t.Version)})
	if err != nil {
		return fmt.Errorf("%s: %w", migrationOption, err)
	}
	s.commands.awaitSettings(ctx)
	output := s.commands.openOutput(t.Rollout.Subject, t.Version, s.path(name, logsFolder), migrationOption)
	return output.close(s.commands.guardMigration(ctx, t, func(ctx context.Context) error {
		for _, program := range t.Rollout.Migrations {
			err := s.runMigration(ctx, cfg, program, output.write)
			output.flush()
			if err != nil {
				return fmt.Errorf("%s of %s: %w", migrationOption, program, err)
			}
		}
		return nil
	}))
}

// runMigration runs the prepare_once command of one program of cfg.
func (s *sets) runMigration(
	ctx context.Context, cfg *config.Config, program process.Namespec, output func([]byte),
) error {
	g, _ := cfg.Group(program.Group)
	specs := g.FirstSpecs()
	i := slices.IndexFunc(specs, func(spec *process.Spec) bool { return programOf(spec) == program })
	if i < 0 {
		return errors.New("the node's own files have changed, and it lacks the program now: apply again")
	}
	return s.local.Supervisor.RunMigration(ctx, child.Migration{
		Spec:    *specs[i],
		IsInSet: s.local.Supervisor.IsDefinedBySet(g),
		Grace:   rollout.MigrationGrace,
		Output:  output,
	})
}
