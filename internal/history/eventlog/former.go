package eventlog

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

	"github.com/supvisors/supvisors/internal/state/disk"
)

// takenFrom is the file that tells from where a directory is being filled. While it is there, that place is the valid one.
const takenFrom = "taken-from"

// Where returns the directory in which the state lies now. It changes nothing.
func (c FolderConfig) Where() string {
	if from := c.pending(); from != "" {
		return from
	}
	return c.Dir
}

// pending returns the former place that is still the valid one, "" for none.
func (c FolderConfig) pending() string {
	if _, err := os.Lstat(filepath.Join(c.Dir, takenFrom)); err != nil && !c.vacant(c.Dir) {
		return ""
	}
	return c.left()
}

// left returns the first former place that there is, "" for none.
func (c FolderConfig) left() string {
	for _, from := range c.Former {
		if info, err := os.Stat(from); err == nil && info.IsDir() && !within(c.Dir, from) && !c.vacant(from) {
			return from
		}
	}
	return ""
}

// vacant reports whether there is no state in a directory, or no directory.
func (c FolderConfig) vacant(dir string) bool {
	entries, err := os.ReadDir(dir)
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) ||
		err == nil && !slices.ContainsFunc(entries, func(e fs.DirEntry) bool {
			return !c.passes(filepath.Join(dir, e.Name()))
		})
}

// passes reports whether a file is none of the state: a new volume has one, and a former place may lie in the new one.
func (c FolderConfig) passes(path string) bool {
	return filepath.Base(path) == "lost+found" ||
		slices.ContainsFunc(c.Former, func(from string) bool { return within(from, path) })
}

// within reports whether a path is a directory or leads below it.
func within(path, dir string) bool { return path == dir || strings.HasPrefix(path, dir+"/") }

// takeAlong copies the state from where it was before. That place stays the valid one until the daemon has started: a cut at any moment, or a
// start that fails, costs nothing. When it cannot be copied, the state stays where it is.
func (f *Folder) takeAlong() {
	from := f.config.pending()
	if from == "" {
		if old := f.config.left(); old != "" {
			f.logger.Warn("state in a former place is not used, as there are files in the new one: remove one of them",
				"former", old, "new", f.dir)
		}
		return
	}
	if err := ownOnly(from); err != nil {
		f.logger.Error("state from before is not used", "error", err)
		return
	}
	err := idle(from)
	if err == nil {
		err = f.fill(from)
	}
	if err != nil {
		f.logger.Warn("state stays where it is", "directory", from, "wanted", f.dir, "error", err)
		if f.lock != nil { // else another daemon is filling it
			f.clear()
			disk.Remove(f.Path(takenFrom))
			f.unlock()
		}
		f.dir = from
	}
}

// fill makes the directory a copy of another one.
func (f *Folder) fill(from string) error {
	err := f.claim(true)
	if err == nil {
		err = disk.Write(f.Path(takenFrom), []byte(from+"\n"), 0o600, -1, -1)
	}
	if err == nil {
		err = f.clear()
	}
	if err == nil {
		err = copyTree(from, f.dir)
	}
	return err
}

// clear removes a copy that was cut. It is known by the file that tells of it, which stays.
func (f *Folder) clear() error {
	if _, err := os.Lstat(f.Path(takenFrom)); err != nil {
		return nil
	}
	entries, err := os.ReadDir(f.dir)
	for _, e := range entries {
		if path := f.Path(e.Name()); e.Name() != takenFrom && !f.config.passes(path) {
			err = errors.Join(err, os.RemoveAll(path))
		}
	}
	return err
}

// leaveFormer removes the place from which the state was taken along.
func (f *Folder) leaveFormer() {
	data, err := os.ReadFile(f.Path(takenFrom))
	if err != nil {
		return
	}
	from := strings.TrimSuffix(string(data), "\n")
	if err = disk.Remove(f.Path(takenFrom)); err == nil {
		err = disk.SyncDir(f.dir)
	}
	if err == nil && slices.Contains(f.config.Former, from) {
		err = os.RemoveAll(from)
	}
	if err != nil {
		f.logger.Warn("state was taken along, but is still in its former place: remove it", "from", from, "to", f.dir,
			"error", err)
		return
	}
	f.logger.Info("state was taken along", "from", from, "to", f.dir)
}

// idle returns an error when a daemon works in a directory: it has that locked, or one of earlier releases its databases.
func idle(dir string) error {
	files, err := filepath.Glob(filepath.Join(dir, "*.db"))
	for _, path := range append(files, dir) {
		file, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
		if err != nil {
			return err
		}
		err = syscall.Flock(int(file.Fd()), syscall.LOCK_SH|syscall.LOCK_NB)
		file.Close()
		if err == syscall.EWOULDBLOCK {
			return fmt.Errorf("%s is %w", path, ErrInUse)
		}
	}
	return err
}

// copyTree copies files, directories and links, synced.
func copyTree(from, to string) error {
	entries, err := os.ReadDir(from)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if e.Name() == takenFrom || e.Name() == "lost+found" {
			continue
		}
		source := filepath.Join(from, e.Name())
		target := filepath.Join(to, e.Name())
		info, err := e.Info()
		if err != nil {
			return err
		}
		switch {
		case info.IsDir():
			if err = os.Mkdir(target, 0o700); err == nil {
				err = copyTree(source, target)
			}
			err = errors.Join(err, os.Chmod(target, info.Mode().Perm()))
		case info.Mode().IsRegular():
			err = copyFile(source, target, info)
		case info.Mode()&fs.ModeSymlink != 0:
			var link string
			link, err = os.Readlink(source)
			if err == nil {
				err = os.Symlink(link, target)
			}
		}
		if err != nil {
			return err
		}
	}
	return disk.SyncDir(to)
}

func copyFile(source, target string, info fs.FileInfo) error {
	in, err := os.Open(source)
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
