package snapshot

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/apps/appdata/snapshot/datafile"
	"github.com/supvisors/supvisors/internal/lib/safepath"
)

// A Source describes the live data of an app.
type Source struct {
	// Folders maps names in the snapshot, such as "shared" or "state/web", to paths. A folder is left out if it is
	// missing, or if its name is inside another folder's.
	Folders map[string]string
	// Omit has patterns, as for path.Match, of the paths in the snapshot that are left out.
	Omit []string
	// Accounts are the app's users. One of them must be able to read each file. If nil, the daemon's rights apply.
	Accounts []Account
	// Work is the folder for temporary files, which have no names. It is created if necessary.
	Work    string
	Reserve Reserve
	// Pause halts all processes of the app, and returns their IDs. The resume function is called once, at the latest
	// when ctx ends. It returns an error if the app has run meanwhile. Pause is nil if the app has no processes.
	Pause func(ctx context.Context) (pids []int, resume func() error, err error)

	// trustsTops is true if the daemon has made the top folders, which the accounts therefore cannot read.
	trustsTops bool
	// ignoresAccess is true if a comparison leaves out owners and modes.
	ignoresAccess bool
}

// Size returns the total size of the files in bytes.
func (s Source) Size(ctx context.Context) (int64, error) {
	var size int64
	s.Accounts = nil
	err := s.walk(ctx, func(f *liveFile) error {
		size += f.Size
		return nil
	})
	return size, err
}

// errVanished means that a file was removed or replaced after its folder was listed. The walk drops such a file.
var errVanished = errors.New("the file has vanished")

// A liveFile is an entry that a walk has found. It is valid only during the visit.
type liveFile struct {
	entry
	stat    unix.Stat_t
	parent  *os.File
	name    string
	writers []writer // A scan sets writers.
}

func (f *liveFile) location() string { return filepath.Join(f.parent.Name(), f.name) }

func (f *liveFile) wrapError(err error) error {
	if err == unix.ENOENT || err == unix.ELOOP || err == unix.ENXIO {
		return errVanished
	}
	return &fs.PathError{Op: "read", Path: f.location(), Err: err}
}

// open opens the file or folder with the rights of the accounts. It never follows a link.
func (f *liveFile) open(accounts []Account) (*os.File, error) {
	const flags = unix.O_RDONLY | unix.O_NOFOLLOW | unix.O_NONBLOCK | unix.O_NOCTTY | unix.O_CLOEXEC
	fd, err := unix.Openat(int(f.parent.Fd()), f.name, flags, 0)
	if err != nil {
		return nil, f.wrapError(err)
	}
	file := os.NewFile(uintptr(fd), f.location())
	var stat unix.Stat_t
	err = unix.Fstat(fd, &stat)
	mayRead := func(a Account) bool { return a.mayRead(file.Name(), &stat) }
	switch {
	case err != nil:
	case stat.Mode&unix.S_IFMT != f.stat.Mode&unix.S_IFMT:
		err = unix.ENOENT
	case len(accounts) > 0 && !slices.ContainsFunc(accounts, mayRead):
		err = fmt.Errorf("%w for the app's user", unix.EACCES)
	default:
		return file, nil
	}
	file.Close()
	return nil, f.wrapError(err)
}

// walk visits the files, folders and links in the order of an index. It skips sockets, pipes and devices.
func (s Source) walk(ctx context.Context, visit func(*liveFile) error) error {
	previous := ""
	for _, name := range slices.SortedFunc(maps.Keys(s.Folders), datafile.ComparePaths) {
		if datafile.IsBelow(name, previous) {
			continue
		}
		top, err := safepath.OpenFile(s.Folders[name], os.O_RDONLY|unix.O_DIRECTORY, 0)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return err
		}
		w := walker{Source: s, visit: visit, linked: map[[2]uint64]string{}}
		err = w.walkEntry(ctx, top, ".", name)
		top.Close()
		if err != nil {
			return err
		}
		previous = name
	}
	return nil
}

// A walker walks one top folder. It works with descriptors, so the app cannot redirect it by replacing a folder.
type walker struct {
	Source
	visit func(*liveFile) error
	// linked has the first path of each file with several hard links, by device and inode.
	linked map[[2]uint64]string
}

func (w *walker) walkEntry(ctx context.Context, parent *os.File, name, entryPath string) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	for _, pattern := range w.Omit {
		if isOmitted, _ := path.Match(pattern, entryPath); isOmitted {
			return nil
		}
	}
	f := &liveFile{parent: parent, name: name}
	if err := unix.Fstatat(int(parent.Fd()), name, &f.stat, unix.AT_SYMLINK_NOFOLLOW); err != nil {
		return f.wrapError(err)
	}
	f.Path, f.Mode, f.ModTime = entryPath, f.stat.Mode&0o7777, f.stat.Mtim.Nano()
	f.Owner, f.Group = nameOwners(w.Accounts, &f.stat)
	switch f.stat.Mode & unix.S_IFMT {
	case unix.S_IFDIR:
		return w.walkDir(ctx, f)
	case unix.S_IFREG:
		return w.visitFile(f)
	case unix.S_IFLNK:
		return w.visitSymlink(f)
	}
	return nil
}

func (w *walker) walkDir(ctx context.Context, f *liveFile) error {
	accounts := w.Accounts
	if w.trustsTops && f.name == "." {
		accounts = nil
	}
	dir, err := f.open(accounts)
	if err != nil {
		return err
	}
	defer dir.Close()
	names, err := dir.Readdirnames(0)
	if err != nil {
		return f.wrapError(cmp.Or(errors.Unwrap(err), err))
	}
	f.Kind = datafile.Dir
	if err := w.visit(f); err != nil {
		return err
	}
	slices.Sort(names)
	for _, name := range names {
		if err := w.walkEntry(ctx, dir, name, f.Path+"/"+name); err != nil && err != errVanished {
			return err
		}
	}
	return nil
}

func (w *walker) visitFile(f *liveFile) error {
	id := [2]uint64{uint64(f.stat.Dev), f.stat.Ino}
	if first, ok := w.linked[id]; ok {
		f.Kind, f.Target = datafile.HardLink, first
		return w.visit(f)
	}
	f.Kind, f.Size = datafile.File, f.stat.Size
	err := w.visit(f)
	if err == nil && f.stat.Nlink > 1 {
		w.linked[id] = f.Path
	}
	return err
}

func (w *walker) visitSymlink(f *liveFile) error {
	var target [unix.PathMax]byte
	n, err := unix.Readlinkat(int(f.parent.Fd()), f.name, target[:])
	if err == unix.EINVAL {
		return errVanished
	}
	if err != nil {
		return f.wrapError(err)
	}
	f.Kind, f.Target = datafile.Symlink, string(target[:n])
	return w.visit(f)
}
