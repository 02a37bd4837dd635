package trust

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"sync"
	"syscall"

	"github.com/supvisors/supvisors/internal/state/disk"
)

const (
	maxFiles  = 256
	maxFile   = 1 << 20  // bytes of a file of the store
	maxSigned = 64 << 20 // bytes of a file that is signed
)

// ErrLimit is in the error about a file that is too large, or one too many.
var ErrLimit = errors.New("over the limit")

// fileName is what a file of the store may be called.
var fileName = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^[A-Za-z0-9._-]{1,128}\.pem$`)
})

// Store is the directory with what the node trusts. One process at a time writes to it.
type Store struct {
	dir string
	mu  sync.Mutex // one Write or Remove at a time
}

// Open returns the store, whose directory is made when there is something to write. It refuses one that others may write, or whose parent they may: they
// could add a key. The store that is returned with such an error trusts no key, and returns this error from every call.
func Open(dir string) (*Store, error) {
	s := &Store{dir: dir}
	return s, s.usable()
}

// usable returns why the store cannot be used.
func (s *Store) usable() error {
	for _, dir := range []string{s.dir, filepath.Dir(s.dir)} {
		info, err := os.Stat(dir)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err == nil && !info.IsDir() {
			err = fmt.Errorf("%s is not a directory", dir)
		}
		if err == nil {
			err = ownOnly(dir, info)
		}
		if err != nil {
			return fmt.Errorf("trust store: %w", err)
		}
	}
	return nil
}

// prepare makes the directory.
func (s *Store) prepare() error {
	if err := os.MkdirAll(filepath.Dir(s.dir), 0o700); err != nil {
		return err
	}
	if err := os.Mkdir(s.dir, 0o755); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return disk.SyncDir(filepath.Dir(s.dir))
}

// ownOnly refuses what somebody else than the user of this process, or root, may write.
func ownOnly(path string, info fs.FileInfo) error {
	if mode := info.Mode().Perm(); mode&0o022 != 0 {
		return fmt.Errorf("%s may be written by others (mode %04o): take that away with chmod go-w", path, mode)
	}
	if owner, ok := info.Sys().(*syscall.Stat_t); ok && owner.Uid != 0 && int(owner.Uid) != os.Geteuid() {
		return fmt.Errorf("%s belongs to user %d, not to user %d of the daemon", path, owner.Uid, os.Geteuid())
	}
	return nil
}

// Names returns the names of the files, sorted. What is not a regular file, links too, or is called otherwise does not count.
func (s *Store) Names() ([]string, error) {
	if err := s.usable(); err != nil {
		return nil, err
	}
	entries, err := os.ReadDir(s.dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("trust store: %w", err)
	}
	var names []string
	for _, e := range entries {
		if e.Type().IsRegular() && fileName().MatchString(e.Name()) {
			names = append(names, e.Name())
		}
	}
	return names, nil
}

// Read returns the content of a file. The error is fs.ErrNotExist when there is none, or none can be called so.
func (s *Store) Read(name string) ([]byte, error) {
	path, err := s.path("read", name, fs.ErrNotExist)
	if err == nil {
		err = s.usable()
	}
	if err != nil {
		return nil, err
	}
	return readFile(path, maxFile, true)
}

// Write makes data the content of a file, which everybody may read. It survives a power loss once Write has returned nil. The error is
// fs.ErrInvalid for a name that no file may have, and ErrLimit for too much; data that is anything but certificates and public keys in
// PEM form is refused.
func (s *Store) Write(name string, data []byte) error {
	path, err := s.path("write", name, fs.ErrInvalid)
	if err != nil {
		return err
	}
	if len(data) > maxFile {
		return tooLarge(path, maxFile)
	}
	if _, err := parse(data); err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	names, err := s.Names()
	if err != nil {
		return err
	}
	if len(names) >= maxFiles && !slices.Contains(names, name) {
		return fmt.Errorf("write %s: %w of %d files", path, ErrLimit, maxFiles)
	}
	if err := s.prepare(); err != nil {
		return fmt.Errorf("trust store: %w", err)
	}
	return disk.Replace(path, data, 0o644)
}

// Remove removes a file, for good once it has returned nil. It returns the same errors as Read.
func (s *Store) Remove(name string) error {
	path, err := s.path("remove", name, fs.ErrNotExist)
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := os.Remove(path); err != nil {
		return err
	}
	return disk.SyncDir(s.dir)
}

// path returns where the file of that name is; wrong is the error of a name that no file may have.
func (s *Store) path(op, name string, wrong error) (string, error) {
	if !fileName().MatchString(name) {
		return "", &fs.PathError{Op: op, Path: name, Err: wrong}
	}
	return filepath.Join(s.dir, name), nil
}

// readFile reads a regular file of at most limit bytes. One of our own is no link, and nobody else may write it. It waits for no pipe.
func readFile(path string, limit int64, own bool) ([]byte, error) {
	flags := os.O_RDONLY | syscall.O_NONBLOCK
	if own {
		flags |= syscall.O_NOFOLLOW
	}
	f, err := os.OpenFile(path, flags, 0)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	switch {
	case err != nil:
		return nil, err
	case !info.Mode().IsRegular():
		return nil, &fs.PathError{Op: "read", Path: path, Err: errors.New("not a regular file")}
	case own:
		if err := ownOnly(path, info); err != nil {
			return nil, err
		}
	}
	data, err := io.ReadAll(io.LimitReader(f, limit+1))
	if err != nil {
		return nil, err
	}
	if int64(len(data)) > limit {
		return nil, tooLarge(path, limit)
	}
	return data, nil
}

func tooLarge(path string, limit int64) error {
	return fmt.Errorf("%s: %w of %d bytes", path, ErrLimit, limit)
}
