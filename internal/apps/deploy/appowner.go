package deploy

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/apps/appdir"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/statedir"
	"github.com/supvisors/supvisors/internal/lib/shellword"
	"github.com/supvisors/supvisors/internal/supervisor/sandbox"
)

// This file decides when the files of an app change their owner.

func canChangeOwners() bool { return os.Geteuid() == 0 }

// inPathOf calls f with the path of a version of an app, if that path exists.
func (a *apps) inPathOf(app *config.App, f func(appdir.Dir) error) error {
	dir, err := a.openDir(app.Release)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer dir.Close()
	dir.App = app
	return f(dir)
}

// repairOwners gives the files of a loaded app to its accounts, after a restore or an unfinished change of its user.
func (a *apps) repairOwners(name string) {
	app, isHere := a.local.Supervisor.Loaded().App(name)
	if !isHere || !canChangeOwners() {
		return
	}
	// A transfer takes as long as it needs, but a disk that hangs must not keep the daemon from starting.
	err := statedir.AwaitDisk(a.local.State, func() { _, _ = os.Lstat(filepath.Join(app.Path, config.AppSharedFolder)) })
	if err == nil {
		err = a.inPathOf(&app, appdir.Dir.EndUserChange)
	}
	if err == nil {
		err = errors.Join(a.inPathOf(&app, appdir.Dir.RepairOwners), a.claimStateFolders(name))
	}
	a.local.recordFailure(a.local.ctx, "the files of "+name+" may belong to another user", err)
}

// claimPath lets the user of a coming version work in the app's path.
func (a *apps) claimPath(dir appdir.Dir, t rollout.Task) error {
	if dir.UID < 0 {
		return nil
	}
	if used, isHere := a.local.Supervisor.Loaded().App(dir.Name); isHere && used.Path == dir.Path {
		if used.User == dir.User && used.UID != dir.UID { // The ID has changed while the daemon ran.
			return dir.RepairOwners()
		}
		a.repairOwners(dir.Name)
		a.closeStateFolders(dir.Name, dir.App.Users...)
		return a.admitNewUser(dir.App, dir.Prepare)
	}
	if err := errors.Join(dir.Unlock(), a.unlockStateFolders(dir)); err != nil {
		return err
	}
	former, isFound := dir.FormerOwner()
	isFromApp := !isFirstVersion(t) || dir.HasSafeModes() || dir.Records.WasUnlocked()
	switch {
	case isFound && isFromApp && dir.UID == 0:
		return dir.TransferFrom(former)
	case !isFound || isFromApp:
		return dir.RepairOwners()
	case dir.App.HasOwnAccount(): // A program that the daemon does not know may still use the files.
		return fmt.Errorf("%s belongs to the user %d: set user, or run chown -R %s: %s",
			config.AppSharedFolder, former.UID, dir.User, shellword.Quote(dir.Path))
	}
	return nil
}

// admitNewUser lets a command of a coming version write the app's data, while a version with another user serves.
func (a *apps) admitNewUser(app *config.App, command string) error {
	used, isHere := a.local.Supervisor.Loaded().App(app.Name)
	if !isHere || used.UID == app.UID || used.Path != app.Path {
		return nil
	}
	err := a.inPathOf(app, func(dir appdir.Dir) error {
		return dir.BeginUserChange(appdir.Owner{UID: used.UID, GID: used.GID}, command != "")
	})
	if errors.Is(err, errors.ErrUnsupported) { // Most commands do not write the data.
		a.local.Log.Warn("the new user of an app cannot write shared/ yet: the file system has no access control lists",
			"app", app.Name)
		return nil
	}
	return err
}

// transferPath gives the files that outlive versions to the users of the version that has just been loaded.
func (a *apps) transferPath(name string, before *config.Config) error {
	app, isHere := a.local.Supervisor.Loaded().App(name)
	if !isHere || !canChangeOwners() {
		return nil
	}
	a.createStateFolders(name)
	return a.inPathOf(&app, func(dir appdir.Dir) error {
		old, wasHere := before.App(name)
		if !wasHere || old.UID == app.UID || old.Path != app.Path {
			return a.claimStateFolders(name)
		}
		former := appdir.Owner{UID: old.UID, GID: old.GID}
		if err := dir.BeginUserChange(former, false); err != nil {
			// A rollback needs its data even if the disk has no room for the record.
			return errors.Join(err, dir.TransferFrom(former), a.claimStateFolders(name))
		}
		return errors.Join(dir.EndUserChange(), a.claimStateFolders(name))
	})
}

// settleOwners runs after a roll-out. It takes the data back from the user of a version that has never started, and
// closes the code to former users. It also closes the folders of an undeployed app, even after a failed attempt to
// deploy it again.
func (a *apps) settleOwners(t rollout.Task, isHeld bool) {
	name := t.Rollout.Subject.Name()
	records := a.records(name)
	if records.HasUserChange() {
		a.repairOwners(name)
	}
	if app, isHere := a.local.Supervisor.Loaded().App(name); isHere {
		err := a.inPathOf(&app, appdir.Dir.DismissFormerUsers)
		a.local.recordFailure(a.local.ctx, "the code of "+name+" stays open to a former user", err)
	}
	isGone := t.Inventory.Committed.Number == 0 && (t.Rollout.IsRemoval() || records.WasUnlocked())
	if !isGone || isHeld || !canChangeOwners() {
		return
	}
	loaded := a.local.Supervisor.Loaded()
	var err error
	if path := a.recordedPath(name); !slices.ContainsFunc(loaded.Apps, func(b config.App) bool { return b.Path == path }) {
		err = a.inRecordedPath(name, appdir.Dir.Lock)
	}
	uses := findStateUses(loaded)
	for _, folder := range records.StateFolders() {
		if !slices.ContainsFunc(uses, func(u stateUse) bool { return isInFolder(u.folder, folder) }) {
			err = errors.Join(err, stateFolder(folder).Lock())
		}
	}
	a.local.recordFailure(a.local.ctx, "the folders that "+name+" leaves stay open to its user", err)
}

// A stateUse is a state_directory of a program. app is empty outside an app.
type stateUse struct {
	app, folder string
	uid         int
}

func (u stateUse) overlaps(folder string) bool {
	return isInFolder(u.folder, folder) || isInFolder(folder, u.folder)
}

// isInFolder reports whether path equals folder or lies below it.
func isInFolder(path, folder string) bool { return strings.HasPrefix(path+"/", folder+"/") }

func findStateUses(cfg *config.Config) (uses []stateUse) {
	for _, group := range cfg.Groups {
		for _, spec := range group.SpecsToCheck() {
			for _, folder := range spec.Protection.State {
				uses = append(uses, stateUse{app: spec.App.Name, folder: folder, uid: max(0, spec.UID)})
			}
		}
	}
	return uses
}

// stateFolder locates a state_directory of a root daemon. Only root can replace the first element of its name.
func stateFolder(name string) appdir.Folder {
	first, rest, _ := strings.Cut(name, "/")
	return appdir.Folder{Base: filepath.Join(sandbox.StateParent(""), first), Name: rest}
}

// unlockStateFolders unlocks the state directories that an undeploy has locked. Snapshots read them before the new
// version starts, including the directories that the new version does not list.
func (a *apps) unlockStateFolders(dir appdir.Dir) (err error) {
	if !canChangeOwners() {
		return nil
	}
	names := a.data.ListIdleStateDirectories(dir.Name)
	for _, folder := range dir.App.StateDirectories {
		names = append(names, folder.Name)
	}
	for _, name := range names {
		err = errors.Join(err, dir.UnlockStateFolder(name, stateFolder(name)))
	}
	return err
}

// claimStateFolders gives each state_directory of a loaded app to its program's user, unless several users share it.
// It then closes them to other users.
func (a *apps) claimStateFolders(name string) (err error) {
	uses := findStateUses(a.local.Supervisor.Loaded())
	for _, use := range uses {
		if use.app != name {
			continue
		}
		folder := stateFolder(use.folder)
		err = errors.Join(err, a.records(name).AddStateFolder(use.folder), folder.Unlock())
		if !slices.ContainsFunc(uses, func(u stateUse) bool { return u.folder == use.folder && u.uid != use.uid }) {
			err = errors.Join(err, folder.GiveTo(use.uid))
		}
	}
	a.closeStateFolders(name)
	return err
}
