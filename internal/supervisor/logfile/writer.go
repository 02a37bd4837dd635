package logfile

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/lib/safepath"
)

// A Writer appends chunks to a log file and rotates it. It is safe for concurrent use, and Close interrupts a
// Write that is blocked on a pipe. A new Writer for the same path can continue where an earlier Writer stopped.
// Several Writers may have the same file open; see sharedLog.
type Writer struct {
	path     string
	maxBytes int64
	backups  int

	mu   sync.Mutex
	file *os.File
	// stream is set for pipes, devices and inherited descriptors, which are never rotated or removed.
	stream *stream
	// key identifies file. It is zero for a stream, and after Close.
	key fileKey
	// log is never nil. Lock mu before log.mu. The unexported methods expect the caller to hold both locks.
	log *sharedLog
	// limit is the size that triggers the next rotation. It exceeds maxBytes after a failed rotation.
	limit int64

	// lastCheck is when checkFile last checked the file.
	lastCheck time.Time
	// recreateErr is the error from the last attempt to recreate a removed file, or nil.
	recreateErr error
	// held buffers output while safepath refuses to follow a link at the path.
	held []byte

	// disks limits the number of blocked threads. It is nil if there is no limit.
	disks *Disks
	// disk is the device that holds the current file.
	disk *disk
	// access gives the owner and permissions of new files.
	access Access
	// onRotate, if not nil, is called with mu held after each rotation.
	onRotate func()
	// onRotationError is the callback set by OnRotationError, or nil.
	onRotationError func(error)
	// isUnrotated is true if a rotation of the current file has failed.
	isUnrotated bool
	// onRecreate is the callback set by OnRecreate, or nil.
	onRecreate func()
	// compressor compresses rotated files. It is nil if compression is off.
	compressor *Compressor
	write      func(*os.File, []byte) (int, error)
}

// New opens path for appending and creates the file if necessary. When a write brings the file to maxBytes or
// more, the file is renamed to path.1, path.1 to path.2 and so on, keeping at most backups old files. If
// backups is 0, the file is truncated instead. If maxBytes is 0 or the file is not regular, it is never
// rotated.
func New(path string, maxBytes int64, backups int) (*Writer, error) {
	return (*Disks)(nil).Open(Access{UID: -1, GID: -1}, path, maxBytes, backups)
}

// OnRotate sets a callback that runs after each rotation. The callback must not block or call the Writer. Call
// OnRotate before the first Write.
func (w *Writer) OnRotate(f func()) { w.onRotate = f }

// OnRecreate sets a callback that runs after the Writer has recreated a removed file. The callback must not
// block or call the Writer. Call OnRecreate before the first Write.
func (w *Writer) OnRecreate(f func()) { w.onRecreate = f }

// SetWriteFunc replaces the function that writes to regular files, for example to simulate a disk. Call it
// before the first Write.
func (w *Writer) SetWriteFunc(write func(*os.File, []byte) (int, error)) { w.write = write }

// Compress enables compression of rotated files. Call it before the first Write. Files that were rotated before
// Close are still compressed afterwards.
func (w *Writer) Compress(c *Compressor) {
	if w.stream == nil {
		w.log.mu.Lock()
		w.compressor = c
		w.log.mu.Unlock()
		c.register(w)
	}
}

// Path returns the path given to New.
func (w *Writer) Path() string { return w.path }

// MayWait reports whether Write may block on a reader, because the log is a pipe, device or inherited
// descriptor.
func (w *Writer) MayWait() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.stream != nil
}

// Write appends one chunk and then rotates the file if it has reached its size limit. A removed file is
// recreated first. Writing to a full pipe blocks.
//
// If the rotation fails, Write returns a *RotationError with n == len(p). The chunk is safe in the old file, which
// stays in use for another maxBytes.
func (w *Writer) Write(p []byte) (n int, err error) { return w.WriteFrom(Origin{}, p) }

// WriteFrom is like Write, and records that the chunk was read from the given origin just now.
func (w *Writer) WriteFrom(from Origin, p []byte) (n int, err error) {
	w.mu.Lock()
	if s := w.stream; s != nil {
		// Unlock first, so that a full pipe does not block Reopen and Close.
		w.mu.Unlock()
		return w.writeStream(s, p)
	}
	defer w.mu.Unlock()
	defer w.unlock(w.lock())
	now := time.Now()
	if err := w.checkFile(now); err != nil {
		return w.hold(p, err)
	}
	w.log.mark(from, len(p), now)
	n, err = w.append(p)
	if err == nil && w.maxBytes > 0 && w.log.size >= w.limit {
		err = w.rotate()
	}
	return n, err
}

// append writes to the current file, and counts the bytes.
func (w *Writer) append(p []byte) (int, error) {
	n, err := w.write(w.file, p)
	w.log.size += int64(n)
	w.log.end += int64(n)
	w.log.changed = time.Time{}
	return n, err
}

// writeStream writes a chunk to s. If Reopen interrupts the write, the rest goes to the new file.
func (w *Writer) writeStream(s *stream, chunk []byte) (int, error) {
	n, err := s.write(chunk)
	if !errors.Is(err, os.ErrClosed) {
		return n, err
	}
	w.mu.Lock()
	wasReopened := w.stream != s
	w.mu.Unlock()
	if !wasReopened {
		return n, err
	}
	rest, err := w.Write(chunk[n:])
	return n + rest, err
}

// Recreate creates a new file if the current file was removed. A file that was only moved stays in use until
// Reopen.
func (w *Writer) Recreate() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	defer w.unlock(w.lock())
	if w.stream != nil {
		return nil
	}
	w.lastCheck = time.Time{}
	return w.checkFile(time.Now())
}

// checkInterval is how often Write checks whether its file was removed or truncated. Checking every time would take a
// third of the time of a short write.
const checkInterval = 100 * time.Millisecond

// checkFile switches to the new file if another Writer has rotated the log. At most once per checkInterval, it also
// measures the file, and recreates it if it was removed.
func (w *Writer) checkFile(now time.Time) error {
	w.follow()
	if now.Sub(w.lastCheck) < checkInterval {
		return w.recreateErr
	}
	w.lastCheck, w.recreateErr = now, nil
	var s unix.Stat_t
	if unix.Fstat(int(w.file.Fd()), &s) != nil {
		return nil // The write reports what is wrong.
	}
	w.log.measure(s.Size, time.Unix(s.Mtim.Unix()), now)
	if s.Nlink == 0 {
		// If logrotate or another Writer has already created a new file, the callback is not called.
		_, missing := os.Lstat(w.path)
		w.recreateErr = w.open()
		if missing != nil && w.recreateErr == nil && w.onRecreate != nil {
			w.onRecreate()
		}
	}
	return w.recreateErr
}

// Reopen opens the path again and releases the old file, which may have been moved away. Supervisor does this
// on SIGUSR2. If the path cannot be opened, the old file stays in use.
func (w *Writer) Reopen() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	defer w.unlock(w.lock())
	return w.open()
}

// Clear replaces the current file with an empty file, like Supervisor's clearProcessLogs. Rotated files remain.
// Clear does nothing unless the log is a regular file.
func (w *Writer) Clear() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	defer w.unlock(w.lock())
	if w.stream != nil {
		return nil
	}
	if err := safepath.Remove(w.ownName()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("clear log: %w", err)
	}
	return w.open()
}

// Close closes the file. Later writes fail until Reopen is called.
func (w *Writer) Close() error {
	if w.compressor != nil {
		w.compressor.unregister(w)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	defer w.unlock(w.lock())
	var err error
	if len(w.held) > 0 {
		err = w.open()
	}
	w.leave()
	return errors.Join(err, w.closeFile())
}

// closeFile closes the current file, which interrupts a blocked Write.
func (w *Writer) closeFile() error {
	if w.stream != nil {
		w.stream.abandon()
	}
	return w.file.Close()
}

// open opens the path and makes it the current file. If opening fails, the Writer is unchanged.
func (w *Writer) open() error {
	// Another Writer may rotate the file before w has their common lock, so open tries again until the path leads to
	// the open file. The limit ends the loop on file systems on which os.SameFile never matches the two.
	const maxMismatches = 10
	for mismatches := 0; ; {
		if err := w.openOnce(); err != nil {
			return err
		}
		if w.isBehind() {
			continue
		}
		info, err := w.file.Stat()
		if err != nil || w.stream != nil {
			return w.writeHeld()
		}
		if w.isNamed(info) || mismatches == maxMismatches {
			w.log.measure(info.Size(), info.ModTime(), time.Now())
			w.log.size = info.Size()
			return w.writeHeld()
		}
		mismatches++
	}
}

// openOnce is one attempt of open.
func (w *Writer) openOnce() error {
	// O_NONBLOCK keeps open(2) from blocking on a FIFO without a reader. It has no effect on regular files.
	const flags = os.O_WRONLY | os.O_APPEND | unix.O_NONBLOCK
	f, err := safepath.OpenFile(w.path, flags, 0)
	fd, inherited := descriptor(w.path)
	switch {
	case err != nil && inherited:
		// Duplicate the descriptor, because a socket (journald) or another user's pipe cannot be opened by
		// name. A container may also lack /dev/stdout, and no regular file must be created under that name.
		f, err = duplicate(fd, w.path)
	case errors.Is(err, fs.ErrNotExist):
		f, err = w.access.inheritFrom(w.file).create(w.path, flags)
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
		w.closeFile()
	}
	w.file, w.stream = f, nil
	if inherited || !info.Mode().IsRegular() {
		w.stream = newStream(f, info)
	}
	if inherited && info.Mode().IsRegular() {
		enableAppend(fd)
	}
	key := fileKey{}
	if w.stream == nil {
		key = fileKey{device: info.Sys().(*syscall.Stat_t).Dev, id: ID(f)}
	}
	if key != w.key {
		w.setRotationError(nil)
	}
	w.share(key)
	w.limit, w.disk, w.recreateErr = w.maxBytes, w.disks.diskForFile(w.path, info), nil
	return nil
}

// IsPersistent reports whether output written to path can be read back. It cannot from a pipe or device, nor
// from /dev/stdout, where it is mixed with other output.
func IsPersistent(path string) bool {
	_, inherited := descriptor(path)
	info, err := os.Stat(path)
	return !inherited && (err != nil || info.Mode().IsRegular())
}

// descriptor returns the file descriptor that a path such as /dev/stdout refers to.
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

// enableAppend makes writes to an inherited descriptor go to the end of its file. After a redirection with ">", the
// daemon's own messages would otherwise overwrite the output that a Writer has appended.
func enableAppend(fd int) {
	if flags, err := unix.FcntlInt(uintptr(fd), unix.F_GETFL, 0); err == nil {
		_, _ = unix.FcntlInt(uintptr(fd), unix.F_SETFL, flags|unix.O_APPEND) // The log is usable even if this fails.
	}
}

func duplicate(fd int, name string) (*os.File, error) {
	n, err := unix.FcntlInt(uintptr(fd), unix.F_DUPFD_CLOEXEC, 3)
	if err != nil {
		return nil, err
	}
	return os.NewFile(uintptr(n), name), nil
}
