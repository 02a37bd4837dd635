package deploy

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"

	"github.com/supvisors/supvisors/internal/apps/appdir"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/disk"
	"github.com/supvisors/supvisors/internal/lib/safepath"
)

// pathFile is the state file that names the path in which the node has put the versions of an app. The node needs it
// to remove them when no configuration names the path any more.
const pathFile = "path"

// recordedPath returns the content of pathFile, or "" if the node has never had the code of the app.
func (a *apps) recordedPath(name string) string {
	path, _ := os.ReadFile(a.path(name, pathFile))
	return string(path)
}

// inRecordedPath calls f with the folder that pathFile names. It does nothing if there is no such folder.
func (a *apps) inRecordedPath(name string, f func(appdir.Dir) error) error {
	path := a.recordedPath(name)
	if path == "" {
		return nil
	}
	dir, err := a.openDir(config.Release{Name: name, Path: path, UID: -1, GID: -1})
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer dir.Close()
	return f(dir)
}

// createPath opens the path of an app for a new version, and creates it and its folder for logs if necessary.
func (a *apps) createPath(app *config.App, t rollout.Task) (appdir.Dir, error) {
	if err := a.recordPath(app, t); err != nil {
		return appdir.Dir{}, err
	}
	_, err := os.Lstat(app.Path)
	isNew := errors.Is(err, fs.ErrNotExist)
	if err := safepath.MkdirAll(app.Path, 0o755); err != nil {
		return appdir.Dir{}, fmt.Errorf("path of [app:%s]: %w; name a folder that the daemon can create", app.Name, err)
	}
	dir, err := a.openDir(app.Release)
	if err != nil {
		return appdir.Dir{}, err
	}
	dir.App = app
	err = dir.CreateLayout(isNew)
	if err == nil {
		err = a.claimPath(dir, t)
	}
	if err == nil {
		err = closeNewPath(dir, t)
	}
	if err == nil {
		err = dir.AdmitUsers()
	}
	if err != nil {
		dir.Close()
		return appdir.Dir{}, fmt.Errorf("path of [app:%s]: %s: %w", app.Name, app.Path, err)
	}
	return dir, nil
}

// closeNewPath closes a path without versions to other users, as far as the app's first deploy has decided. Such a path
// is new, or has only data that was restored or left by an undeployed app.
func closeNewPath(dir appdir.Dir, t rollout.Task) (err error) {
	if dir.HasContent(appdir.VersionsFolder) {
		return nil
	}
	if t.Version.App.HasSafeModes && !dir.HasSafeModes() {
		err = dir.EnableSafeModes()
	}
	if t.Version.App.HasClosedCode || isFirstDeployUnder07(t) {
		err = errors.Join(err, dir.CloseCode())
	}
	return err
}

// recordPath writes pathFile. If the node has missed the undeploy of an earlier app of that name, recordPath first
// removes the versions in that app's path.
func (a *apps) recordPath(app *config.App, t rollout.Task) error {
	name := app.Name
	if a.recordedPath(name) == app.Path {
		return nil
	}
	if used := t.Inventory.Committed; used.Number > 0 && used.App.FirstNumber != t.Version.App.FirstNumber {
		err := a.inRecordedPath(name, func(dir appdir.Dir) error {
			err := dir.SetLink(a.records(name).OriginalLink())
			for _, number := range a.ownedNumbers(name, t.Inventory) {
				err = errors.Join(err, dir.RemoveVersion(a.local.ctx, appdir.FolderOf(number)))
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return errors.Join(a.records(name).ForgetOriginalLink(),
		disk.Replace(a.path(name, pathFile), []byte(app.Path), 0o600))
}

// updateLink points the "current" symlink to the version that the daemon has just read. If the node does not have
// the app any more, updateLink restores the symlink that it found.
func (a *apps) updateLink(t rollout.Task) error {
	name := t.Rollout.Subject.Name()
	app, isHere := a.local.Supervisor.Loaded().App(name)
	if !isHere {
		return a.inRecordedPath(name, func(dir appdir.Dir) error {
			target, err := dir.Current()
			if err != nil || !slices.Contains(a.ownedNumbers(name, t.Inventory), appdir.NumberOf(dir.Resolve(target))) {
				return nil // The symlink is not the daemon's.
			}
			return a.switchLink(dir, target, a.records(name).OriginalLink())
		})
	}
	dir, err := a.openDir(app.Release)
	if err != nil {
		return err
	}
	defer dir.Close()
	_, err = a.linkVersion(dir, t)
	return err
}

// prunePath removes the code of the versions that are not retained.
func (a *apps) prunePath(t rollout.Task, retained []rollout.Version) error {
	name := t.Rollout.Subject.Name()
	// If the path cannot be opened, a remaining delay flag would make every tick request this task again.
	a.saveHolders(name, withoutDelays(a.recordedHolders(name)))
	return a.inRecordedPath(name, func(dir appdir.Dir) error {
		if app, isHere := a.local.Supervisor.Loaded().App(name); isHere {
			dir.App, dir.TemplateTargets = &app, a.targets(name)
		}
		return a.pruneFolders(dir, t, retained)
	})
}
