package eventlog

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/supvisors/supvisors/internal/state/disk"
)

// copies is the directory with a second copy of each file. It holds what was last written, not what was before: an earlier key must not
// open the node again.
const copies = "copies"

// Read returns the content of a file, which check has accepted. What there is not, or cannot be used, is an error that is [fs.ErrNotExist]. The
// name of a file that belongs to the user, outside of the folder, is its absolute path.
func (f *Folder) Read(name string, check func([]byte) error) ([]byte, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.read(name, check)
}

// Write makes data the content of a file, durably and as a whole. The name is as in Read. If the error tells that the disk does not take it, the folder
// keeps the data as Keep does.
func (f *Folder) Write(name string, data []byte) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.write(name, data, true)
}

func (f *Folder) read(name string, check func([]byte) error) ([]byte, error) {
	if data, ok := f.held[name]; ok {
		return data, check(data)
	}
	path, usable := f.Path(name), f.use(false)
	if f.alone[name] != nil || errors.Is(usable, errOthers) && !filepath.IsAbs(name) {
		return nil, &fs.PathError{Op: "read", Path: path, Err: fs.ErrNotExist}
	}
	data, err := readRegular(path)
	if errors.Is(err, fs.ErrNotExist) {
		if usable == nil {
			disk.Remove(f.copyOf(name)) // who removes a file means it
		}
		return nil, err
	}
	if err == nil {
		if err = check(data); err == nil {
			if usable == nil && !filepath.IsAbs(name) {
				f.copy(name, data) // it may be of an earlier release
			}
			return data, nil
		}
	}
	if errors.Is(err, errLater) || withheld(name, err) || usable != nil && !filepath.IsAbs(name) {
		f.alone[name] = err
		f.logger.Error("state file is left alone and not used", "file", path, "error", err)
		return nil, fmt.Errorf("%s: %w (%w)", path, err, fs.ErrNotExist)
	}
	return f.restore(name, check, err)
}

// withheld reports whether a file cannot be read for a reason that is not its content: it stays as it is. So does a directory of the user.
func withheld(name string, err error) bool {
	var system syscall.Errno
	return errors.As(err, &system) && (!spoilt(system) || filepath.IsAbs(name) && system == syscall.EISDIR)
}

// spoilt reports whether an error of the system is about this very file: it lies on a bad block, or is none.
func spoilt(err syscall.Errno) bool {
	switch err {
	case syscall.EIO, syscall.EUCLEAN, syscall.EBADMSG, syscall.EISDIR, syscall.ELOOP, syscall.ENXIO:
		return true
	}
	return false
}

// readRegular reads a file. A device or a pipe has no content, and is not waited for.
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
	return io.ReadAll(file)
}

// restore moves a damaged file aside and returns its copy, which takes its place.
func (f *Folder) restore(name string, check func([]byte) error, why error) ([]byte, error) {
	path := f.Path(name)
	kept, err := moveAside(path)
	damaged := &DamagedError{Path: path, Kept: kept, Err: errors.Join(why, err)}
	data, err := readRegular(f.copyOf(name))
	if err == nil {
		err = check(data)
	}
	if err != nil {
		f.logger.Error("state file was damaged: what it held is lost", "file", path, "kept", kept, "error", damaged.Err)
		return nil, damaged
	}
	f.logger.Error("state file was damaged: its copy is used", "file", path, "kept", kept, "error", damaged.Err)
	f.write(name, data, false) // an error is logged, or comes again with what is written next
	return data, nil
}

func (f *Folder) write(name string, data []byte, keep bool) error {
	if err := f.replace(name, data); err != nil {
		return f.refused(name, data, keep, fmt.Errorf("save %s: %w", f.Path(name), err))
	}
	f.failed.Store(nil)
	f.written(name)
	f.bringHeld()
	return nil
}

// refused returns why something was not written. It is held if the caller wants that, and always while the daemon starts, when it is no error.
func (f *Folder) refused(name string, data []byte, keep bool, why error) error {
	f.failed.Store(&why)
	if !f.starting && !keep {
		return why
	}
	if _, known := f.held[name]; !known && f.told == "" {
		f.logger.Warn("state is not on disk: it is kept in memory until the disk takes it", "file", f.Path(name),
			"error", why)
	}
	f.held[name] = data
	if f.starting {
		return nil
	}
	return why
}

// bringHeld writes what is held, as far as that is possible.
func (f *Folder) bringHeld() {
	if len(f.held) == 0 {
		return
	}
	for name, data := range f.held {
		if err := f.replace(name, data); err != nil {
			f.failed.Store(&err)
			continue
		}
		f.written(name)
	}
	if len(f.held) == 0 {
		f.failed.Store(nil)
	}
}

// written notes that the newest content of a file is on disk.
func (f *Folder) written(name string) {
	if _, held := f.held[name]; held {
		delete(f.held, name)
		f.logger.Info("state is on disk again", "file", f.Path(name))
	}
}

// replace writes a file and its copy. What is there already, a full disk need not take again.
func (f *Folder) replace(name string, data []byte) error {
	path, usable := f.Path(name), f.use(true)
	now, err := readRegular(path)
	same := err == nil && bytes.Equal(now, data)
	switch err = f.alone[name]; {
	case err != nil:
	case !filepath.IsAbs(name) && usable != nil:
		err = usable
	case same:
	case filepath.IsAbs(name):
		err = replaceOutside(path, data)
	default:
		err = replaceFile(path, data)
	}
	if err == nil && usable == nil {
		f.copy(name, data)
	}
	return err
}

func (f *Folder) copyOf(name string) string {
	return filepath.Join(f.dir, copies, strings.ReplaceAll(name, "/", "_")) // "_etc_off.json" for a file of the user
}

// copy writes the second copy. One that is out of date is worse than none.
func (f *Folder) copy(name string, data []byte) {
	path := f.copyOf(name)
	if now, err := readRegular(path); err == nil && bytes.Equal(now, data) {
		return
	}
	made, err := makeDir(filepath.Dir(path))
	if made {
		err = disk.SyncDir(f.dir)
	}
	if err == nil {
		err = replaceFile(path, data)
	}
	if err != nil {
		disk.Remove(path)
	}
}

// replaceOutside writes a file that belongs to the user. Its mode and owner stay, and a link is followed. Where nothing can be put beside it, as
// with a single file that is mounted into a container, and what is no file at all, is written in place.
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
	for _, beside := range []error{syscall.EBUSY, syscall.EACCES, syscall.EPERM, syscall.EROFS} {
		if errors.Is(err, beside) {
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
	return []string{f.Path(name), f.copyOf(name)}
}
