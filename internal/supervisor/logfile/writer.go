package logfile

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/safepath"
)

// Writer appends chunks to a log file and rotates it. It is safe for concurrent use, and Close ends a Write that waits for
// the reader of a pipe. A Writer keeps nothing that a new one of the same path would not find again.
type Writer struct {
	path     string
	maxBytes int64
	backups  int

	mu     sync.Mutex
	file   *os.File
	stream bool // not a regular file of its own name: written only, never rotated or removed
	id     uint64
	size   int64 // bytes in a regular file, as far as this Writer knows
	limit  int64 // the size that triggers the next rotation; above maxBytes after a rotation that went wrong

	looked  time.Time // when replace has looked at the file
	removed error     // why there is no new file in place of one that was removed
	held    []byte    // output that waits until a refused link at the path is gone

	disks      *Disks      // nil without a bound of the threads that wait
	disk       *disk       // of the file
	access     Access      // of new files
	rotated    func()      // told of each rotation, under the lock; may be nil
	recreated  func()      // see OnRecreate; may be nil
	compressor *Compressor // of old files; nil for none
	write      func(*os.File, []byte) (int, error)
}

// New opens path for appending and creates it if need be. After a write that brings the file to maxBytes or more it is
// renamed to path.1, path.1 to path.2 and so on, and backups old files are kept; with backups 0 it is truncated instead. With
// maxBytes 0 it is never rotated, and neither is anything but a regular file.
func New(path string, maxBytes int64, backups int) (*Writer, error) {
	return (*Disks)(nil).Open(Access{UID: -1, GID: -1}, path, maxBytes, backups)
}

// OnRotate has f called after each rotation. It must not wait, nor call the Writer. It is set before the first Write.
func (w *Writer) OnRotate(f func()) { w.rotated = f }

// OnRecreate has f called after the Writer has created a file in place of one that was removed. It must not wait, nor
// call the Writer. It is set before the first Write.
func (w *Writer) OnRecreate(f func()) { w.recreated = f }

// Through has something else write to regular files, such as a simulated disk. It is set before the first Write.
func (w *Writer) Through(write func(*os.File, []byte) (int, error)) { w.write = write }

// Compress has old files compressed. It is set before the first Write. Close ends it, except for the old files that exist by then.
func (w *Writer) Compress(c *Compressor) {
	if !w.stream {
		w.compressor = c
		c.join(w)
	}
}

// Path returns the path given to New.
func (w *Writer) Path() string { return w.path }

// MayWait reports whether Write may have to wait for a reader: it writes to something else than a regular file of its own name.
func (w *Writer) MayWait() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.stream
}

// Write appends one chunk, then rotates the file when it has grown to its limit. If the file was removed, it begins a new one. The error of a rotation is returned with
// n == len(p): the chunk is safe in the old file, which stays in use until as much again has been written. Writing to a pipe
// waits for its reader.
func (w *Writer) Write(p []byte) (n int, err error) {
	w.mu.Lock()
	if w.stream {
		f := w.file
		w.mu.Unlock() // a full pipe must not keep others from Reopen and Close
		return f.Write(p)
	}
	defer w.mu.Unlock()
	defer w.disk.enter().leave()
	if err := w.replace(); err != nil {
		return w.hold(p, err)
	}
	n, err = w.write(w.file, p)
	w.size += int64(n)
	if err == nil && w.maxBytes > 0 && w.size >= w.limit {
		err = w.rotate()
	}
	return n, err
}

// Replace begins a new file if the current one was removed, as the next Write would. One that was moved stays in use until Reopen.
func (w *Writer) Replace() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	defer w.disk.enter().leave()
	if w.stream {
		return nil
	}
	w.looked = time.Time{}
	return w.replace()
}

// lookPeriod is how often a log that is written looks whether its file was removed. To ask before each write would take a third of the time of a short one.
const lookPeriod = 100 * time.Millisecond

// replace is Replace, unless it has just looked; mu is held.
func (w *Writer) replace() error {
	if time.Since(w.looked) < lookPeriod {
		return w.removed
	}
	var s unix.Stat_t
	w.removed = nil
	if unix.Fstat(int(w.file.Fd()), &s) == nil && s.Nlink == 0 {
		_, missing := os.Lstat(w.path) // logrotate and other Writers of the path leave a new file
		w.removed = w.open()
		if missing != nil && w.removed == nil && w.recreated != nil {
			w.recreated()
		}
	}
	w.looked = time.Now()
	return w.removed
}

// Mark tells where the next piece of output will be, which a process has just written.
func (w *Writer) Mark(l *MarkedLog, pid int) {
	w.mu.Lock()
	id := w.id
	size := w.size
	stream := w.stream
	w.mu.Unlock()
	if !stream {
		l.Add(id, size, time.Now(), pid)
	}
}

// Reopen closes the file and opens its path again, so that a file moved away by others is let go (Supervisor's SIGUSR2).
// When the path cannot be opened the old file stays in use.
func (w *Writer) Reopen() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	defer w.disk.enter().leave()
	return w.open()
}

// Clear removes the file at the path and starts an empty one, as Supervisor's clearProcessLogs does; old files stay. For
// anything but a regular file it does nothing.
func (w *Writer) Clear() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	defer w.disk.enter().leave()
	if w.stream {
		return nil
	}
	if err := safepath.Remove(w.path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("clear log: %w", err)
	}
	return w.open()
}

// Close closes the file. Writing afterwards is an error, Reopen opens it again.
func (w *Writer) Close() error {
	if w.compressor != nil {
		w.compressor.leave(w)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	defer w.disk.enter().leave()
	var err error
	if len(w.held) > 0 {
		err = w.open()
	}
	return errors.Join(err, w.file.Close())
}

// open makes the file at the path the current one, or changes nothing.
func (w *Writer) open() error {
	// Without O_NONBLOCK the daemon would wait in open(2) for somebody to read a FIFO; regular files do not know it.
	const flags = os.O_WRONLY | os.O_APPEND | unix.O_NONBLOCK
	f, err := safepath.OpenFile(w.path, flags, 0)
	fd, inherited := descriptor(w.path)
	switch {
	case err != nil && inherited:
		// A socket (journald) cannot be opened by name, nor can a pipe of another user: share the descriptor. A container may have no /dev/stdout, and must
		// not get a file of that name.
		f, err = duplicate(fd, w.path)
	case errors.Is(err, fs.ErrNotExist):
		f, err = w.access.after(w.file).create(w.path, flags)
	}
	if err != nil {
		return fmt.Errorf("open log: %w", err)
	}
	info, err := f.Stat()
	if err != nil {
		f.Close()
		return fmt.Errorf("open log: %w", err)
	}
	if w.file != nil {
		w.file.Close()
	}
	w.file, w.stream = f, inherited || !info.Mode().IsRegular()
	w.id, w.size, w.limit, w.disk = ID(f), info.Size(), w.maxBytes, w.disks.of(w.path, info)
	w.removed = nil
	return w.writeHeld()
}

// Kept reports whether a log keeps what is written to it: a pipe and a device do not, and what goes to /dev/stdout is among the output of others.
func Kept(path string) bool {
	_, inherited := descriptor(path)
	info, err := os.Stat(path)
	return !inherited && (err != nil || info.Mode().IsRegular())
}

// descriptor returns the descriptor that a path like /dev/stdout stands for.
func descriptor(path string) (fd int, ok bool) {
	switch path {
	case "/dev/stdout":
		return 1, true
	case "/dev/stderr":
		return 2, true
	}
	for _, dir := range []string{"/dev/fd/", "/proc/self/fd/"} {
		if number, found := strings.CutPrefix(path, dir); found {
			fd, err := strconv.Atoi(number)
			return fd, err == nil
		}
	}
	return 0, false
}

func duplicate(fd int, name string) (*os.File, error) {
	n, err := unix.FcntlInt(uintptr(fd), unix.F_DUPFD_CLOEXEC, 3)
	if err != nil {
		return nil, err
	}
	return os.NewFile(uintptr(n), name), nil
}
