package deploy

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strconv"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/rollout"
	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// afterOption names the option whose command one node runs when a version is in use everywhere.
const afterOption = "after"

// versionCommand is the prepare, prepare_once or after command of a release or an app.
type versionCommand struct {
	section      config.Release
	app          *config.App // app is nil for a release.
	option, line string
}

// awaitSettings returns the cluster's settings. A node that has just started may learn of a version before it has the
// secrets for it, so it waits up to peerStartupWait to join the cluster.
func (d *driver) awaitSettings(ctx context.Context) settings.Set {
	ctx, cancel := context.WithTimeout(ctx, peerStartupWait)
	defer cancel()
	if !d.isStandalone() {
		d.waitWhile(ctx, func(v *cluster.View) bool { return v.CheckFromDistribution() != nil })
	}
	return d.deps.Scheduler.View().Settings
}

// describeCommand returns the user, the folder, the environment and the limits with which a command runs.
func (r *versionStore) describeCommand(ctx context.Context, c versionCommand, number int) (o child.Once, err error) {
	o = child.Once{
		Section: r.kind + ":" + c.section.Name,
		Option:  c.option,
		Line:    c.line,
		User:    c.section.User,
		Dir:     filepath.Join(c.section.Path, folderOf(number)),
		Limit:   time.Duration(c.section.PrepareTimeout) * time.Second,
	}
	if c.option == migrationOption {
		o.Grace = rollout.MigrationGrace
	}
	cfg := r.deps.Supervisor.Loaded()
	inherited := cfg.Supervisord.Environment
	if app := c.app; app != nil {
		inherited = cfg.EnvironmentForApps()
		o.Shell = app.Shell
		stored := r.awaitSettings(ctx)
		o.Env = stored.SecretEnvironment(app.Name)
		o.Secrets = stored.SecretValues(app.Name)
		owner := process.App{Name: app.Name, Version: number, Folder: o.Dir, UID: app.UID}
		o, err = o.InApp(ctx, owner, app.Environment, app.EnvFiles)
	}
	env := []string{process.ReleaseVariable + "=" + strconv.Itoa(number)}
	for _, e := range inherited {
		env = append(env, e.Name+"="+e.Value.Reveal())
	}
	o.Env = append(env, o.Env...)
	return o, err
}

// runCommand runs a command in the folder of a version. The output goes to a log file and to the clients that follow
// the roll-out.
func (r *versionStore) runCommand(ctx context.Context, c versionCommand, v rollout.Version) error {
	if c.line == "" {
		return nil
	}
	section, option := c.section, c.option
	once, err := r.describeCommand(ctx, c, v.Number)
	if err != nil {
		return fmt.Errorf("%s: %w", option, err)
	}
	log := &outputLog{path: r.path(section.Name, filepath.Join(logsFolder, fmt.Sprintf("%d.%s.log", v.Number, option)))}
	output := &lineSplitter{emit: func(lines []string) {
		r.output.add(r.subject(section.Name), v, lines)
		log.add(lines)
	}}
	once.Output = output.write
	err = r.deps.Children.RunOnce(ctx, once)
	output.flush()
	if failure, ok := errors.AsType[*child.OutputError](err); ok {
		err = fmt.Errorf("%w%s", err, describeMissingTool(r.deps.NodeName, failure.Output))
	}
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
