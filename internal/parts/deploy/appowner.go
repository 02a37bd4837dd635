package deploy

import (
	"errors"
	"fmt"

	"github.com/supvisors/supvisors/internal/cluster/rollout"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/parts/deploy/appdir"
)

// transferPath gives the files that outlive versions to the user of the loaded version of an app, if the configuration
// before had another user.
func (a *apps) transferPath(name string, before *config.Config) error {
	old, wasHere := before.App(name)
	app, isHere := a.local.Supervisor.Loaded().App(name)
	if !wasHere || !isHere || old.UID == app.UID || old.Path != app.Path {
		return nil
	}
	dir, err := a.openDir(app.Release)
	if err != nil {
		return err
	}
	defer dir.Close()
	dir.App = &app
	return errors.Join(dir.TransferFrom(old.UID, old.GID, false), dir.AdmitUsers())
}

// takeOverPath handles the files of another user in the path of an app that the node does not run. An undeployed app
// may have left them, or the app's account had another ID on the host from which they were restored.
func (a *apps) takeOverPath(dir appdir.Dir, t rollout.Task) error {
	uid, gid := dir.DataOwner()
	if uid < 0 || dir.UID < 0 || uid == dir.UID {
		return nil
	}
	loaded := a.local.Supervisor.Loaded()
	_, isRunning := loaded.App(dir.App.Name)
	switch {
	case isRunning || uid == 0:
	case loaded.LacksAccount(dir.App.Name), t.Action == rollout.Adopt && dir.App.HasOwnAccount() && dir.HasSafeModes():
		return dir.TransferFrom(uid, gid, true)
	case !isFirstVersion(t):
	case dir.HasSafeModes() && !dir.HasContent(appdir.VersionsFolder):
		return dir.TransferFrom(uid, gid, false)
	case dir.App.HasOwnAccount(): // A program that the daemon does not know may still use the files.
		return fmt.Errorf("%s belongs to the user %d: set user, or run chown -R %s: %s",
			config.AppSharedFolder, uid, dir.User, dir.Path)
	}
	return nil
}
