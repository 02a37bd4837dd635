package appdir

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/config"
)

// maxSharedDepth is the number of folder levels in sharedFolder whose owner can change. Each level needs open files.
const maxSharedDepth = 128

// TransferFrom gives the data and the logs of a former user to the directory's user, and optionally also the versions.
func (d Dir) TransferFrom(uid, gid int, includesVersions bool) error {
	top, err := d.root.Open(".")
	if err != nil {
		return err
	}
	defer top.Close()
	change := ownerChange{from: uid, uid: d.UID, gid: d.GID}
	if includesVersions {
		change.includesSymlinks = true
		err = errors.Join(change.apply(top, VersionsFolder, maxSharedDepth), change.apply(top, CurrentLink, 0))
	}
	err = errors.Join(err, change.apply(top, sharedFolder, maxSharedDepth),
		change.apply(top, unsharedFolder, maxSharedDepth),
		change.apply(top, config.AppLogsFolder, 0), change.apply(top, VersionsFolder, 0))
	if d.HasSafeModes() {
		logs := ownerChange{from: os.Geteuid(), onlyGroup: &gid, uid: -1, gid: d.GID}
		err = errors.Join(err, logs.apply(top, config.AppLogsFolder, 1))
	}
	if uid != 0 { // A folder of root may have existed before the app.
		err = errors.Join(err, change.apply(top, ".", 0))
	}
	if err != nil {
		return fmt.Errorf("cannot give %s to the user %s: %w; change the owner by hand", d.Path, d.User, err)
	}
	return nil
}

// An ownerChange gives the files of the user from to another user and group.
type ownerChange struct {
	from, uid, gid int
	// onlyGroup, if not nil, limits the change to the files of that group.
	onlyGroup *int
	// includesSymlinks is for an account whose ID has changed, and which thus gains no rights through its links.
	includesSymlinks bool
}

// apply changes an entry of a folder, and depth levels below it. The former user may rename files meanwhile, so apply
// checks and changes each file through one descriptor. It skips hard links, which may have a name outside the app, and
// symbolic links, whose owner decides whether the daemon follows them.
func (c ownerChange) apply(parent *os.File, name string, depth int) (err error) {
	defer func() {
		if errors.Is(err, fs.ErrNotExist) {
			err = nil
		} else if err != nil {
			err = fmt.Errorf("%s: %w", name, err)
		}
	}()
	fd, err := unix.Openat(int(parent.Fd()), name, unix.O_PATH|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	var info unix.Stat_t
	if err := unix.Fstat(fd, &info); err != nil {
		return err
	}
	isFolder := info.Mode&unix.S_IFMT == unix.S_IFDIR
	isLink := info.Mode&unix.S_IFMT == unix.S_IFLNK && !c.includesSymlinks || !isFolder && info.Nlink > 1
	if int(info.Uid) == c.from && !isLink && (c.onlyGroup == nil || int(info.Gid) == *c.onlyGroup) {
		err = unix.Fchownat(fd, "", c.uid, c.gid, unix.AT_EMPTY_PATH)
	}
	if err != nil || !isFolder || depth == 0 {
		return err
	}
	return c.applyToEntries(fd, depth-1)
}

// applyToEntries calls apply for each entry of the folder that pathFD refers to.
func (c ownerChange) applyToEntries(pathFD, depth int) error {
	fd, err := unix.Openat(pathFD, ".", unix.O_RDONLY|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return err
	}
	folder := os.NewFile(uintptr(fd), ".")
	defer folder.Close()
	for {
		names, err := folder.Readdirnames(1000)
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return err
		}
		for _, name := range names {
			if err := c.apply(folder, name, depth); err != nil {
				return err
			}
		}
	}
}

// DataOwner returns the user and the group of the shared folder, or -1 for both if it is missing.
func (d Dir) DataOwner() (uid, gid int) { return ownerOf(d.root, sharedFolder) }
