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

	"github.com/supvisors/supvisors/internal/lib/disk"
)

// File is an append-only file of newline-terminated lines. Set the exported fields before first use. A File is
// safe for concurrent use, and readers do not wait for writers.
type File struct {
	// Path is the location of the file. If it is empty, the lines are kept in memory only.
	Path string
	// MaxBuffered is the number of newest lines that stay in memory while writes fail.
	MaxBuffered int
	Log         *slog.Logger
	// NewFilter, if not nil, enables automatic compaction whenever the file has doubled in size. It returns the
	// filter to pass to Compact.
	NewFilter func() func(line []byte) bool

	// writing serializes all changes. It is acquired before mu.
	writing sync.Mutex
	locked  bool
	// compactedSize is the size in bytes after the last compaction.
	compactedSize int64
	// appendedSize is the number of bytes appended since the last compaction.
	appendedSize int64

	// mu guards Path and the fields below. It is only held briefly.
	mu sync.Mutex
	// file is nil before the first write and after a failed write.
	file *os.File
	// size is the offset at which the last complete line of file ends.
	size int64
	// buffered holds the lines that are not written yet. They are newer than all lines in the file.
	buffered [][]byte
}

// publish atomically updates the state that readers see.
func (f *File) publish(file *os.File, size int64, buffered [][]byte) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.file = file
	f.size = size
	f.buffered = buffered
}

// minGrowth is the minimum number of bytes by which a file grows between two automatic compactions.
const minGrowth = 256 << 10

const (
	lockTimeout = time.Second
	lockRetry   = 20 * time.Millisecond
)

// Lock opens or creates the file and takes an exclusive lock on it, which is held until Close.
func (f *File) Lock() error {
	f.writing.Lock()
	defer f.writing.Unlock()
	f.locked = true
	return f.open()
}

// Append writes lines to the end of the file. If the write fails, the newest lines stay in memory, where
// readers still find them, and the next Append retries.
func (f *File) Append(lines ...[]byte) error {
	f.writing.Lock()
	defer f.writing.Unlock()
	f.publish(f.file, f.size, append(f.buffered, lines...))
	err := f.flush()
	for _, line := range lines {
		f.appendedSize += int64(len(line))
	}
	if f.NewFilter != nil && f.appendedSize > f.compactedSize+minGrowth {
		// A failed compaction is retried when the file has doubled again.
		_ = f.compact(f.NewFilter())
	}
	if more := len(f.buffered) - f.MaxBuffered; more > 0 {
		f.publish(f.file, f.size, slices.Clone(f.buffered[more:]))
	}
	return err
}

func (f *File) flush() error {
	if len(f.buffered) == 0 || f.Path == "" {
		return nil
	}
	if err := f.open(); err != nil {
		return err
	}
	data := bytes.Join(f.buffered, nil)
	if _, err := f.file.WriteAt(data, f.size); err != nil {
		// If the truncation fails, the file stays open so that the next call retries it.
		if f.file.Truncate(f.size) == nil {
			f.close()
		}
		return err
	}
	f.publish(f.file, f.size+int64(len(data)), nil)
	return nil
}

// open prepares the file for writing. It truncates any partial line that a crash or a full disk has left at the
// end.
func (f *File) open() error {
	var info fs.FileInfo
	if f.file != nil {
		var err error
		info, err = f.file.Stat()
		// Reopen the file if it was deleted, because data written to a deleted file would be lost.
		if err != nil || info.Sys().(*syscall.Stat_t).Nlink == 0 {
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
		f.publish(file, endOfLastLine(file, info.Size()), f.buffered)
	} else if end := endOfLastLine(f.file, min(f.size, info.Size())); end < f.size {
		f.Log.Error("file was damaged while it was in use: some of its lines are lost", "file", f.Path)
		f.publish(f.file, end, f.buffered)
	}
	if info.Size() == f.size {
		return nil
	}
	return f.file.Truncate(f.size)
}

// lock takes an exclusive flock on the file. It retries for up to lockTimeout, because a child that is just
// being started may briefly hold the lock of a killed daemon.
func lock(file *os.File) error {
	for deadline := time.Now().Add(lockTimeout); ; time.Sleep(lockRetry) {
		err := syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
		// Other errors are ignored, because not every file system supports locks.
		if err != syscall.EWOULDBLOCK && err != syscall.EINTR {
			return nil
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("%s is %w", file.Name(), disk.ErrInUse)
		}
	}
}

func (f *File) close() {
	if file := f.file; file != nil {
		f.publish(nil, 0, f.buffered)
		// Sync here, because a later call of File.Sync cannot reach the closed file.
		_ = file.Sync()
		file.Close()
	}
}

// SwitchTo directs later lines, and those that are still buffered, to the file at path. The caller must call
// closePrevious, which syncs and closes the previous file and may block.
func (f *File) SwitchTo(path string) (closePrevious func()) {
	f.writing.Lock()
	defer f.writing.Unlock()
	before := File{file: f.file}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.Path = path
	f.file = nil
	return before.close
}

// Sync commits the written lines to stable storage.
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

// Close tries to write the buffered lines and closes the file. The File can be used again afterwards.
func (f *File) Close() error {
	f.writing.Lock()
	defer f.writing.Unlock()
	err := f.flush()
	f.close()
	return err
}

// Compact removes the lines for which wanted returns false. It calls wanted from the newest line to the oldest.
// The file is replaced atomically, so a crash leaves either the old or the new content.
func (f *File) Compact(wanted func(line []byte) bool) error {
	f.writing.Lock()
	defer f.writing.Unlock()
	return f.compact(wanted)
}

func (f *File) compact(wanted func(line []byte) bool) error {
	s := f.selectLines(func(line []byte) (bool, bool) { return wanted(line), true })
	defer s.close()
	f.publish(f.file, f.size, s.buffered)
	f.appendedSize, f.compactedSize = 0, s.selectedSize()
	for _, line := range s.buffered {
		f.compactedSize += int64(len(line))
	}
	if s.selectedSize() == s.size {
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
	for _, p := range slices.Backward(s.spans) {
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
		// Remove the temporary file, which may occupy the last free space on the disk.
		_ = disk.Remove(temp)
		return err
	}
	old := f.file
	f.publish(to, s.selectedSize(), f.buffered)
	if old != nil {
		old.Close()
	}
	return disk.SyncDir(filepath.Dir(f.Path))
}
