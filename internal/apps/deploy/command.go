package deploy

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strconv"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops/progress"
	"github.com/supvisors/supvisors/internal/apps/appdir"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// prepareOption names the option whose command builds a version on each node.
const prepareOption = "prepare"

// afterOption names the option whose command one node runs when a version is in use everywhere.
const afterOption = "after"

// versionCommand is the prepare, prepare_once or after command of a release or an app.
type versionCommand struct {
	section      config.Release
	app          *config.App // app is nil for a release.
	option, line string
	subject      rollout.Subject
	// logsPath is the folder for the command's output.
	logsPath string
	records  appdir.Records
}

// newCommand returns the command of an option. app is nil for a release.
func (s *versionStore) newCommand(section config.Release, app *config.App, option, line string) versionCommand {
	return versionCommand{
		section:  section,
		app:      app,
		option:   option,
		line:     line,
		subject:  s.subject(section.Name),
		logsPath: s.path(section.Name, logsFolder),
		records:  s.records(section.Name),
	}
}

// commandRunner runs the commands of versions, and keeps their output for the clients that follow a roll-out.
type commandRunner struct {
	local     *localNode
	peers     peerClient
	scheduler clusternode.Scheduler
	children  *child.System
	output    liveOutput
	// migrations is held for reading while prepare_once runs.
	migrations sync.RWMutex
}

// awaitSettings returns the cluster's settings. A node that has just started may learn of a version before it has the
// secrets for it, so it waits up to peerStartupWait to join the cluster.
func (r *commandRunner) awaitSettings(ctx context.Context) settings.Set {
	ctx, cancel := context.WithTimeout(ctx, peerStartupWait)
	defer cancel()
	if !r.peers.isStandalone() {
		r.peers.waitWhile(ctx, func(v *cluster.View) bool { return v.CheckFromDistribution() != nil })
		_ = r.scheduler.AwaitSecrets(ctx, nil) // After the timeout, the stored settings apply.
	}
	return r.scheduler.View().Settings
}

// describeCommand returns the user, the folder, the environment and the limits with which a command runs.
func (r *commandRunner) describeCommand(ctx context.Context, c versionCommand, number int) (o child.Once, err error) {
	o = child.Once{
		Section: c.subject.Kind() + ":" + c.section.Name,
		Option:  c.option,
		Line:    c.line,
		User:    c.section.User,
		Dir:     filepath.Join(c.section.Path, appdir.FolderOf(number)),
		Limit:   time.Duration(c.section.PrepareTimeout) * time.Second,
	}
	o.IsBackground = c.option == prepareOption // A migration may hold locks for which the programs wait.
	if c.option == migrationOption {
		o.Grace = rollout.MigrationGrace
	}
	cfg := r.local.Supervisor.Loaded()
	inherited := cfg.Supervisord.Environment
	if app := c.app; app != nil {
		inherited = cfg.EnvironmentForApps()
		o.Shell = app.Shell
		stored := r.awaitSettings(ctx)
		o.Env = stored.SecretEnvironment(app.Name)
		o.Secrets = stored.SecretValues(app.Name)
		owner := process.App{Name: app.Name, Version: number, Folder: o.Dir, UID: app.UID, Withheld: app.Withheld}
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
// the roll-out. It restores the shared links that the command removes.
func (r *commandRunner) runCommand(ctx context.Context, c versionCommand, v rollout.Version) error {
	if c.line == "" {
		return nil
	}
	option := c.option
	once, err := r.describeCommand(ctx, c, v.Number)
	if err != nil {
		return fmt.Errorf("%s: %w", option, err)
	}
	output := r.openOutput(c.subject, v, c.logsPath, option)
	once.Output = output.write
	dir, err := appdir.Open(c.section, c.records)
	if err != nil {
		return fmt.Errorf("%s: %w", option, err)
	}
	dir.App = c.app
	dir.Report = func(text string) { output.emit([]string{text}) }
	links := dir.GuardLinks(v.Number)
	defer links.Close()
	run := func() error {
		defer output.flush()
		return r.children.RunOnce(ctx, once)
	}
	if option == prepareOption { // A migration may delete a database on purpose.
		contents := links.GuardContents(ctx)
		err = run()
		err = errors.Join(err, contents.Release(context.WithoutCancel(ctx)))
	} else {
		err = run()
	}
	if err == nil || option == afterOption { // The version stays in use after a failure of that command.
		err = errors.Join(err, links.Restore(ctx, option == prepareOption))
	}
	if errors.Is(err, child.ErrOutOfMemory) {
		err = progress.WithAdvice(err, "give "+r.local.NodeName+" more memory, or build in CI and upload the result")
	}
	if err != nil {
		err = fmt.Errorf("%s: %w", option, err)
	}
	return output.close(err)
}

// commandOutput passes the output of a version's command to a log file, and to the clients that follow the roll-out.
type commandOutput struct {
	lineSplitter
	log    outputLog
	local  *localNode
	option string
}

// openOutput returns the output for the command of an option. Its log file is in the folder logsPath.
func (r *commandRunner) openOutput(subject rollout.Subject, v rollout.Version, logsPath, option string) *commandOutput {
	o := &commandOutput{local: r.local, option: option}
	o.log.path = filepath.Join(logsPath, fmt.Sprintf("%d.%s.log", v.Number, option))
	o.emit = func(lines []string) {
		r.output.add(subject, v, lines)
		o.log.add(lines)
	}
	return o
}

// close ends the log file. It returns err, which is the result of the command, with advice from the output.
func (o *commandOutput) close(err error) error {
	if failure, ok := errors.AsType[*child.OutputError](err); ok {
		err = progress.WithAdvice(err, describeMissingTool(o.local.NodeName, failure.Output))
	}
	logErr := o.log.close()
	if logErr != nil {
		o.local.Log.Warn("the output of "+o.option+" cannot be kept", "error", logErr)
	}
	if err == nil || logErr != nil || o.log.written == 0 {
		return err
	}
	return progress.WithAdvice(err, "that node has the output in "+o.log.path)
}
