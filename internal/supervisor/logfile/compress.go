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

	"github.com/supvisors/supvisors/internal/safepath"
)

// Compressor compresses the old files of logs: path.1 becomes path.1.gz. It does one at a time, with a low CPU priority, and has no goroutine when there is
// nothing to do. An old file goes when its compressed form is whole and on the disk, so that a daemon that is killed loses nothing; what it has left undone
// is done when the log is opened again.
type Compressor struct {
	log     *slog.Logger
	renames sync.Mutex // held while old files get other names
	closed  atomic.Bool
	work    sync.WaitGroup

	mu      sync.Mutex
	writers map[*Writer]bool
	waiting []string // paths of logs
	working bool
}

// NewCompressor returns a Compressor that tells what goes wrong.
func NewCompressor(log *slog.Logger) *Compressor {
	return &Compressor{log: log, writers: map[*Writer]bool{}}
}

// Close ends what is being done. It waits no longer than a moment.
func (c *Compressor) Close() {
	c.mu.Lock()
	c.closed.Store(true)
	c.mu.Unlock()
	c.work.Wait()
}

// join has the old files of a log compressed, those that there are and those to come, until leave.
func (c *Compressor) join(w *Writer) {
	c.mu.Lock()
	c.writers[w] = true
	c.mu.Unlock()
	c.add(w.path)
}

func (c *Compressor) leave(w *Writer) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.writers, w)
}

// moveOn has all who write to a log write to its current file: two programs may share one, and only one of them has rotated it.
func (c *Compressor) moveOn(path string) error {
	var writers []*Writer
	c.mu.Lock()
	for w := range c.writers {
		if w.path == path {
			writers = append(writers, w)
		}
	}
	c.mu.Unlock()
	for _, w := range writers {
		if err := w.moveOn(); err != nil {
			return err
		}
	}
	return nil
}

// add has the old files of a log compressed soon. It never waits.
func (c *Compressor) add(path string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed.Load() || slices.Contains(c.waiting, path) {
		return
	}
	c.waiting = append(c.waiting, path)
	if !c.working {
		c.working = true
		c.work.Go(c.run)
	}
}

func (c *Compressor) run() {
	runtime.LockOSThread() // for good: the thread ends with the goroutine, and its priority with it
	_ = unix.Setpriority(unix.PRIO_PROCESS, 0, 10)
	for {
		c.mu.Lock()
		if len(c.waiting) == 0 || c.closed.Load() {
			c.working = false
			c.mu.Unlock()
			return
		}
		path := c.waiting[0]
		c.waiting = c.waiting[1:]
		c.mu.Unlock()
		if err := c.compressAll(path); err != nil && !errors.Is(err, errClosed) {
			c.log.Warn("old files of a log stay as they are", "log", path, "error", err)
		}
	}
}

// compressAll goes on until no old file is left to be compressed, the newest first: it will be there for the longest time.
func (c *Compressor) compressAll(path string) error {
	for {
		f, found := c.next(path)
		if !found {
			return nil
		}
		err := c.moveOn(path)
		if err == nil {
			err = c.compress(path, f)
		}
		if err != nil {
			return err
		}
	}
}

// next returns an old file that is to be compressed. Those are removed of which that was done when the daemon was killed.
func (c *Compressor) next(path string) (next File, found bool) {
	c.renames.Lock()
	defer c.renames.Unlock()
	h := &History{path: path}
	files := slices.Collect(h.look)
	for _, f := range files {
		switch {
		case f.packed || f.number == 0:
		case slices.ContainsFunc(files, func(o File) bool { return o.packed && o.same(f) }):
			_ = safepath.Remove(h.name(f)) // else History passes over it
		case !found && !slices.ContainsFunc(files, func(o File) bool { return o.packed && o.number == f.number }): // else somebody else has made that
			next = f
			found = true
		}
	}
	return next, found
}

// unfinished is what a file is called, beside the log, until it is whole.
const unfinished = ".gz.tmp"

func (c *Compressor) compress(path string, f File) error {
	h := &History{path: path}
	from, err := h.Open(f) // with what was written up to now
	if errors.Is(err, fs.ErrNotExist) {
		return nil // it was the oldest one
	}
	if err != nil {
		return err
	}
	defer from.Close()
	temporary := path + unfinished
	_ = safepath.Remove(temporary) // what a daemon that was killed has left; else the next call tells
	to, err := safepath.OpenFile(temporary, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	defer safepath.Remove(temporary) // unless it has another name by then
	err = errors.Join(c.pack(from, to, f, filepath.Base(path)), to.Close())
	if err == nil {
		err = safepath.Touch(temporary, f.Changed)
	}
	if err != nil {
		return err
	}
	c.renames.Lock()
	defer c.renames.Unlock()
	for now := range h.look { // it may have another number by now
		if !now.packed && now.same(f) {
			plain := h.name(now)
			now.packed = true
			return errors.Join(safepath.Rename(temporary, h.name(now)), safepath.Remove(plain))
		}
	}
	return nil
}

// pack writes the compressed form of a file, with its owner and permissions.
func (c *Compressor) pack(from *Content, to *os.File, f File, name string) error {
	z := gzip.NewWriter(to)
	z.Name, z.ModTime, z.Extra = name, f.Changed, f.mark()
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
	_ = to.Chown(int(s.Uid), int(s.Gid)) // only root may
	if err := to.Chmod(fs.FileMode(s.Mode & 0o777)); err != nil {
		return err
	}
	return to.Sync()
}

var errClosed = errors.New("the daemon ends")

// Write takes note of what is read of a file, and ends that when the Compressor was closed.
func (c *Compressor) Write(data []byte) (int, error) {
	if c.closed.Load() {
		return 0, fmt.Errorf("compress log: %w", errClosed)
	}
	return len(data), nil
}
