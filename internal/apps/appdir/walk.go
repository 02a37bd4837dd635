package appdir

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/apps/archive"
)

// An entry is a name in an open folder. Access through the folder's descriptor follows no link, whatever the app
// renames meanwhile, and does not resolve the whole path for each file.
type entry struct {
	parent int
	base   string
	// name is relative to the folder at which the walk began.
	name string
	stat unix.Stat_t
}

func (e entry) isFolder() bool { return e.stat.Mode&unix.S_IFMT == unix.S_IFDIR }
func (e entry) isFile() bool   { return e.stat.Mode&unix.S_IFMT == unix.S_IFREG }

func lookUp(parent int, name string) (entry, error) {
	e := entry{parent: parent, base: path.Base(name), name: name}
	err := e.readStat()
	return e, err
}

func (e *entry) readStat() error {
	return unix.Fstatat(e.parent, e.base, &e.stat, unix.AT_SYMLINK_NOFOLLOW)
}

// errTooDeep limits the number of open folders in a walk.
var errTooDeep = errors.New("the folders are nested too deeply")

// forEach calls visit for each entry of the folder e. It skips the entries that vanish meanwhile.
func (e entry) forEach(ctx context.Context, visit func(entry) error) error {
	if strings.Count(e.name, "/") > 2*archive.MaxDepth {
		return errTooDeep
	}
	fd, err := unix.Openat(e.parent, e.base, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
	if err != nil {
		return err
	}
	folder := os.NewFile(uintptr(fd), e.name)
	defer folder.Close()
	// All names are read first, because some file systems skip entries if others are removed between two reads.
	names, err := folder.Readdirnames(-1)
	if err := cmp.Or(err, ctx.Err()); err != nil {
		return err
	}
	slices.Sort(names)
	for _, name := range names {
		child, err := lookUp(fd, path.Join(e.name, name))
		if err == nil {
			err = visit(child)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// isUnreadable reports whether an error of forEach concerns only the folder for which it was called.
func isUnreadable(err error) bool {
	return errors.Is(err, fs.ErrPermission) || errors.Is(err, errTooDeep)
}

// forEachFile calls visit for each regular file below the folder e. It skips unreadable folders.
func (e entry) forEachFile(ctx context.Context, visit func(entry)) error {
	err := e.forEach(ctx, func(child entry) error {
		if child.isFolder() {
			return child.forEachFile(ctx, visit)
		}
		if child.isFile() {
			visit(child)
		}
		return nil
	})
	if isUnreadable(err) {
		return nil
	}
	return err
}

// inFolder calls f with the entry of a folder, under the name ".". It does nothing if there is no such folder.
func (d Dir) inFolder(name string, f func(top entry) error) error {
	parent, err := d.root.OpenFile(path.Dir(name), os.O_RDONLY|unix.O_DIRECTORY, 0)
	var top entry
	if err == nil {
		defer parent.Close()
		top, err = lookUp(int(parent.Fd()), name)
	}
	if err == nil && top.isFolder() {
		top.name = "."
		err = f(top)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%s/%s: %w", d.Path, name, err)
	}
	return nil
}
