package logfile

import (
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/lib/safepath"
)

// A Compressor compresses rotated log files: path.1 becomes path.1.gz. It handles one file at a time at low CPU
// priority. It keeps its thread from the first file until Close, because the system may refuse a new one.
//
// The original is removed only after the compressed file is synced to disk, so killing the daemon loses
// nothing. Unfinished work resumes when the log is opened again.
type Compressor struct {
	log *slog.Logger
	// renames is held while rotated files are renamed.
	renames sync.Mutex
	closed  atomic.Bool
	work    sync.WaitGroup

	mu      sync.Mutex
	writers map[*Writer]bool
	// waiting holds the paths of the logs that are queued for compression.
	waiting   []string
	isRunning bool
	// rounds makes the goroutine work off the queue. It is nil until the goroutine is needed.
	rounds chan struct{}
}

// NewCompressor returns a Compressor that logs its failures to log.
func NewCompressor(log *slog.Logger) *Compressor {
	return &Compressor{log: log, writers: map[*Writer]bool{}}
}

// Close aborts the compression in progress and waits briefly for its end.
func (c *Compressor) Close() {
	c.mu.Lock()
	c.closed.Store(true)
	if c.rounds != nil {
		close(c.rounds)
		c.rounds = nil
	}
	c.mu.Unlock()
	c.work.Wait()
}

// register enables compression of the existing and future rotated files of w, until unregister is called.
func (c *Compressor) register(w *Writer) {
	c.mu.Lock()
	c.writers[w] = true
	c.mu.Unlock()
	c.enqueue(w.path)
}

func (c *Compressor) unregister(w *Writer) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.writers, w)
}

// reopenWriters switches all Writers of a path to the current file, because another process may have rotated the log.
func (c *Compressor) reopenWriters(path string) error {
	var writers []*Writer
	c.mu.Lock()
	for w := range c.writers {
		if w.path == path {
			writers = append(writers, w)
		}
	}
	c.mu.Unlock()
	for _, w := range writers {
		if err := w.reopenIfMoved(); err != nil {
			return err
		}
	}
	return nil
}

// enqueue schedules the compression of a log's rotated files. It does not block.
func (c *Compressor) enqueue(path string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed.Load() || slices.Contains(c.waiting, path) {
		return
	}
	c.waiting = append(c.waiting, path)
	if c.rounds == nil {
		c.rounds = make(chan struct{}, 1)
		go c.run(c.rounds)
	}
	if !c.isRunning {
		c.isRunning = true
		c.work.Add(1)
		c.rounds <- struct{}{}
	}
}

func (c *Compressor) run(rounds <-chan struct{}) {
	// The thread is never unlocked, so it exits with the goroutine and its low priority affects no other work.
	runtime.LockOSThread()
	_ = unix.Setpriority(unix.PRIO_PROCESS, 0, 10)
	for range rounds {
		c.compressWaiting()
		c.work.Done()
	}
}

// compressWaiting compresses the queued logs until the queue is empty.
func (c *Compressor) compressWaiting() {
	for {
		c.mu.Lock()
		if len(c.waiting) == 0 || c.closed.Load() {
			c.isRunning = false
			c.mu.Unlock()
			return
		}
		path := c.waiting[0]
		c.waiting = c.waiting[1:]
		c.mu.Unlock()
		if err := c.compressAll(path); err != nil && !errors.Is(err, errClosed) {
			c.log.Warn("cannot compress the rotated files of a log", "log", path, "error", err)
		}
	}
}

// compressAll compresses all rotated files of a log. It starts with the newest, which will be retained longest.
func (c *Compressor) compressAll(path string) error {
	for {
		f, found := c.nextUncompressed(path)
		if !found {
			return nil
		}
		err := c.reopenWriters(path)
		if err == nil {
			err = c.compress(path, f)
		}
		if err != nil {
			return err
		}
	}
}

// nextUncompressed returns the next rotated file to compress. It also removes originals that already have a
// compressed copy, which a killed daemon may leave behind.
func (c *Compressor) nextUncompressed(path string) (next File, found bool) {
	c.renames.Lock()
	defer c.renames.Unlock()
	h := &History{path: path}
	files := slices.Collect(h.scan)
	for _, f := range files {
		switch {
		case f.isCompressed || f.number == 0:
		case slices.ContainsFunc(files, func(o File) bool { return o.isCompressed && o.hasSameContent(f) }):
			// If the removal fails, History skips the duplicate.
			_ = safepath.Remove(h.name(f))
		// Skip a file if another tool has already created a .gz file with the same number.
		case !found && !slices.ContainsFunc(files, func(o File) bool { return o.isCompressed && o.number == f.number }):
			next = f
			found = true
		}
	}
	return next, found
}

// tempSuffix is appended to the log's path to name a compressed file until it is complete.
const tempSuffix = ".gz.tmp"

func (c *Compressor) compress(path string, f File) error {
	h := &History{path: path}
	// The content includes everything that has been written so far.
	from, err := h.Open(f)
	if errors.Is(err, fs.ErrNotExist) {
		// Rotation has deleted the file in the meantime.
		return nil
	}
	if err != nil {
		return err
	}
	defer from.Close()
	temporary := path + tempSuffix
	// A killed daemon may have left a temporary file. If the removal fails, OpenFile reports an error.
	_ = safepath.Remove(temporary)
	to, err := safepath.OpenFile(temporary, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	// After a successful rename, there is nothing left to remove.
	defer safepath.Remove(temporary)
	err = errors.Join(c.writeGzip(from, to, f, filepath.Base(path)), to.Close())
	if err == nil {
		err = safepath.Touch(temporary, f.Changed)
	}
	if err != nil {
		return err
	}
	c.renames.Lock()
	defer c.renames.Unlock()
	// Rotation may have renumbered the file during compression.
	for current := range h.scan {
		if !current.isCompressed && current.hasSameContent(f) {
			plain := h.name(current)
			current.isCompressed = true
			return errors.Join(safepath.Rename(temporary, h.name(current)), safepath.Remove(plain))
		}
	}
	return nil
}

// writeGzip writes the compressed content of a file and copies its owner and permissions.
func (c *Compressor) writeGzip(from *Content, to *os.File, f File, name string) error {
	z := gzip.NewWriter(to)
	z.Name, z.ModTime, z.Extra = name, f.Changed, f.encodeOrigin()
	if _, err := io.Copy(z, io.TeeReader(io.NewSectionReader(from, 0, from.Size), c)); err != nil {
		return err
	}
	if err := z.Close(); err != nil {
		return err
	}
	var s unix.Stat_t
	if err := unix.Fstat(int(from.file.Fd()), &s); err != nil {
		return err
	}
	// Changing the owner requires root, so a failure is ignored.
	_ = to.Chown(int(s.Uid), int(s.Gid))
	if err := to.Chmod(fs.FileMode(s.Mode & 0o777)); err != nil {
		return err
	}
	return to.Sync()
}

var errClosed = errors.New("the daemon is shutting down")

// Write discards data, and fails once the Compressor is closed. Input is copied through Write so that Close can
// abort a compression.
func (c *Compressor) Write(data []byte) (int, error) {
	if c.closed.Load() {
		return 0, fmt.Errorf("compress log: %w", errClosed)
	}
	return len(data), nil
}
