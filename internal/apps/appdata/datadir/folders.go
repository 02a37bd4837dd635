package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/lib/disk"
	"github.com/supvisors/supvisors/internal/lib/safepath"
)

// Folders has the paths of an app's data folders, by their names in a snapshot.
type Folders map[string]string

// Shared is the name of the folder that every app has.
const Shared = "shared"

// workName is the name of a work folder outside the state folder.
const workName = ".supvisors-work"

// reservedNames are the entries of a data folder that are not the app's data.
var reservedNames = []string{claimFile, nextClaimFile, workName, "lost+found"}

// Reserved returns the names that a snapshot must leave out.
func (f Folders) Reserved() (names []string) {
	for folder := range f {
		for _, name := range reservedNames {
			names = append(names, folder+"/"+name)
		}
	}
	return names
}

// CheckReplaceable returns an error if a file system is mounted below one of the folders, which no rename can carry.
func (f Folders) CheckReplaceable() error {
	table, _ := os.ReadFile("/proc/self/mountinfo") // Without the table, the rename reports the mount.
	for _, path := range f {
		resolved, err := filepath.EvalSymlinks(path)
		prefix := strings.ReplaceAll(resolved, " ", `\040`) + "/"
		for line := range strings.Lines(string(table)) {
			if fields := strings.Fields(line); err == nil && len(fields) > 4 && strings.HasPrefix(fields[4], prefix) {
				return fmt.Errorf("%s is a mount point inside the data, which cannot be set aside: "+
					"mount the volume at %s instead", fields[4], path)
			}
		}
	}
	return nil
}

// openData opens a data folder. The folder may be a link only if root or the daemon's user has made that link.
func openData(path string, creates bool) (dir *os.File, err error) {
	if path == "" {
		return nil, fs.ErrNotExist
	}
	if creates {
		_ = safepath.MkdirAll(path, openMode) // The open reports a folder that is still missing.
	}
	err = safepath.At(path, func(parent int, name string) error {
		var stat unix.Stat_t
		err := unix.Fstatat(parent, name, &stat, unix.AT_SYMLINK_NOFOLLOW)
		isLink := err == nil && stat.Mode&unix.S_IFMT == unix.S_IFLNK
		hasTrustedOwner := stat.Uid == 0 || int(stat.Uid) == os.Geteuid()
		if isLink && hasTrustedOwner {
			dir, err = safepath.OpenDir(path)
			return err
		}
		n, err := unix.Openat(parent, name, unix.O_DIRECTORY|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
		if err == nil {
			dir = os.NewFile(uintptr(n), path)
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", path, err)
	}
	return dir, nil
}

// A place is an open data folder with its work folder.
type place struct {
	name       string
	data, work *os.File
}

func (p place) close() {
	p.data.Close()
	p.work.Close()
}

// nameIn returns the path of the data folder's counterpart in a subfolder of the work folder.
func (p place) nameIn(folder string) string { return folder + "/" + url.PathEscape(p.name) }

func (d *Dir) openPlace(name, path string) (p place, err error) {
	p.name = name
	p.data, err = openData(path, true)
	if err != nil {
		return p, err
	}
	p.work, err = d.openWork(p.data)
	if err != nil {
		p.data.Close()
	}
	return p, err
}

// forEachPlace stops at the first error. It creates missing folders.
func (d *Dir) forEachPlace(folders Folders, visit func(place) error) error {
	for _, name := range slices.Sorted(maps.Keys(folders)) {
		p, err := d.openPlace(name, folders[name])
		if err != nil {
			return err
		}
		defer p.close() // An app has only a few folders.
		if err := visit(p); err != nil {
			return err
		}
	}
	return nil
}

// MakeHome durably creates the folder that Home names.
func (d *Dir) MakeHome() error {
	if _, err := os.Stat(d.home); err == nil {
		return nil
	}
	if err := os.MkdirAll(d.home, 0o700); err != nil {
		return err
	}
	parent := filepath.Dir(d.home)
	return errors.Join(disk.SyncDir(parent), disk.SyncDir(filepath.Dir(parent)))
}

// openWork opens a private folder on the mount of a data folder: in the state folder, beside the data, or else in it.
func (d *Dir) openWork(data *os.File) (*os.File, error) {
	if err := d.MakeHome(); err != nil {
		return nil, err
	}
	home, err := os.Open(d.home)
	if err != nil || isSameMount(home, data) {
		return home, err
	}
	home.Close()
	parent, err := openAt(data, "..", unix.O_DIRECTORY)
	if err != nil {
		return nil, err
	}
	defer parent.Close()
	info, err := os.Lstat(data.Name())
	if err == nil && info.IsDir() && isSameMount(parent, data) {
		return makePrivate(parent, workName+"/"+d.app)
	}
	return makePrivate(data, workName+"/"+d.app)
}

// isSameMount reports whether a rename between two folders is possible. The kernel compares the mounts before it looks
// for the name. Device numbers alone would miss bind mounts.
func isSameMount(a, b *os.File) bool {
	const missing = workName + ".missing"
	var statA, statB unix.Stat_t
	return unix.Fstat(fd(a), &statA) == nil && unix.Fstat(fd(b), &statB) == nil && statA.Dev == statB.Dev &&
		unix.Renameat(fd(a), missing, fd(b), missing) != unix.EXDEV
}

// makePrivate durably creates and opens a path of folders that only the daemon's user can enter.
func makePrivate(parent *os.File, path string) (*os.File, error) {
	name, rest, hasRest := strings.Cut(path, "/")
	err := unix.Mkdirat(fd(parent), name, 0o700)
	if err == nil {
		err = parent.Sync()
	}
	if err != nil && err != unix.EEXIST {
		return nil, fmt.Errorf("create %s/%s: %w", parent.Name(), name, err)
	}
	dir, err := openAt(parent, name, unix.O_DIRECTORY)
	if err != nil {
		return nil, err
	}
	var stat unix.Stat_t
	if unix.Fstat(fd(dir), &stat) != nil || int(stat.Uid) != os.Geteuid() || stat.Mode&0o022 != 0 {
		dir.Close()
		return nil, fmt.Errorf("another user can change %s: rename it", dir.Name())
	}
	if !hasRest {
		return dir, nil
	}
	defer dir.Close()
	return makePrivate(dir, rest)
}
