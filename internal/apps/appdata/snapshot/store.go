package snapshot

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/apps/appdata/snapshot/datafile"
)

const (
	indexName = "index"
	dataName  = "data"
	// maxSingleSyncs is the number of changed paths from which a store syncs the whole file system. That is faster for
	// many files, but also waits for the writes of other programs.
	maxSingleSyncs = 200
	// scrubInterval is the average number of copies after which an unchanged file is verified again.
	scrubInterval = 64
)

// ErrDamagedCopy means that a stored copy no longer has the content that was received.
var ErrDamagedCopy = errors.New("the copy is damaged")

// A store is a private folder with an index, and with the files and folders that the index lists.
type store struct {
	dir      string
	data     *os.Root
	reserve  Reserve
	unsynced map[string]bool
}

// FolderPath returns where a top folder is in dir, after Finish.
func FolderPath(dir, name string) string { return filepath.Join(dir, dataName, name) }

// createStore replaces dir with an empty store.
func createStore(dir string, reserve Reserve) (*store, error) {
	if err := Remove(dir); err != nil {
		return nil, err
	}
	if err := os.MkdirAll(FolderPath(dir, ""), 0o700); err != nil {
		return nil, err
	}
	data, err := os.OpenRoot(FolderPath(dir, ""))
	if err != nil {
		return nil, err
	}
	return &store{dir: dir, data: data, reserve: reserve, unsynced: map[string]bool{".": true}}, nil
}

// openStore opens a store and its index. The caller must close both.
func openStore(dir string) (*store, index, error) {
	data, err := os.OpenRoot(FolderPath(dir, ""))
	if err != nil {
		return nil, index{}, err
	}
	x, err := openIndex(filepath.Join(dir, indexName))
	if err != nil {
		data.Close()
		return nil, index{}, fmt.Errorf("%w: %s: %w", ErrDamagedCopy, dir, err)
	}
	return &store{dir: dir, data: data, unsynced: map[string]bool{}}, x, nil
}

func (s *store) close() {
	if s != nil {
		s.data.Close()
	}
}

// read passes the verified content of a file to visit.
func (s *store) read(ctx context.Context, e entry, visit visitor) error {
	file, err := s.data.Open(e.Path)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrDamagedCopy, err)
	}
	defer file.Close()
	return readParts(ctx, file, e.Size, func(offset int64, data []byte) error {
		if err := e.verifyPart(offset, data); err != nil {
			// The new time makes listSound check this file, so that the next copy replaces it.
			s.data.Chtimes(e.Path, time.Time{}, time.Now())
			return fmt.Errorf("%w: %s: %w", ErrDamagedCopy, file.Name(), err)
		}
		return visit(offset, data)
	})
}

// listSound returns the store's index x without the files that are missing or damaged. It reads each file that is not
// older than the index, and a random sample of the others.
func (s *store) listSound(ctx context.Context, x *index, work string) (index, error) {
	written, err := x.file.Stat()
	if err != nil {
		return index{}, err
	}
	isSound := func(e entry) bool {
		info, err := s.data.Lstat(e.Path)
		if err != nil || !info.Mode().IsRegular() || info.Size() != e.Size {
			return false
		}
		isTrusted := info.ModTime().Before(written.ModTime()) && rand.N(scrubInterval) != 0
		return isTrusted || s.read(ctx, e, func(int64, []byte) error { return nil }) == nil
	}
	return buildIndex(work, func(write func(entry) error) error {
		return x.forEach(func(e entry) error {
			if e.Kind == datafile.File && !isSound(e) {
				return context.Cause(ctx)
			}
			return write(e)
		})
	})
}

func (s *store) makeDir(name string) error {
	if err := s.reserve.check(s.dir, 0); err != nil {
		return err
	}
	s.noteChange(name)
	return s.data.MkdirAll(name, 0o700)
}

// openForWriting opens or creates a file that will grow by the given number of bytes.
func (s *store) openForWriting(name string, growth int64) (*os.File, error) {
	if err := s.reserve.check(s.dir, growth); err != nil {
		return nil, err
	}
	s.noteChange(name)
	return s.data.OpenFile(name, os.O_WRONLY|os.O_CREATE, 0o600)
}

// copyFrom adds a file of another store, and verifies it.
func (s *store) copyFrom(ctx context.Context, base *store, e entry) error {
	file, err := s.openForWriting(e.Path, e.Size)
	if err != nil {
		return err
	}
	err = base.read(ctx, e, writeSparsely(file))
	return cmp.Or(err, file.Close())
}

// linkFrom shares a file with another store. It copies the file if the file system refuses a hard link.
func (s *store) linkFrom(ctx context.Context, base *store, e entry) error {
	if err := os.Link(FolderPath(base.dir, e.Path), FolderPath(s.dir, e.Path)); err != nil {
		return s.copyFrom(ctx, base, e)
	}
	s.noteChange(e.Path)
	return nil
}

// remove removes a file or a folder. Its parent may already have been removed, or replaced with a file.
func (s *store) remove(name string) error {
	if _, err := s.data.Lstat(name); errors.Is(err, unix.ENOENT) || errors.Is(err, unix.ENOTDIR) {
		return nil
	}
	s.noteChange(path.Dir(name))
	return s.data.RemoveAll(name)
}

// noteChange makes the next sync include a file or folder, and the folders above it.
func (s *store) noteChange(name string) {
	for ; !s.unsynced[name] && len(s.unsynced) < maxSingleSyncs; name = path.Dir(name) {
		s.unsynced[name] = true
	}
}

// sync makes the changes of the files and folders durable.
func (s *store) sync() error {
	defer clear(s.unsynced)
	if len(s.unsynced) >= maxSingleSyncs {
		return syncPath(s.data.Open, ".", true)
	}
	for name := range s.unsynced {
		if err := syncPath(s.data.Open, name, false); err != nil {
			return err
		}
	}
	return nil
}

// commit stores the index, and makes the whole store durable.
func (s *store) commit(x *index) error {
	name := filepath.Join(s.dir, indexName)
	if err := s.sync(); err != nil {
		return err
	}
	if err := x.save(name); err != nil {
		return err
	}
	for _, name := range []string{name, s.dir, filepath.Dir(s.dir)} {
		if err := syncPath(os.Open, name, false); err != nil {
			return err
		}
	}
	return nil
}

func syncPath(open func(string) (*os.File, error), name string, wholeFileSystem bool) error {
	file, err := open(name)
	if err != nil {
		return err
	}
	defer file.Close()
	return syncFile(file, wholeFileSystem)
}
