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

	"github.com/supvisors/supvisors/internal/history/bolt"
	"github.com/supvisors/supvisors/internal/history/lines"
	"github.com/supvisors/supvisors/internal/state/disk"
)

// ErrInUse tells that another process works with a file or a folder.
var ErrInUse = lines.ErrInUse

// File is a file of sealed lines that one process at a time works with.
type File struct {
	lines.File
	Unkept error   // why it is in memory only; nil for one on disk
	Damage *Damage // nil if nothing was moved aside
	former *former // nil if there is none
}

// Damage is a file that was moved aside.
type Damage struct {
	Kept  string // its name now
	Cause error
}

// OpenFile opens the file, made if there is none. One without a line that can be read is moved aside, and a new one begun.
//
// If the disk or another process withholds the file, the caller can continue: up to hold new lines stay in memory. Close brings them to disk, if the disk
// takes them by then.
//
// Earlier releases had a database in the place of the file. convert makes lines of its entries, nil of those that the file has.
func OpenFile(path string, hold int, convert func(bucket string, key, value []byte) []byte, logger *slog.Logger) *File {
	f := &File{File: lines.File{Path: path, Hold: hold, Log: logger}}
	f.former = findFormer(path)
	f.Unkept = f.claim()
	if errors.Is(f.Unkept, ErrInUse) || errors.Is(f.Unkept, errOthers) {
		f.Path = ""
		f.former = nil // what others write is neither read nor written over
	}
	if f.former != nil {
		if err := f.former.takeOver(&f.File, convert); err != nil && f.Unkept == nil {
			f.Unkept = err
		}
	}
	if f.Unkept == nil {
		f.Hold = 0
	}
	return f
}

// FileExists reports whether OpenFile would find something.
func FileExists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil || findFormer(path) != nil
}

func (f *File) claim() error {
	if err := ownOnly(filepath.Dir(f.Path)); err != nil {
		return err
	}
	if f.former != nil && f.former.inUse() {
		return fmt.Errorf("%s is %w", f.former.path, ErrInUse)
	}
	info, err := os.Lstat(f.Path)
	if err == nil && !info.Mode().IsRegular() {
		err = f.moveAside(errors.New("it is no file"))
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
		if lines.Sound(line) {
			return nil
		}
	}
	f.Close()
	if err = f.moveAside(errors.New("nothing in it can be read")); err == nil {
		err = f.Lock()
	}
	return err
}

func (f *File) moveAside(why error) error {
	kept, err := moveAside(f.Path)
	if err == nil {
		f.Damage = &Damage{Kept: kept, Cause: why}
	}
	return err
}

// Write adds lines. They are on disk when it returns no error, unless the file is in memory only.
func (f *File) Write(lines ...[]byte) error {
	err := f.Append(lines...)
	if err == nil {
		err = f.Sync()
	}
	if f.Unkept != nil {
		return nil
	}
	return err
}

// Close brings to disk what is in memory, if the disk takes it by now. That it does not was told at the start.
func (f *File) Close() error {
	err := f.File.Close()
	if f.Unkept != nil {
		return nil
	}
	return err
}

// Settle tells that the daemon runs: the database of an earlier release is not needed any more.
func (f *File) Settle() {
	if f.former != nil && f.Unkept == nil {
		f.former.settle(f.Log)
		f.former = nil
	}
}

// former is the database of an earlier release. It stays until the daemon runs, as the image before may have to go on. If it does, it is taken over again.
type former struct {
	path    string
	damaged error
}

// findFormer returns the database that a file replaces, nil for none.
func findFormer(path string) *former {
	old := strings.TrimSuffix(path, filepath.Ext(path)) + ".db"
	if _, err := os.Lstat(old); err != nil {
		return nil
	}
	return &former{path: old}
}

// inUse reports whether an earlier release works with the database.
func (o *former) inUse() bool {
	file, err := os.OpenFile(o.path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return false
	}
	defer file.Close()
	return syscall.Flock(int(file.Fd()), syscall.LOCK_SH|syscall.LOCK_NB) == syscall.EWOULDBLOCK
}

// takeOver appends what is in the database, and returns why that is not on disk.
func (o *former) takeOver(to *lines.File, convert func(bucket string, key, value []byte) []byte) error {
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
		o.damaged = errors.New("it is no file")
		return nil
	}
	var batch [][]byte
	o.damaged = bolt.Read(file, info.Size(), func(bucket string, key, value []byte) {
		if line := convert(bucket, key, value); line != nil {
			batch = append(batch, line)
		}
		if len(batch) == batchSize {
			_ = to.Append(batch...) // what the disk does not take is tried again with the next ones
			batch = nil
		}
	})
	failed := to.Append(batch...)
	if failed == nil {
		failed = to.Sync()
	}
	return failed
}

// settle removes the database, or puts a damaged one aside.
func (o *former) settle(logger *slog.Logger) {
	if o.damaged != nil {
		kept, err := moveAside(o.path)
		logger.Error("file of an earlier release was damaged: what can be read of it is used", "file", o.path, "kept",
			kept, "error", errors.Join(o.damaged, err))
		return
	}
	if err := disk.Remove(o.path); err != nil {
		logger.Warn("file of an earlier release is not needed any more, but cannot be removed", "file", o.path, "error",
			err)
	}
}
