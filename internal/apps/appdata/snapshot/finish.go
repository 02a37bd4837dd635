package snapshot

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"path"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/apps/appdata/snapshot/datafile"
)

// Finish gives the data in dir its links, owners, modes and times, and syncs it. It returns the names of the top
// folders, which the caller moves from FolderPath to their places. The data must come from Extract, or from a Receiver
// without a Base. Call Finish only once for each dir.
func Finish(ctx context.Context, dir string, accounts []Account) (folders []string, err error) {
	return finishStore(ctx, dir, accounts, false)
}

// Borrow is like Extract and Finish for the copy in the folder from, but needs almost no space: dir gets hard links to
// the verified files. A change to such a file would corrupt the copy, so the caller must remove the copy before any
// file changes.
func Borrow(ctx context.Context, from, dir string, accounts []Account) (folders []string, err error) {
	base, x, err := openStore(from)
	if err != nil {
		return nil, err
	}
	defer base.close()
	defer x.close()
	s, err := createStore(dir, nil)
	if err != nil {
		return nil, err
	}
	defer s.close()
	err = x.forEach(func(e entry) error {
		switch e.Kind {
		case datafile.Dir:
			return s.makeDir(e.Path)
		case datafile.File:
			if err := os.Link(FolderPath(from, e.Path), FolderPath(dir, e.Path)); err != nil {
				return err
			}
			return base.read(ctx, e, func(int64, []byte) error { return nil })
		}
		return nil
	})
	if err == nil {
		err = s.commit(&x)
	}
	if err != nil {
		return nil, err
	}
	return finishStore(ctx, dir, accounts, true)
}

func finishStore(ctx context.Context, dir string, accounts []Account, isBorrowed bool) (folders []string, err error) {
	s, x, err := openStore(dir)
	if err != nil {
		return nil, err
	}
	defer s.close()
	defer x.close()
	f := finisher{store: s, accounts: accounts, entries: x.newCursor(), mayChown: os.Geteuid() == 0, isBorrowed: isBorrowed}
	for range x.Folders {
		top := f.entries.pop()
		parent, err := s.data.Open(path.Dir(top.Path))
		if err != nil {
			return nil, err
		}
		err = f.finishEntry(ctx, int(parent.Fd()), top)
		parent.Close()
		if err := cmp.Or(err, f.entries.err); err != nil {
			return nil, err
		}
	}
	return x.Folders, s.sync()
}

// A finisher applies an index to its store. Visitors wait for it in a move, so it keeps the parent folders open instead
// of resolving each path.
type finisher struct {
	store    *store
	accounts []Account
	entries  *cursor
	mayChown bool
	// isBorrowed permits files that are hard-linked to a copy; see Borrow.
	isBorrowed bool
}

// finishEntry finishes a folder after its contents, because new links need write access and change the folder's time.
func (f *finisher) finishEntry(ctx context.Context, parent int, e entry) error {
	if e.Kind == datafile.Dir {
		dir, err := f.store.data.Open(e.Path)
		if err != nil {
			return err
		}
		defer dir.Close()
		for datafile.IsBelow(f.entries.next.Path, e.Path) {
			if err := f.finishEntry(ctx, int(dir.Fd()), f.entries.pop()); err != nil {
				return err
			}
		}
	}
	if err := f.apply(parent, path.Base(e.Path), e); err != nil {
		return &fs.PathError{Op: "restore", Path: e.Path, Err: err}
	}
	return context.Cause(ctx)
}

func (f *finisher) apply(parent int, name string, e entry) error {
	switch e.Kind {
	case datafile.HardLink:
		return f.store.data.Link(e.Target, e.Path)
	case datafile.Symlink:
		if err := unix.Symlinkat(e.Target, parent, name); err != nil {
			return err
		}
	case datafile.File:
		var stat unix.Stat_t
		if err := unix.Fstatat(parent, name, &stat, unix.AT_SYMLINK_NOFOLLOW); err != nil {
			return err
		}
		if stat.Mode&unix.S_IFMT != unix.S_IFREG || stat.Size != e.Size {
			return ErrDamagedCopy
		}
		if stat.Nlink > 1 && !f.isBorrowed {
			return errors.New("another copy shares the file")
		}
	}
	uid, gid, mode := resolveOwners(f.accounts, e)
	if f.mayChown {
		if err := unix.Fchownat(parent, name, uid, gid, unix.AT_SYMLINK_NOFOLLOW); err != nil {
			return err
		}
	}
	if e.Kind != datafile.Symlink {
		f.store.noteChange(e.Path)
		if err := unix.Fchmodat(parent, name, mode, 0); err != nil {
			return err
		}
	}
	times := []unix.Timespec{{Nsec: unix.UTIME_OMIT}, unix.NsecToTimespec(e.ModTime)}
	return unix.UtimesNanoAt(parent, name, times, unix.AT_SYMLINK_NOFOLLOW)
}
