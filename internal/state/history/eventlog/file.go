package eventlog

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/supvisors/supvisors/internal/lib/disk"
	"github.com/supvisors/supvisors/internal/lib/legacy/bolt"
	"github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/internal/state/history/lines"
)

// File is a file of checksummed lines that only one process at a time may use.
type File struct {
	lines.File
	// PersistErr is the reason why the lines are kept in memory only. It is nil if they are written to disk.
	PersistErr error
	// Damage is set if OpenFile moved a damaged file aside.
	Damage *Damage
	// legacy is the bbolt database of an earlier release, or nil if there is none.
	legacy *legacyDB
}

// Damage describes a damaged file that was moved aside.
type Damage struct {
	MovedTo string // MovedTo is the new path of the file.
	Cause   error
}

// OpenFile opens or creates the file at path. A file without any readable line is moved aside and replaced with
// an empty one.
//
// If the file cannot be written or another process has locked it, the File still works and keeps up to
// maxBuffered new lines in memory. Close makes a last attempt to write them after a disk error.
//
// Earlier releases used a bbolt database instead of the file. OpenFile imports it by calling convert for each
// entry. The convert function returns the line to append, or nil to skip the entry.
func OpenFile(
	path string, maxBuffered int, convert func(bucket string, key, value []byte) []byte, logger *slog.Logger,
) *File {
	f := &File{File: lines.File{Path: path, MaxBuffered: maxBuffered, Log: logger}}
	f.legacy = findLegacyDB(path)
	f.PersistErr = f.claim()
	if errors.Is(f.PersistErr, disk.ErrInUse) || errors.Is(f.PersistErr, state.ErrUntrusted) {
		f.Path = ""
		// Data that other users or processes control is neither read nor overwritten.
		f.legacy = nil
	}
	if f.legacy != nil {
		if err := f.legacy.importInto(&f.File, convert); err != nil && f.PersistErr == nil {
			f.PersistErr = err
		}
	}
	if f.PersistErr == nil {
		f.MaxBuffered = 0
	}
	return f
}

// FileExists reports whether the file at path, or the legacy database that it replaces, exists.
func FileExists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil || findLegacyDB(path) != nil
}

func (f *File) claim() error {
	if err := state.CheckPrivate(filepath.Dir(f.Path)); err != nil {
		return err
	}
	if f.legacy != nil && f.legacy.isLocked() {
		return fmt.Errorf("%s is %w", f.legacy.path, disk.ErrInUse)
	}
	info, err := os.Lstat(f.Path)
	if err == nil && !info.Mode().IsRegular() {
		err = f.moveAside(errors.New("it is not a regular file"))
	} else if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	if err == nil {
		err = f.Lock()
	}
	if err != nil || info == nil || info.Size() == 0 {
		return err
	}
	for line := range f.Backward() {
		if lines.HasValidChecksum(line) {
			return nil
		}
	}
	f.Close()
	if err = f.moveAside(errors.New("it has no readable records")); err == nil {
		err = f.Lock()
	}
	return err
}

func (f *File) moveAside(cause error) error {
	movedTo, err := state.MoveAside(f.Path)
	if err == nil {
		f.Damage = &Damage{MovedTo: movedTo, Cause: cause}
	}
	return err
}

// Write appends lines and syncs them to disk. For a File that is in memory only, it always returns nil.
func (f *File) Write(lines ...[]byte) error {
	err := f.Append(lines...)
	if err == nil {
		err = f.Sync()
	}
	if f.PersistErr != nil {
		return nil
	}
	return err
}

// Close tries to write the buffered lines and closes the file. For a File that is in memory only, it returns
// nil, because PersistErr has already reported the problem.
func (f *File) Close() error {
	err := f.File.Close()
	if f.PersistErr != nil {
		return nil
	}
	return err
}

// RemoveLegacyDB removes the imported database of an earlier release. Call it once the daemon has started
// successfully.
func (f *File) RemoveLegacyDB() {
	if f.legacy != nil && f.PersistErr == nil {
		f.legacy.remove(f.Log)
		f.legacy = nil
	}
}

// legacyDB is the bbolt database of an earlier release. It stays on disk until the daemon has started, because
// a failed upgrade rolls back to the binary that needs it. The next upgrade then imports it again.
type legacyDB struct {
	path    string
	damaged error
}

// findLegacyDB returns the database that the file at path replaces, or nil if there is none.
func findLegacyDB(path string) *legacyDB {
	old := strings.TrimSuffix(path, filepath.Ext(path)) + ".db"
	if _, err := os.Lstat(old); err != nil {
		return nil
	}
	return &legacyDB{path: old}
}

// isLocked reports whether a daemon of an earlier release is using the database.
func (o *legacyDB) isLocked() bool {
	file, err := os.OpenFile(o.path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return false
	}
	defer file.Close()
	return syscall.Flock(int(file.Fd()), syscall.LOCK_SH|syscall.LOCK_NB) == syscall.EWOULDBLOCK
}

// importInto appends the converted entries of the database to a file. It returns an error if they are not
// safely on disk.
func (o *legacyDB) importInto(to *lines.File, convert func(bucket string, key, value []byte) []byte) error {
	file, err := os.OpenFile(o.path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return err
	}
	if !info.Mode().IsRegular() {
		o.damaged = errors.New("it is not a regular file")
		return nil
	}
	var batch [][]byte
	o.damaged = bolt.Read(file, info.Size(), func(bucket string, key, value []byte) {
		if line := convert(bucket, key, value); line != nil {
			batch = append(batch, line)
		}
		if len(batch) == batchSize {
			// Lines that fail to be written stay buffered and are retried with the next batch.
			_ = to.Append(batch...)
			batch = nil
		}
	})
	failed := to.Append(batch...)
	if failed == nil {
		failed = to.Sync()
	}
	return failed
}

// remove deletes the database, or moves it aside if it is damaged.
func (o *legacyDB) remove(logger *slog.Logger) {
	if o.damaged != nil {
		movedTo, err := state.MoveAside(o.path)
		logger.Error("the event log file of an earlier release was damaged: only its readable records are used",
			"file", o.path, "kept",
			movedTo, "error", errors.Join(o.damaged, err))
		return
	}
	if err := disk.Remove(o.path); err != nil {
		logger.Warn("the event log file of an earlier release is not needed any more, but "+
			"cannot be removed", "file", o.path, "error",
			err)
	}
}
