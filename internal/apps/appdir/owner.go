package appdir

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/userpath"
)

// An Owner is a user with a group.
type Owner struct {
	UID int `json:"uid"`
	GID int `json:"gid"`
}

// Homes returns the app's home folders, in and beside its path.
func (d Dir) Homes() []userpath.Home { return userpath.Homes(d.Path) }

// homesInside returns the names of the home folders in the directory.
func (d Dir) homesInside(onlyNumbered bool) (names []string) {
	for _, home := range d.Homes() {
		if filepath.Dir(home.Path) == d.Path && (home.IsNumbered || !onlyNumbered) {
			names = append(names, filepath.Base(home.Path))
		}
	}
	return names
}

// FormerOwner returns the owner of the app's files, if that is neither the app's user nor root. Usually it is the owner
// of the top folder. But a user who has none of the app's folders has only provided the path, and keeps it.
func (d Dir) FormerOwner() (former Owner, isFound bool) {
	top, _ := ownerOf(d.root, ".")
	// The data may have been restored without the folder around it.
	dataDecides := top == 0 || d.App.HasOwnAccount() && d.HasSafeModes()
	for _, name := range append([]string{VersionsFolder, config.AppLogsFolder, sharedFolder}, d.homesInside(false)...) {
		uid, gid := ownerOf(d.root, name)
		decides := uid == top || name == VersionsFolder || name == sharedFolder && dataDecides
		if decides && uid > 0 && d.UID >= 0 && uid != d.UID && d.hasOwn(name) {
			return Owner{UID: uid, GID: gid}, true
		}
	}
	return Owner{}, false
}

// RepairOwners makes the app's accounts the owners of its files. The accounts may have had different IDs on the host
// that the files come from. Files of root keep their owner. After an interruption, the next call does the rest.
func (d Dir) RepairOwners() error {
	// The ID of root is the same on every host.
	if former, isFound := d.FormerOwner(); isFound && d.UID > 0 {
		if err := d.transfer(former, true); err != nil {
			return err
		}
		if err := d.AdmitUsers(); err != nil {
			return err
		}
	}
	return d.repairVersionAndHomes()
}

// repairVersionAndHomes corrects the owners of the version's folder and of the home folders. These folders stay with
// their account when the app gets another user.
func (d Dir) repairVersionAndHomes() (err error) {
	if d.Records.has(recordOf(d.App.Version, ArchiveSuffix)) {
		err = Folder{Base: d.Path, Name: FolderOf(d.App.Version)}.giveTo(d.UID, true)
	}
	app := process.App{Folder: d.App.Folder, UID: d.UID}
	for _, uid := range d.App.Users {
		err = errors.Join(err, folderAt(userpath.Of(app, uid).Home()).giveTo(uid, false))
	}
	return err
}

// TransferFrom gives the data and the logs of another account to the directory's user.
func (d Dir) TransferFrom(former Owner) error { return d.transfer(former, false) }

// transfer gives the data and the logs of a former ID to the directory's user. If both are the same account, the
// versions, links and numbered home folders follow.
func (d Dir) transfer(former Owner, isSameAccount bool) (err error) {
	// An undeployed app has left no versions, and may have had another account.
	change := changeOwner(former.UID, d.UID, d.GID, isSameAccount && !d.isEmpty(VersionsFolder))
	names := []string{config.AppLogsFolder, UnsharedFolder, sharedFolder}
	if former.UID == 0 { // The logs are the daemon's.
		names = names[1:]
	}
	versionsDepth := 0
	if isSameAccount {
		names = slices.Concat(d.homesInside(true), []string{CurrentLink}, names)
		versionsDepth = maxOwnerDepth
	}
	if d.HasSafeModes() {
		err = d.changeGroupOfLogs(former.GID)
	}
	if err == nil {
		err = change.applyIn(d, maxOwnerDepth, names...)
	}
	if err == nil && former.UID == 0 { // A top folder of root may have existed before the app.
		err = change.applyIn(d, 0, config.AppLogsFolder)
	} else if err == nil {
		err = change.applyIn(d, 0, ".")
	}
	if err == nil { // This comes last, because FormerOwner finds an unfinished transfer by it.
		err = change.applyIn(d, versionsDepth, VersionsFolder)
	}
	if err != nil {
		return fmt.Errorf("cannot give %s to the user %s: %w; change the owner by hand", d.Path, d.User, err)
	}
	return nil
}

// changeGroupOfLogs lets the directory's group read the logs that the daemon has written for a former group.
func (d Dir) changeGroupOfLogs(former int) error {
	change := changeOwner(os.Geteuid(), -1, d.GID, false)
	return fileChange(func(fd int, info *unix.Stat_t) error {
		if int(info.Gid) != former {
			return nil
		}
		return change(fd, info)
	}).applyIn(d, 1, config.AppLogsFolder)
}
