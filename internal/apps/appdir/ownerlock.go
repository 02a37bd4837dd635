package appdir

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/disk"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/userpath"
)

// This file closes the folders that an undeployed app leaves, because another account may get the ID of their owner.

const (
	// unlockedFile is an empty record which shows that the app has taken over the folders of an undeployed one.
	unlockedFile = "unlocked"
	// stateFoldersFile is the record that lists each state_directory that the app has had.
	stateFoldersFile = "state-folders"
)

// lastingFolders are the folders whose content outlives an app, besides its homes.
var lastingFolders = []string{sharedFolder, UnsharedFolder, config.AppLogsFolder}

// ownPrefixes begin the names of the other entries that the daemon creates in the top folder. The first one covers the
// folder in which snapshots, moves and restores keep data.
var ownPrefixes = []string{".supvisors-", DisplacedPrefix, userpath.HomePrefix, userpath.SocketPrefix}

func isForeignEntry(entry fs.DirEntry) bool {
	name := entry.Name()
	return !slices.Contains(lastingFolders, name) &&
		!slices.Contains([]string{VersionsFolder, process.SafeModesFile, lockMarker}, name) &&
		!slices.ContainsFunc(ownPrefixes, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
}

// Lock closes the folders of an undeployed app to all users but root. The top folder stays open if it also has files
// that are not the daemon's. So does the data, if CurrentLink leads to code that was there before the app.
func (d Dir) Lock() (err error) {
	names := d.homesInside(false)
	if !slices.ContainsFunc(d.entriesOf("."), isForeignEntry) {
		names = []string{"."}
	} else if !d.Exists(CurrentLink) {
		names = append(names, lastingFolders...)
	}
	for _, folder := range d.withHomesBeside(names) {
		err = errors.Join(err, folder.Lock())
	}
	return err
}

// Unlock undoes Lock.
func (d Dir) Unlock() (err error) {
	record := func() error { return disk.Replace(d.Records.path(unlockedFile), nil, 0o600) }
	for _, folder := range d.withHomesBeside(slices.Concat([]string{"."}, lastingFolders, d.homesInside(false))) {
		err = errors.Join(err, folder.unlockAfter(record))
	}
	return err
}

// UnlockStateFolder unlocks a locked state_directory. It then makes the app's user the owner, unless the directory
// belongs to the user of one of the app's programs.
func (d Dir) UnlockStateFolder(name string, f Folder) error {
	wasLocked := false
	err := f.unlockAfter(func() error {
		wasLocked = true
		return d.Records.AddStateFolder(name)
	})
	if err != nil || !wasLocked {
		return err
	}
	return f.change("open", func(_ *os.File, info *unix.Stat_t) error {
		if slices.Contains(d.App.Users, int(info.Uid)) {
			return nil
		}
		return f.GiveTo(d.UID)
	})
}

// withHomesBeside returns some folders of the directory, and the home folders beside it.
func (d Dir) withHomesBeside(names []string) (folders []Folder) {
	for _, name := range names {
		folders = append(folders, Folder{Base: d.Path, Name: name})
	}
	for _, home := range d.Homes() {
		if filepath.Dir(home.Path) != d.Path {
			folders = append(folders, folderAt(home.Path))
		}
	}
	return folders
}

// WasUnlocked reports whether Unlock has found the folders of an undeployed app.
func (r Records) WasUnlocked() bool { return r.has(unlockedFile) }

// StateFolders returns the names that AddStateFolder has stored.
func (r Records) StateFolders() (names []string) {
	_ = r.read(stateFoldersFile, &names) // Most apps have no such record.
	return names
}

// AddStateFolder stores the name of a state_directory, which no configuration names once the app is undeployed.
func (r Records) AddStateFolder(name string) error {
	names := r.StateFolders()
	if slices.Contains(names, name) {
		return nil
	}
	return r.write(stateFoldersFile, append(names, name))
}
