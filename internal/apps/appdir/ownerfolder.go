package appdir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/lib/safepath"
)

// lockMarker is an empty file in a locked folder. It has the owner and the mode that the folder had, so that a tool
// which restores owners by their names treats it like the other files.
const lockMarker = ".undeployed"

// A Folder is a folder of one user, such as a HOME or a state_directory. Its methods do nothing if it is missing.
type Folder struct {
	// Base is a path that no app can redirect. Name is relative to Base, and no link in it is followed.
	Base, Name string
}

func folderAt(path string) Folder { return Folder{Base: filepath.Dir(path), Name: filepath.Base(path)} }

func (f Folder) open() (*os.File, error) {
	root, err := safepath.OpenRoot(f.Base)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	folder, err := root.Open(".")
	if err != nil {
		return nil, err
	}
	for name := range strings.SplitSeq(filepath.Clean(f.Name), "/") {
		fd, err := unix.Openat(int(folder.Fd()), name, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
		folder.Close()
		if err != nil {
			return nil, err
		}
		folder = os.NewFile(uintptr(fd), name)
	}
	return folder, nil
}

// change opens the folder and passes it to the callback. action names the operation in error messages.
func (f Folder) change(action string, do func(folder *os.File, info *unix.Stat_t) error) error {
	folder, err := f.open()
	// Root has no rights on some network file systems, and leaves their folders alone.
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, unix.ENOTDIR) || errors.Is(err, fs.ErrPermission) {
		return nil
	}
	var info unix.Stat_t
	if err == nil {
		defer folder.Close()
		err = unix.Fstat(int(folder.Fd()), &info)
	}
	if err == nil {
		err = do(folder, &info)
	}
	if err != nil {
		return fmt.Errorf("%s %s: %w", action, filepath.Join(f.Base, f.Name), err)
	}
	return nil
}

// GiveTo gives the files of the folder's owner to a user, unless either of them is root.
func (f Folder) GiveTo(uid int) error { return f.giveTo(uid, false) }

func (f Folder) giveTo(uid int, includesSymlinks bool) error {
	return f.change("change the owner of", func(folder *os.File, info *unix.Stat_t) error {
		if uid <= 0 || info.Uid == 0 || int(info.Uid) == uid {
			return nil
		}
		gid, err := ini.GIDOf(uid)
		if err != nil {
			return err
		}
		return changeOwner(int(info.Uid), uid, gid, includesSymlinks).apply(folder, ".", maxOwnerDepth)
	})
}

// findLockMarker returns the lockMarker of a folder that only root can write.
func findLockMarker(folder *os.File, info *unix.Stat_t) (marker unix.Stat_t, isFound bool) {
	err := unix.Fstatat(int(folder.Fd()), lockMarker, &marker, unix.AT_SYMLINK_NOFOLLOW)
	isRoots := info.Uid == 0 && info.Gid == 0 && info.Mode&0o002 == 0
	return marker, err == nil && isRoots && marker.Mode&unix.S_IFMT == unix.S_IFREG
}

func createLockMarker(folder *os.File, info *unix.Stat_t) error {
	_ = unix.Unlinkat(int(folder.Fd()), lockMarker, 0) // The file exists only after an interruption.
	fd, err := unix.Openat(int(folder.Fd()), lockMarker, unix.O_CREAT|unix.O_EXCL|unix.O_CLOEXEC, 0o600)
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	return errors.Join(unix.Fchown(fd, int(info.Uid), int(info.Gid)), unix.Fchmod(fd, info.Mode&0o3777), unix.Fsync(fd))
}

// Lock closes the folder to all users but root. The files in it keep their owners.
func (f Folder) Lock() error {
	return f.change("close", func(folder *os.File, info *unix.Stat_t) error {
		if _, isFound := findLockMarker(folder, info); !isFound {
			if err := createLockMarker(folder, info); err != nil {
				return err
			}
		}
		if err := folder.Chown(0, 0); err != nil {
			return err
		}
		return errors.Join(folder.Chmod(0o700), folder.Sync())
	})
}

// Unlock undoes Lock.
func (f Folder) Unlock() error { return f.unlockAfter(func() error { return nil }) }

// unlockAfter runs the callback and then unlocks the folder. It does nothing if the folder is not locked.
func (f Folder) unlockAfter(first func() error) error {
	return f.change("open", func(folder *os.File, info *unix.Stat_t) error {
		marker, isFound := findLockMarker(folder, info)
		if !isFound {
			return nil
		}
		if err := first(); err != nil {
			return err
		}
		fd := int(folder.Fd())
		err := errors.Join(unix.Fchmod(fd, marker.Mode&0o3777), folder.Chown(int(marker.Uid), int(marker.Gid)))
		if err != nil {
			return err
		}
		return unix.Unlinkat(fd, lockMarker, 0)
	})
}
