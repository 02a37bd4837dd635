package appdir

import (
	"errors"
	"io/fs"
	"os"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/lib/disk"
	"github.com/supvisors/supvisors/internal/lib/safepath"
)

// This file keeps other users out of an app's code. It closes VersionsFolder, which also holds the versions that are
// being unpacked, built or removed.

// changedUsersFile is the record that lists the users between which the app has changed since DismissFormerUsers.
const changedUsersFile = "changed-users"

// CloseCode limits VersionsFolder to the readers of the app's data. It creates the folder if necessary.
func (d Dir) CloseCode() error {
	if err := d.makeFolder(VersionsFolder); err != nil {
		return err
	}
	owner, _ := ownerOf(d.root, VersionsFolder)
	return closeToOthers(d.root, VersionsFolder, owner, d.codeReaders())
}

// codeReaders returns the users that may enter VersionsFolder.
func (d Dir) codeReaders() []int {
	if d.UID > 0 { // A program may run as root without the capability that overrides modes.
		return append(d.dataReaders(), 0)
	}
	return d.dataReaders()
}

// shareCode lets both users of a change read the code until DismissFormerUsers, whichever of them owns the folder. The
// processes of the two run side by side during a deploy.
func (d Dir) shareCode(c userChange) error {
	if !d.isClosed(VersionsFolder) {
		return nil
	}
	var users []int
	_ = d.Records.read(changedUsersFile, &users) // Only a repeated call finds a record.
	users = slices.Compact(slices.Sorted(slices.Values(append(users, c.users()...))))
	if err := d.Records.write(changedUsersFile, users); err != nil {
		return err
	}
	err := d.inVersionsFolder(func(folder *os.File) error { return safepath.AddLastingReaders(folder, c.users()) })
	if errors.Is(err, errors.ErrUnsupported) { // Without ACLs, only an admin can have closed the folder.
		return nil
	}
	return err
}

// DismissFormerUsers closes the code to the users that the app had, or was to get, before a roll-out that has ended.
func (d Dir) DismissFormerUsers() error {
	var users []int
	if err := d.Records.read(changedUsersFile, &users); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	readers := d.codeReaders()
	users = slices.DeleteFunc(users, func(uid int) bool { return slices.Contains(readers, uid) })
	err := d.inVersionsFolder(func(folder *os.File) error { return safepath.RemoveWriters(int(folder.Fd()), users) })
	if err != nil {
		return err
	}
	return disk.Remove(d.Records.path(changedUsersFile))
}

func (d Dir) inVersionsFolder(f func(*os.File) error) error {
	folder, err := d.root.OpenFile(VersionsFolder, os.O_RDONLY|unix.O_DIRECTORY, 0)
	if err != nil {
		return err
	}
	defer folder.Close()
	return f(folder)
}
