package lines

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/state/disk"
)

// File is a file that grows by lines, each with its end. The exported fields are set before its first use. All methods may be called from any goroutine.
// Readers do not wait for writers.
type File struct {
	Path string // "" keeps the lines in memory alone
	Hold int    // how many lines wait in memory while the disk takes none: the newest
	Log  *slog.Logger
	// Wanted has lines removed whenever the file has doubled: it returns what Keep asks. nil keeps all.
	Wanted func() func(line []byte) bool

	writing sync.Mutex // held while something changes, and before mu
	locked  bool
	kept    int64 // bytes that were left when lines were removed last
	grown   int64 // bytes that have come since

	mu   sync.Mutex // held for a moment, to read or to change what follows and Path
	file *os.File   // nil before the first line is written, and after an error
	size int64      // of file, up to the end of its last whole line
	held [][]byte   // newer than those in the file
}

// become changes what readers see.
func (f *File) become(file *os.File, size int64, held [][]byte) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.file = file
	f.size = size
	f.held = held
}

// leastGrowth is by how much a file grows at least until lines are removed.
const leastGrowth = 256 << 10

const (
	lockTimeout = time.Second
	lockRetry   = 20 * time.Millisecond
)

// ErrInUse tells that another process works with a file or a folder.
var ErrInUse = errors.New("in use by another process")

// Lock opens the file, made if there is none, and keeps other processes from locking it until Close.
func (f *File) Lock() error {
	f.writing.Lock()
	defer f.writing.Unlock()
	f.locked = true
	return f.open()
}

// Append writes lines behind those that there are. After an error, the newest of them are in memory: readers find them, and the next Append tries again.
func (f *File) Append(lines ...[]byte) error {
	f.writing.Lock()
	defer f.writing.Unlock()
	f.become(f.file, f.size, append(f.held, lines...))
	err := f.flush()
	for _, line := range lines {
		f.grown += int64(len(line))
	}
	if f.Wanted != nil && f.grown > f.kept+leastGrowth {
		_ = f.keep(f.Wanted()) // it is tried again when the file has doubled again
	}
	if more := len(f.held) - f.Hold; more > 0 {
		f.become(f.file, f.size, slices.Clone(f.held[more:]))
	}
	return err
}

func (f *File) flush() error {
	if len(f.held) == 0 || f.Path == "" {
		return nil
	}
	if err := f.open(); err != nil {
		return err
	}
	data := bytes.Join(f.held, nil)
	if _, err := f.file.WriteAt(data, f.size); err != nil {
		if f.file.Truncate(f.size) == nil { // else the next call has to do it
			f.close()
		}
		return err
	}
	f.become(f.file, f.size+int64(len(data)), nil)
	return nil
}

// open makes the file ready to be written. What a crash or a full disk has left behind its last whole line goes.
func (f *File) open() error {
	var info fs.FileInfo
	if f.file != nil {
		var err error
		info, err = f.file.Stat()
		if err != nil || info.Sys().(*syscall.Stat_t).Nlink == 0 { // what is written to a removed file is lost
			f.close()
		}
	}
	if f.file == nil {
		file, err := os.OpenFile(f.Path, os.O_RDWR|os.O_CREATE|syscall.O_NONBLOCK, 0o600)
		if err != nil {
			return err
		}
		if f.locked {
			err = lock(file)
		}
		if err == nil {
			info, err = file.Stat()
		}
		if err != nil {
			file.Close()
			return err
		}
		f.become(file, wholeLines(file, info.Size()), f.held)
	} else if end := wholeLines(f.file, min(f.size, info.Size())); end < f.size {
		f.Log.Error("file was damaged while it was in use: some of its lines are lost", "file", f.Path)
		f.become(f.file, end, f.held)
	}
	if info.Size() == f.size {
		return nil
	}
	return f.file.Truncate(f.size)
}

// lock keeps other processes from the file. A child that is being started may have the lock of a daemon that was killed for a moment.
func lock(file *os.File) error {
	for deadline := time.Now().Add(lockTimeout); ; time.Sleep(lockRetry) {
		err := syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
		if err != syscall.EWOULDBLOCK && err != syscall.EINTR { // not every file system has locks
			return nil
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("%s is %w", file.Name(), ErrInUse)
		}
	}
}

func (f *File) close() {
	if file := f.file; file != nil {
		f.become(nil, 0, f.held)
		_ = file.Sync() // for a Sync that comes too late
		file.Close()
	}
}

// Continue has later lines written to another file, also those that the disk has not taken yet. leave gives up the file before, which may take its time.
func (f *File) Continue(path string) (leave func()) {
	f.writing.Lock()
	defer f.writing.Unlock()
	before := File{file: f.file}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.Path = path
	f.file = nil
	return before.close
}

// Sync returns when the disk keeps what was written.
func (f *File) Sync() error {
	f.mu.Lock()
	file := f.file
	f.mu.Unlock()
	if file == nil {
		return nil
	}
	if err := file.Sync(); !errors.Is(err, os.ErrClosed) {
		return err
	}
	return nil
}

// Close writes what is in memory, if the disk takes it by now. The File can be used again.
func (f *File) Close() error {
	f.writing.Lock()
	defer f.writing.Unlock()
	err := f.flush()
	f.close()
	return err
}

// Keep removes the lines that are not wanted. It asks from the newest to the oldest. A crash leaves the file as it was or as it is to be.
func (f *File) Keep(wanted func(line []byte) bool) error {
	f.writing.Lock()
	defer f.writing.Unlock()
	return f.keep(wanted)
}

func (f *File) keep(wanted func(line []byte) bool) error {
	s := f.selected(func(line []byte) (bool, bool) { return wanted(line), true })
	defer s.close()
	f.become(f.file, f.size, s.held)
	f.grown, f.kept = 0, s.kept()
	for _, line := range s.held {
		f.kept += int64(len(line))
	}
	if s.kept() == s.size {
		return nil
	}
	temp := f.Path + ".tmp"
	err := disk.Remove(temp)
	if err != nil {
		return err
	}
	to, err := os.OpenFile(temp, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	for _, p := range slices.Backward(s.parts) {
		if err == nil {
			_, err = io.Copy(to, io.NewSectionReader(s.file, p.at, p.size))
		}
	}
	if err == nil {
		err = to.Sync()
	}
	if err == nil && f.locked {
		err = lock(to)
	}
	if err == nil {
		err = os.Rename(temp, f.Path)
	}
	if err != nil {
		to.Close()
		_ = disk.Remove(temp) // it may hold the last room of a full disk
		return err
	}
	old := f.file
	f.become(to, s.kept(), f.held)
	if old != nil {
		old.Close()
	}
	return disk.SyncDir(filepath.Dir(f.Path))
}
