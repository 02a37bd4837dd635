package state

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/supvisors/supvisors/internal/lib/disk"
)

// copiesDir is the subdirectory that holds a second copy of each state file. A copy has the latest content,
// never the previous one, so that recovery cannot bring back a replaced key.
const copiesDir = "copies"

// Read returns the content of a state file, which must pass check. If the file is missing or unusable, the
// error matches [fs.ErrNotExist]. For a user-configured file outside the folder, name is the absolute path.
func (f *Folder) Read(name string, check func([]byte) error) ([]byte, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.read(name, check)
}

// Write replaces a state file with data, atomically and durably. The name is interpreted as in Read. If the
// write fails, Write returns the error and keeps the data in memory for a retry, as Keep does.
func (f *Folder) Write(name string, data []byte) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	defer f.warnIfTmpfs()
	return f.write(name, data, true)
}

// Discard removes a state file and its second copy, and logs a failure. If the file does not exist, Discard does not
// claim the directory.
func (f *Folder) Discard(name string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.unwritten, name)
	f.unsaved.Delete(name)
	if _, err := os.Lstat(f.Path(name)); err != nil || f.prepare(false) != nil {
		return
	}
	disk.Remove(f.copyPath(name)) // A copy without its file is never used.
	if err := errors.Join(disk.Remove(f.Path(name)), disk.SyncDir(f.dir)); err != nil {
		f.logger.Error("outdated state file cannot be removed; remove it by hand", "file", f.Path(name), "error", err)
	}
}

func (f *Folder) read(name string, check func([]byte) error) ([]byte, error) {
	if data, ok := f.unwritten[name]; ok {
		return data, check(data)
	}
	path := f.Path(name)
	dirErr := f.prepare(false)
	if f.ignored[name] != nil || errors.Is(dirErr, ErrUntrusted) && !filepath.IsAbs(name) {
		return nil, &fs.PathError{Op: "read", Path: path, Err: fs.ErrNotExist}
	}
	data, err := readRegular(path)
	if errors.Is(err, fs.ErrNotExist) {
		if dirErr == nil {
			// The file was deleted on purpose, so its copy must not bring it back.
			disk.Remove(f.copyPath(name))
		}
		return nil, err
	}
	if err == nil {
		if err = check(data); err == nil {
			if dirErr == nil && !filepath.IsAbs(name) {
				// Refresh the copy, because an earlier release may have written the file without one.
				f.writeCopy(name, data)
			}
			return data, nil
		}
	}
	if errors.Is(err, errNewerVersion) || isInaccessible(name, err) || dirErr != nil && !filepath.IsAbs(name) {
		f.ignored[name] = err
		f.logger.Error("state file cannot be read, so it is ignored and left unchanged", "file", path, "error", err)
		return nil, fmt.Errorf("%s: %w (%w)", path, err, fs.ErrNotExist)
	}
	return f.restore(name, check, err)
}

// isInaccessible reports whether a read failed for a reason other than corruption, such as missing permission,
// or because a user-configured path is a directory. Such a file must not be moved aside.
func isInaccessible(name string, err error) bool {
	var system syscall.Errno
	return errors.As(err, &system) && (!indicatesDamage(system) || filepath.IsAbs(name) && system == syscall.EISDIR)
}

// indicatesDamage reports whether a system error means that the file itself is corrupt or is not a regular
// file.
func indicatesDamage(err syscall.Errno) bool {
	switch err {
	case syscall.EIO, syscall.EUCLEAN, syscall.EBADMSG, syscall.EISDIR, syscall.ELOOP, syscall.ENXIO:
		return true
	}
	return false
}

// readRegular reads a regular file. It treats a device or a pipe as missing and does not block on it.
func readRegular(path string) ([]byte, error) {
	file, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if errors.Is(err, syscall.ENOTDIR) {
		err = fs.ErrNotExist
	}
	if err != nil {
		return nil, err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() && !info.IsDir() {
		return nil, &fs.PathError{Op: "read", Path: path, Err: fs.ErrNotExist}
	}
	// The size is only a hint, which may be absurd if the file is damaged.
	const maxSizeHint = 16 << 20
	data := bytes.NewBuffer(make([]byte, 0, min(info.Size(), maxSizeHint)+bytes.MinRead))
	_, err = data.ReadFrom(file)
	return data.Bytes(), err
}

// restore moves a damaged file aside, replaces it with its second copy, and returns the content of the copy.
func (f *Folder) restore(name string, check func([]byte) error, cause error) ([]byte, error) {
	path := f.Path(name)
	movedTo, err := MoveAside(path)
	damaged := &DamagedError{Path: path, MovedTo: movedTo, Err: errors.Join(cause, err)}
	data, err := readRegular(f.copyPath(name))
	if err == nil {
		err = check(data)
	}
	if err != nil {
		f.logger.Error("state file was damaged: its contents are lost", "file", path, "kept", movedTo, "error",
			damaged.Err)
		return nil, damaged
	}
	f.logger.Error("state file was damaged: its backup copy is used", "file", path, "kept", movedTo, "error", damaged.Err)
	// Restore the file from its copy. It is safe to ignore an error here: either write logs the error, or the
	// next write fails in the same way and reports it.
	f.write(name, data, false)
	return data, nil
}

func (f *Folder) write(name string, data []byte, keep bool) error {
	if err := f.replace(name, data); err != nil {
		return f.handleWriteError(name, data, keep, fmt.Errorf("save %s: %w", f.Path(name), err))
	}
	f.failed.Store(nil)
	f.markWritten(name)
	f.flushUnwritten()
	return nil
}

// handleWriteError records a failed write. It keeps the data in memory if keep is true or the daemon is still
// starting. During startup it returns nil, and otherwise it returns cause.
func (f *Folder) handleWriteError(name string, data []byte, keep bool, cause error) error {
	f.failed.Store(&cause)
	if !f.isStarting && !keep {
		return cause
	}
	if _, known := f.unwritten[name]; !known && f.loggedErr == "" {
		f.logger.Warn("state is not on disk: it is kept in memory until a write succeeds", "file", f.Path(name),
			"error", cause)
	}
	f.unwritten[name] = data
	f.recordUnsaved(name, data)
	if f.isStarting {
		return nil
	}
	return cause
}

// flushUnwritten tries to write the files whose latest content is only in memory.
func (f *Folder) flushUnwritten() {
	if len(f.unwritten) == 0 {
		return
	}
	for name, data := range f.unwritten {
		if err := f.replace(name, data); err != nil {
			f.failed.Store(&err)
			continue
		}
		f.markWritten(name)
	}
	if len(f.unwritten) == 0 {
		f.failed.Store(nil)
	}
}

// markWritten records that the latest content of a file is on disk.
func (f *Folder) markWritten(name string) {
	if _, held := f.unwritten[name]; held {
		delete(f.unwritten, name)
		f.unsaved.Delete(name)
		f.logger.Info("state is on disk again", "file", f.Path(name))
	}
}

// replace writes a file and its second copy. It skips the write if the content is unchanged, so that saving the
// same state succeeds even on a full disk.
func (f *Folder) replace(name string, data []byte) error {
	path := f.Path(name)
	dirErr := f.prepare(true)
	current, err := readRegular(path)
	same := err == nil && bytes.Equal(current, data)
	err = f.ignored[name]
	switch {
	case err != nil:
	case !filepath.IsAbs(name) && dirErr != nil:
		err = dirErr
	case same:
	case filepath.IsAbs(name):
		err = replaceOutside(path, data)
	default:
		err = ReplaceFile(path, data)
	}
	if err == nil && dirErr == nil {
		f.writeCopy(name, data)
	}
	return err
}

func (f *Folder) copyPath(name string) string {
	// For example, the copy of the outside file /etc/off.json is named "_etc_off.json".
	return filepath.Join(f.dir, copiesDir, strings.ReplaceAll(name, "/", "_"))
}

// writeCopy writes the second copy of a file. If that fails, it removes the old copy, because a stale copy is
// worse than none.
func (f *Folder) writeCopy(name string, data []byte) {
	path := f.copyPath(name)
	if current, err := readRegular(path); err == nil && bytes.Equal(current, data) {
		return
	}
	made, err := makeDir(filepath.Dir(path))
	if made {
		err = disk.SyncDir(f.dir)
	}
	if err == nil {
		err = ReplaceFile(path, data)
	}
	if err != nil {
		disk.Remove(path)
	}
}

// replaceOutside writes a user-configured file outside the state folder. It follows symbolic links and
// preserves the mode and owner. It writes in place if the file is not regular or cannot be replaced by a
// rename, as with a single file mounted into a container.
func replaceOutside(path string, data []byte) error {
	if real, err := filepath.EvalSymlinks(path); err == nil {
		path = real
	}
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return err
		}
	} else if err != nil {
		return err
	}
	if info != nil && !info.Mode().IsRegular() {
		return writeInPlace(path, data)
	}
	if info == nil {
		return disk.Replace(path, data, 0o644)
	}
	err = disk.Rewrite(path, data, info)
	for _, renameErr := range []error{syscall.EBUSY, syscall.EACCES, syscall.EPERM, syscall.EROFS} {
		if errors.Is(err, renameErr) {
			return writeInPlace(path, data)
		}
	}
	return err
}

func writeInPlace(path string, data []byte) error {
	file, err := os.OpenFile(path, os.O_WRONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return err
	}
	_, err = file.Write(data)
	if info, statErr := file.Stat(); statErr == nil && info.Mode().IsRegular() {
		err = errors.Join(err, file.Truncate(int64(len(data))), file.Sync())
	}
	return errors.Join(err, file.Close())
}

// Locations returns the paths of a file in a state folder and of its second copy, for readers without a Folder.
func Locations(dir, name string) []string {
	f := Folder{dir: dir}
	return []string{f.Path(name), f.copyPath(name)}
}
