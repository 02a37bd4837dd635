package state

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/supvisors/supvisors/internal/lib/disk"
)

// migrationMarker is the name of the file that records the source directory of an unfinished migration. While
// it exists, the source directory holds the valid state.
const migrationMarker = "taken-from"

// programDataFolder holds each state_directory if the daemon is not root. It equals sandbox.StateFolder.
const programDataFolder = "lib"

// AppDataFolder holds the copies of apps' data, and data that was set aside.
const AppDataFolder = "data"

// CurrentDir returns the directory that currently holds the valid state. It does not change anything on disk.
func (c FolderConfig) CurrentDir() string {
	if from := c.migrationSource(); from != "" {
		return from
	}
	return c.Dir
}

// migrationSource returns the former directory that still holds the valid state, or "" if there is none.
func (c FolderConfig) migrationSource() string {
	if _, err := os.Lstat(filepath.Join(c.Dir, migrationMarker)); err != nil && !c.hasNoState(c.Dir) {
		return ""
	}
	return c.findFormerDir()
}

// findFormerDir returns the first former directory that contains state, or "" if there is none.
func (c FolderConfig) findFormerDir() string {
	for _, from := range c.FormerDirs {
		if info, err := os.Stat(from); err == nil && info.IsDir() && !isWithin(c.Dir, from) && !c.hasNoState(from) {
			return from
		}
	}
	return ""
}

// hasNoState reports whether dir is missing or contains no state files.
func (c FolderConfig) hasNoState(dir string) bool {
	entries, err := os.ReadDir(dir)
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) ||
		err == nil && !slices.ContainsFunc(entries, func(e fs.DirEntry) bool {
			return !c.isUnrelated(filepath.Join(dir, e.Name()))
		})
}

// isUnrelated reports whether path is not part of the state: it is the lost+found directory of a new volume, or
// it contains a former state directory.
func (c FolderConfig) isUnrelated(path string) bool {
	return filepath.Base(path) == "lost+found" ||
		slices.ContainsFunc(c.FormerDirs, func(from string) bool { return isWithin(from, path) })
}

// isWithin reports whether path is dir or lies below dir.
func isWithin(path, dir string) bool { return path == dir || strings.HasPrefix(path, dir+"/") }

// migrate copies the state from a former directory. The former directory stays valid until the daemon has
// started, so a crash or a failed start loses nothing. If the copy fails, the Folder uses the former directory.
func (f *Folder) migrate() {
	from := f.config.migrationSource()
	if from == "" {
		if old := f.config.findFormerDir(); old != "" {
			f.logger.Warn("the former state directory is ignored, because the new one already has files: "+
				"remove one of them",
				"former", old, "new", f.dir)
		}
		return
	}
	if err := CheckPrivate(from); err != nil {
		f.logger.Error("the former state directory is not used", "error", err)
		return
	}
	err := checkNotInUse(from)
	if err == nil {
		err = f.copyFrom(from)
	}
	if err != nil {
		f.logger.Warn("cannot move the state to the new directory, so the former directory stays in use",
			"directory", from, "wanted", f.dir, "error", err)
		// Without the lock, another daemon may be filling the directory, so it must not be cleaned up.
		if f.lock != nil {
			f.removePartialCopy()
			disk.Remove(f.Path(migrationMarker))
			f.unlock()
		}
		f.dir = from
	}
}

// copyFrom writes the migration marker, and then copies the contents of the given directory to the state
// directory.
func (f *Folder) copyFrom(from string) error {
	err := f.claim(true)
	if err == nil {
		err = disk.Write(f.Path(migrationMarker), []byte(from+"\n"), 0o600, -1, -1)
	}
	if err == nil {
		err = f.removePartialCopy()
	}
	if err == nil {
		err = copyTree(from, f.dir, -1, -1)
	}
	return err
}

// CopyAhead copies the state to Dir before the daemon starts there, in case a reboot empties the former directory first.
// It does nothing if Dir exists. If the former directory is still there at the start, the daemon copies it again. The uid
// and gid are those of the daemon, or -1 for the current user.
func (c FolderConfig) CopyAhead(uid, gid int) error {
	from := c.migrationSource()
	if from == "" {
		return nil
	}
	if made, err := makeDir(c.Dir); err != nil || !made {
		return err
	}
	err := disk.Write(filepath.Join(c.Dir, migrationMarker), []byte(from+"\n"), 0o600, uid, gid)
	if err == nil {
		err = copyTree(from, c.Dir, uid, gid)
	}
	if err == nil {
		err = errors.Join(os.Chown(c.Dir, uid, gid), disk.SyncDir(filepath.Dir(c.Dir)))
	}
	if err != nil {
		return errors.Join(err, os.RemoveAll(c.Dir))
	}
	return nil
}

// removePartialCopy removes the files of an interrupted migration, except for the marker file. Without a marker
// file, it does nothing.
func (f *Folder) removePartialCopy() error {
	if _, err := os.Lstat(f.Path(migrationMarker)); err != nil {
		return nil
	}
	entries, err := os.ReadDir(f.dir)
	for _, e := range entries {
		if path := f.Path(e.Name()); e.Name() != migrationMarker && !f.config.isUnrelated(path) {
			err = errors.Join(err, os.RemoveAll(path))
		}
	}
	return err
}

// finishMigration removes the migration marker and the former directory from which the state was copied.
func (f *Folder) finishMigration() {
	data, err := os.ReadFile(f.Path(migrationMarker))
	if err != nil {
		return
	}
	from := strings.TrimSuffix(string(data), "\n")
	if err = disk.Remove(f.Path(migrationMarker)); err == nil {
		err = disk.SyncDir(f.dir)
	}
	if err == nil && slices.Contains(f.config.FormerDirs, from) {
		err = f.removeFormerDir(from)
	}
	if err != nil {
		f.logger.Warn("state was copied to the new directory, but the former directory could not be deleted: remove it",
			"from", from, "to", f.dir,
			"error", err)
		return
	}
	f.logger.Info("state was moved to the new directory", "from", from, "to", f.dir)
}

// removeFormerDir removes a directory whose state has been copied, but sets the data of programs aside. A program that
// has outlived the previous daemon may have written there since the copy was made.
func (f *Folder) removeFormerDir(from string) error {
	data := filepath.Join(from, programDataFolder)
	if _, err := os.Lstat(data); !errors.Is(err, fs.ErrNotExist) {
		kept, err := os.MkdirTemp(filepath.Dir(from), filepath.Base(from)+".before-move-")
		if err != nil {
			return err
		}
		if err := os.Rename(data, filepath.Join(kept, programDataFolder)); err != nil {
			return errors.Join(err, os.Remove(kept))
		}
		f.logger.Warn("each state_directory was copied, and its original is kept: "+
			"remove the originals unless a program ran during the move", "originals", kept)
	}
	return os.RemoveAll(from)
}

// checkNotInUse returns an error if a daemon has locked dir. A daemon that still uses the database files of
// an earlier release has locked those instead, so they are checked too.
func checkNotInUse(dir string) error {
	files, err := filepath.Glob(filepath.Join(dir, "*.db"))
	for _, path := range append(files, dir) {
		file, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
		if err != nil {
			return err
		}
		err = syscall.Flock(int(file.Fd()), syscall.LOCK_SH|syscall.LOCK_NB)
		file.Close()
		if err == syscall.EWOULDBLOCK {
			return fmt.Errorf("%s is %w", path, disk.ErrInUse)
		}
	}
	return err
}

// A treeCopier copies a state folder.
type treeCopier struct {
	// from confines all reads to the source, whose owner may have fewer rights than this process.
	from fs.FS
	to   string
	// uid and gid own the copies. With -1, the current user does.
	uid, gid int
}

// copyTree recursively copies files, directories and symbolic links, and syncs the copies to disk.
func copyTree(from, to string, uid, gid int) error {
	root, err := os.OpenRoot(from)
	if err != nil {
		return err
	}
	defer root.Close()
	return treeCopier{from: root.FS(), to: to, uid: uid, gid: gid}.copyDir(".")
}

func (c treeCopier) copyDir(dir string) error {
	entries, err := fs.ReadDir(c.from, dir)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if e.Name() == migrationMarker || e.Name() == "lost+found" {
			continue
		}
		// A running daemon may delete a file during the copy.
		if err := c.copyEntry(filepath.Join(dir, e.Name())); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return disk.SyncDir(filepath.Join(c.to, dir))
}

func (c treeCopier) copyEntry(name string) error {
	info, err := fs.Lstat(c.from, name)
	if err != nil {
		return err
	}
	target := filepath.Join(c.to, name)
	switch {
	case info.IsDir():
		if err = os.Mkdir(target, 0o700); err == nil {
			err = c.copyDir(name)
		}
		err = errors.Join(err, os.Chmod(target, info.Mode().Perm()))
	case info.Mode().IsRegular():
		err = c.copyFile(name, target, info)
	case info.Mode()&fs.ModeSymlink != 0:
		var link string
		link, err = fs.ReadLink(c.from, name)
		if err == nil {
			err = os.Symlink(link, target)
		}
	default:
		return nil
	}
	if err != nil {
		return err
	}
	return os.Lchown(target, c.uid, c.gid)
}

func (c treeCopier) copyFile(name, target string, info fs.FileInfo) error {
	in, err := c.from.Open(name)
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := os.OpenFile(target, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, in)
	return errors.Join(err, out.Chmod(info.Mode().Perm()), out.Sync(), out.Close(),
		os.Chtimes(target, info.ModTime(), info.ModTime()))
}
