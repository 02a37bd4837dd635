package deploy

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

// releaseVariable is the environment variable that passes the release number to a release's commands and
// programs.
const releaseVariable = "SUPERVISOR_RELEASE"

// runCommand runs the prepare or prepare_once command in the folder of a release. The output goes to a log file
// and to the clients that follow the roll-out.
func (r *releases) runCommand(
	ctx context.Context, section config.Release, option, line string, v rollout.Version,
) error {
	if line == "" {
		return nil
	}
	env := []string{releaseVariable + "=" + strconv.Itoa(v.Number)}
	for _, e := range r.deps.Supervisor.Loaded().Supervisord.Environment {
		env = append(env, e.Name+"="+e.Value.Reveal())
	}
	var grace time.Duration
	if option == migrationOption {
		grace = migrationGrace
	}
	log := &outputLog{path: r.path(section.Name, filepath.Join(logsFolder, fmt.Sprintf("%d.%s.log", v.Number, option)))}
	output := &lineSplitter{emit: func(lines []string) {
		r.output.add(rollout.NewSubject(rollout.Release, section.Name), v, lines)
		log.add(lines)
	}}
	err := r.deps.Children.RunOnce(ctx, child.Once{
		Section: "release:" + section.Name,
		Option:  option,
		Line:    line,
		Env:     env,
		User:    section.User,
		Dir:     filepath.Join(section.Path, folderOf(v.Number)),
		Limit:   time.Duration(section.PrepareTimeout) * time.Second,
		Grace:   grace,
		Output:  output.write,
	})
	output.flush()
	logErr := log.close()
	if logErr != nil {
		r.deps.Log.Warn("the output of "+option+" cannot be kept", "error", logErr)
	}
	switch {
	case err == nil:
		return nil
	case logErr != nil || log.written == 0:
		return fmt.Errorf("%s: %w", option, err)
	}
	return fmt.Errorf("%s: %w\nthat node has the output in %s", option, err, log.path)
}
