package appdir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"syscall"

	"github.com/supvisors/supvisors/internal/lib/safepath"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/sandbox"
)

// This file keeps other users out of the data and the configuration in an app's path. codeaccess.go covers the code.

// privatePatterns match the files that are private even if no option names them.
var privatePatterns = []string{".env", ".env.*", ".git"}

// HasSafeModes reports whether the directory has process.SafeModesFile.
func (d Dir) HasSafeModes() bool { return d.hasOwn(process.SafeModesFile) }

// EnableSafeModes restricts access to the sharedFolder of a new app, and marks the directory.
func (d Dir) EnableSafeModes() error {
	if err := d.closeDataFolder(sharedFolder); err != nil {
		return err
	}
	marker, err := d.root.OpenFile(process.SafeModesFile, os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	return marker.Close()
}

// dataReaders returns the users that may enter the folders with the app's data.
func (d Dir) dataReaders() (uids []int) {
	if d.App != nil {
		uids = slices.Clone(d.App.Users)
	}
	return append(uids, sandbox.FindWebServers()...)
}

// closeDataFolder restricts access to sharedFolder or UnsharedFolder.
func (d Dir) closeDataFolder(name string) error {
	owner, _ := ownerOf(d.root, sharedFolder)
	return closeToOthers(d.root, name, owner, d.dataReaders())
}

// closeUnshared gives a new UnsharedFolder the owner and the protection of sharedFolder.
func (d Dir) closeUnshared() error {
	d.UID, d.GID = ownerOf(d.root, sharedFolder)
	return errors.Join(d.giveToUser(UnsharedFolder), d.closeDataFolder(UnsharedFolder))
}

// AdmitUsers lets the users of the version read the app's data and code. A folder that an admin has opened stays open.
func (d Dir) AdmitUsers() (err error) {
	if !d.HasSafeModes() || !d.hasOwn(sharedFolder) {
		return nil
	}
	for _, name := range []string{sharedFolder, UnsharedFolder} {
		if d.isClosed(name) {
			err = errors.Join(err, d.closeDataFolder(name))
		}
	}
	if d.isClosed(VersionsFolder) {
		err = errors.Join(err, d.CloseCode())
	}
	return errors.Join(err, d.closePrivateFiles(d.root, sharedFolder))
}

// isClosed reports whether a folder exists and gives other users no rights.
func (d Dir) isClosed(name string) bool {
	info, err := d.root.Lstat(name)
	return err == nil && info.Mode()&0o007 == 0
}

// closePrivateFiles restricts access to the app's file and variable files in a folder of root, which is either
// sharedFolder or holds a version. It does nothing for a release, or in a directory without safe modes.
func (d Dir) closePrivateFiles(root *os.Root, folder string) (err error) {
	if d.App == nil || !d.HasSafeModes() {
		return nil
	}
	var names []string
	for _, file := range d.App.PrivateFiles {
		for _, parent := range []string{d.App.Folder, path.Join(d.Path, sharedFolder)} {
			if name, isInside := strings.CutPrefix(file, parent+"/"); isInside {
				names = append(names, name)
			}
		}
	}
	for _, entry := range (Dir{root: root}).entriesOf(folder) {
		for _, pattern := range privatePatterns {
			if matches, _ := path.Match(pattern, entry.Name()); matches {
				names = append(names, entry.Name())
			}
		}
	}
	owner, _ := ownerOf(root, folder)
	for _, name := range names {
		err = errors.Join(err, closeToOthers(root, path.Join(folder, name), owner, d.App.Users))
	}
	return err
}

// ownerOf returns the user and the group of a file, or -1 for both.
func ownerOf(root *os.Root, name string) (uid, gid int) {
	info, err := root.Lstat(name)
	if err != nil {
		return -1, -1
	}
	stat := info.Sys().(*syscall.Stat_t)
	return int(stat.Uid), int(stat.Gid)
}

// closeToOthers limits a file or folder to its owner, its group and the readers. The app's user can plant links, so it
// changes only a file of the given owner. If the file system has no ACLs, the readers keep their access as others.
func closeToOthers(root *os.Root, name string, owner int, readers []int) error {
	file, err := root.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil // The file is missing, or is a link that leaves root.
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil || int(info.Sys().(*syscall.Stat_t).Uid) != owner {
		return err
	}
	mode := info.Mode() &^ 0o007
	err = safepath.AddReaders(file, readers)
	if errors.Is(err, errors.ErrUnsupported) {
		err = nil
		if info.IsDir() {
			mode |= 0o001
		} else {
			mode |= mode >> 3 & 0o004
		}
	}
	if err == nil && mode != info.Mode() {
		err = file.Chmod(mode)
	}
	if err != nil && !errors.Is(err, fs.ErrPermission) { // The daemon may not change an admin's volume.
		return fmt.Errorf("cannot restrict access to %s: %w", name, err)
	}
	return nil
}
