package snapshot

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/apps/appdata/snapshot/datafile"
)

// ErrOutsideWriter means that pausing or stopping the app does not keep its data still.
var ErrOutsideWriter = errors.New("a process outside the app writes to its data")

// If a file changed shortly before a scan, it can change again without getting a new ctime. These margins say how
// recent such a change must be.
const (
	// tickMargin covers the tick of the kernel's clock for files.
	tickMargin = 50 * time.Millisecond
	// coarseMargin applies to file systems that store whole seconds.
	coarseMargin = 2 * time.Second
	// mappingMargin applies if the app's mappings are hidden. A write to a mapped page sets the ctime only if the page
	// is clean, and the kernel cleans pages after about 30 s.
	mappingMargin = time.Minute
)

// A scan is one pass over the live data. It gives a stamp to each file whose next change is sure to alter its ctime.
// A later scan reads only the files that lack a stamp, or whose stamps differ.
type scan struct {
	source  Source
	start   time.Time
	margin  time.Duration
	writers writers
	// isFinal means that the app is paused or stopped, so any other writer is an error.
	isFinal bool
	paused  []int
}

func newScan(source Source) (*scan, error) {
	start := time.Now()
	found, err := findWriters()
	s := &scan{source: source, start: start, margin: tickMargin, writers: found}
	// In a container, root usually may not inspect the processes of other users.
	if os.Geteuid() == 0 && slices.ContainsFunc(found.hidden, source.ownsProcess) {
		s.margin = mappingMargin
	}
	return s, err
}

// ownsProcess reports whether a process runs as one of the app's accounts, other than root.
func (s Source) ownsProcess(pid int) bool {
	var stat unix.Stat_t
	err := unix.Stat(fmt.Sprintf("/proc/%d", pid), &stat)
	owner, _ := nameOwners(s.Accounts, &stat)
	return err == nil && stat.Uid != 0 && owner != ""
}

func newFinalScan(source Source, paused []int) (*scan, error) {
	s, err := newScan(source)
	s.isFinal, s.paused = true, paused
	if slices.ContainsFunc(paused, func(pid int) bool { return slices.Contains(s.writers.hidden, pid) }) {
		s.margin = mappingMargin
	}
	return s, err
}

func (s *scan) walk(ctx context.Context, visit func(*liveFile) error) error {
	return s.source.walk(ctx, func(f *liveFile) error {
		if f.Kind != datafile.File {
			return visit(f)
		}
		f.writers = s.writers.lookUp(f.name, &f.stat)
		for _, w := range f.writers {
			if s.isFinal && !w.isDaemon() && !slices.Contains(s.paused, w.pid) {
				return fmt.Errorf("%w: %v has %s open for writing", ErrOutsideWriter, w, f.location())
			}
		}
		margin := s.margin
		if f.stat.Ctim.Nsec == 0 {
			margin = max(margin, coarseMargin)
		}
		ctime := f.stat.Ctim.Nano()
		if ctime < s.start.Add(-margin).UnixNano() && (len(f.writers) == 0 || f.isSharedMemory()) {
			f.stamp = stamp{inode: int64(f.stat.Ino), ctime: ctime}
		}
		return visit(f)
	})
}

// isDaemon reports whether the writer is this process, which may append the app's output to a log in the data.
func (w writer) isDaemon() bool { return w.pid == os.Getpid() }

// isSharedMemory reports whether the file is the WAL index of an open SQLite database. Even readers change that file,
// and SQLite rebuilds it.
func (f *liveFile) isSharedMemory() bool {
	return len(f.writers) > 0 && strings.HasSuffix(f.name, "-shm")
}

// read passes the content of a file to visit. It returns errVanished only before the first part.
func (s *scan) read(ctx context.Context, f *liveFile, visit visitor) error {
	file, err := f.open(s.source.Accounts)
	if err != nil {
		return err
	}
	defer file.Close()
	err = readParts(ctx, file, f.Size, visit)
	if err != nil || !s.isFinal || slices.ContainsFunc(f.writers, writer.isDaemon) {
		return err
	}
	var after unix.Stat_t
	if err := unix.Fstat(int(file.Fd()), &after); err != nil {
		return &fs.PathError{Op: "stat", Path: f.location(), Err: err}
	}
	if after.Ino != f.stat.Ino || after.Mtim != f.stat.Mtim || after.Size != f.stat.Size {
		return fmt.Errorf("%w: %s has changed while the app was halted", ErrOutsideWriter, f.location())
	}
	return nil
}

// matchesIndex reports whether the live data equals an index with hashes. It does not pause the app.
func (s Source) matchesIndex(ctx context.Context, x *index) (bool, error) {
	pass, err := newScan(s)
	if err != nil {
		return false, err
	}
	known := x.newCursor()
	removed := func(entry) error { return errDiffers }
	err = pass.walk(ctx, func(f *liveFile) error {
		old, err := known.seek(f.Path, removed)
		if f.Kind == datafile.Dir {
			// A temporary file that has come and gone is not worth a pause.
			old.ModTime = f.ModTime
		}
		if s.ignoresAccess {
			old.Mode, old.Owner, old.Group = f.Mode, f.Owner, f.Group
		}
		switch {
		case err != nil, f.isSharedMemory(), f.isUnchangedSince(old):
			return err
		case f.Entry != old.Entry:
			return errDiffers
		case f.Kind == datafile.File:
			return pass.read(ctx, f, old.verifyPart)
		}
		return nil
	})
	if err == nil {
		err = known.drain(removed)
	}
	if err == errDiffers {
		return false, nil
	}
	return err == nil, err
}
