package appdir

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"golang.org/x/sys/unix"
)

// maxOwnerDepth is the number of folder levels whose owner can change. Each level needs open files.
const maxOwnerDepth = 128

// A fileChange changes the owner or the rights of a file through a descriptor with O_PATH.
type fileChange func(fd int, info *unix.Stat_t) error

// changeOwner gives the files of the user from to another user and group. The owner of a symbolic link decides whether
// the daemon follows it, so includesSymlinks is only for an account whose ID has changed.
func changeOwner(from, uid, gid int, includesSymlinks bool) fileChange {
	return func(fd int, info *unix.Stat_t) error {
		if int(info.Uid) != from || isSymlink(info) && !includesSymlinks || isHardLink(info) {
			return nil
		}
		return unix.Fchownat(fd, "", uid, gid, unix.AT_EMPTY_PATH)
	}
}

func isSymlink(info *unix.Stat_t) bool { return info.Mode&unix.S_IFMT == unix.S_IFLNK }

// isHardLink reports whether a file has another name, which may be outside the app.
func isHardLink(info *unix.Stat_t) bool {
	return info.Mode&unix.S_IFMT != unix.S_IFDIR && info.Nlink > 1
}

// applyIn calls apply for some entries of a directory, until one fails.
func (c fileChange) applyIn(d Dir, depth int, names ...string) error {
	top, err := d.root.Open(".")
	if err != nil {
		return err
	}
	defer top.Close()
	for _, name := range names {
		if err := d.changed(c.apply(top, name, depth)); err != nil {
			return err
		}
	}
	return nil
}

// apply changes an entry of a folder, and depth levels below it, without following links. A user may rename files
// meanwhile, so apply checks and changes each file through one descriptor. A folder changes after its content, so that
// its owner shows whether a transfer has ended.
func (c fileChange) apply(parent *os.File, name string, depth int) (err error) {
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
	if info.Mode&unix.S_IFMT == unix.S_IFDIR && depth > 0 {
		if err := c.applyToEntries(fd, depth-1); err != nil {
			return err
		}
	}
	return c(fd, &info)
}

// applyToEntries calls apply for each entry of the folder that pathFD refers to.
func (c fileChange) applyToEntries(pathFD, depth int) error {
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
