package fleet

import (
	"context"
	"fmt"
	"path/filepath"
	"strconv"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/rollout"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// run runs the command of an option in the folder of a release.
func (r *releases) run(ctx context.Context, section config.Release, option, line string, v rollout.Version) error {
	if line == "" {
		return nil
	}
	env := []string{"SUPERVISOR_RELEASE=" + strconv.Itoa(v.Number)}
	for _, e := range r.base.Supervisor.Loaded().Supervisord.Environment {
		env = append(env, e.Name+"="+e.Value.Reveal())
	}
	var grace time.Duration
	if option == migrationOption {
		grace = migrationGrace
	}
	err := r.base.Children.RunOnce(ctx, child.Once{Section: "release:" + section.Name, Option: option, Line: line, Env: env, User: section.User,
		Dir: filepath.Join(section.Path, folderOf(v.Number)), Limit: time.Duration(section.PrepareTimeout) * time.Second, Grace: grace})
	if err != nil {
		return fmt.Errorf("%s: %w", option, err)
	}
	return nil
}
