package balena

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/frontend/edge/host"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/rest/device"
)

// Purge implements device.Device. It restarts the processes that were running, even if the directory could not
// be emptied.
func (d *Device) Purge(ctx context.Context, app string, force bool) error {
	if err := d.checkAllowed("purge"); err != nil {
		return err
	}
	g, err := d.group(app)
	if err != nil {
		return err
	}
	dir := d.options.DataDirs[g.Name]
	if dir == "" {
		return &device.NotPossible{Text: "no data directory declared for " + g.Name}
	}
	if err := d.checkDataDir(dir); err != nil {
		return err
	}
	return d.withLock(ctx, app, force, func(ctx context.Context, op *operation, g supervisor.Group) error {
		before := filterProcesses(g.Processes, isRunning)
		seq := d.findSequence(g.Name, wholeApp)
		cmd, done := supervisor.ForRestart(ctx, wholeApp.forStart())
		defer done()
		err := d.sup.StopList(ctx, cmd, g.Processes)
		if err == nil {
			// Check again, because the application could change the directory until it stopped.
			err = d.checkDataDir(dir)
		}
		if err == nil {
			err = d.system.Empty(ctx, dir)
			d.report(Note{
				Code: Purged,
				App:  g.Name,
				Err:  err,
				Text: "purge of the data directory " + dir + " of " + g.Name,
			})
		}
		op.unlock()
		down := d.stillDown(d.withoutTasks(before))
		return errors.Join(err, d.startSelected(ctx, cmd, seq, cluster.SequenceStart, down, nil))
	})
}

// checkDataDir returns an error if a purge must not empty the directory.
func (d *Device) checkDataDir(dir string) error {
	err := host.CheckSafeToEmpty(dir, d.options.DataRoot, d.protectedPaths())
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return &device.NotFound{Text: "there is no data directory " + dir}
	case err != nil:
		return &device.NotPossible{Text: fmt.Sprintf("the data directory %s may not be emptied: %v", dir, err)}
	}
	return nil
}

// protectedPaths returns the paths that a purge must not remove, because the daemon or its programs need them.
func (d *Device) protectedPaths() []string {
	started := d.cfg.Started
	paths := append([]string{started.Path, started.Here, started.Supervisord.Logfile, started.Supervisord.ChildLogDir,
		started.Supervisord.Pidfile,
		started.Supervisord.Directory, d.locks.Dir(), d.options.ProxyFile}, d.cfg.Protected...)
	paths = append(paths, started.Included...)
	if s := started.Supvisors; s != nil {
		paths = append(append(paths, s.RulesFiles...), s.DisabilitiesFile)
	}
	for _, u := range started.Unix {
		paths = append(paths, u.File)
	}
	if self, err := os.Executable(); err == nil {
		paths = append(paths, self)
	}
	for _, groups := range [][]config.Group{started.Groups, d.sup.Active()} {
		for _, g := range groups {
			for _, s := range g.Specs {
				paths = append(paths, host.Program(s), s.Stdout.File, s.Stderr.File)
				paths = append(paths, scriptPaths(s)...)
			}
		}
	}
	return paths
}

// scriptPaths returns the words of a program's command that name executable files, such as an interpreter's
// script.
func scriptPaths(s *process.Spec) (paths []string) {
	words, err := process.SplitCommand(s.Command)
	if err != nil {
		return nil
	}
	for _, word := range words {
		if !filepath.IsAbs(word) {
			word = filepath.Join(s.Directory, word)
		}
		if info, err := os.Stat(word); err == nil && info.Mode().IsRegular() && info.Mode()&0o111 != 0 {
			paths = append(paths, word)
		}
	}
	return paths
}
