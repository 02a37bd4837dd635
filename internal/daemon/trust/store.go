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

	"github.com/supvisors/supvisors/internal/lib/disk"
)

const (
	maxFiles  = 256
	maxFile   = 1 << 20  // maximum size of a file in the store, in bytes
	maxSigned = 64 << 20 // maximum size of a signed file, in bytes
)

// ErrLimit is wrapped by the error for a file that is too large, or for a store that has too many files.
var ErrLimit = errors.New("over the limit")

// fileName matches the valid names of files in the store.
var fileName = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^[A-Za-z0-9._-]{1,128}\.pem$`)
})

// Store is a directory of trusted certificates and public keys. Only one process may write to it at a time.
type Store struct {
	dir string
	mu  sync.Mutex // serializes Write and Remove
}

// Open returns the store in dir, which is created by the first Write. It fails if other users may write to dir
// or its parent, because they could add a key. Even then it returns a Store, which trusts no key and reports
// the same error when it is read or written.
func Open(dir string) (*Store, error) {
	s := &Store{dir: dir}
	return s, s.checkDirs()
}

// checkDirs returns an error if the store's directory or its parent is not a directory or has unsafe
// permissions.
func (s *Store) checkDirs() error {
	for _, dir := range []string{s.dir, filepath.Dir(s.dir)} {
		info, err := os.Stat(dir)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err == nil && !info.IsDir() {
			err = fmt.Errorf("%s is not a directory", dir)
		}
		if err == nil {
			err = checkOwnership(dir, info)
		}
		if err != nil {
			return fmt.Errorf("trust store: %w", err)
		}
	}
	return nil
}

// createDir creates the store's directory if it does not exist.
func (s *Store) createDir() error {
	if err := os.MkdirAll(filepath.Dir(s.dir), 0o700); err != nil {
		return err
	}
	if err := os.Mkdir(s.dir, 0o755); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return disk.SyncDir(filepath.Dir(s.dir))
}

// checkOwnership returns an error if a user other than root or the user of this process can write to the file.
func checkOwnership(path string, info fs.FileInfo) error {
	if mode := info.Mode().Perm(); mode&0o022 != 0 {
		return fmt.Errorf("%s may be written by others (mode %04o): remove that permission with chmod go-w", path, mode)
	}
	if owner, ok := info.Sys().(*syscall.Stat_t); ok && owner.Uid != 0 && int(owner.Uid) != os.Geteuid() {
		return fmt.Errorf("%s belongs to user %d, not to user %d of the daemon", path, owner.Uid, os.Geteuid())
	}
	return nil
}

// Names returns the sorted names of the files in the store. It skips invalid names, symbolic links and other
// entries that are not regular files.
func (s *Store) Names() ([]string, error) {
	if err := s.checkDirs(); err != nil {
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

// Read returns the content of a file. The error is fs.ErrNotExist if the file is missing or the name is
// invalid.
func (s *Store) Read(name string) ([]byte, error) {
	path, err := s.path("read", name, fs.ErrNotExist)
	if err == nil {
		err = s.checkDirs()
	}
	if err != nil {
		return nil, err
	}
	return readFile(path, maxFile, true)
}

// Write stores data in a world-readable file, and syncs it to disk. The data must consist of certificates and
// public keys in PEM form. The error is fs.ErrInvalid for an invalid name, and ErrLimit if the file is too
// large or the store is full.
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
	if err := s.createDir(); err != nil {
		return fmt.Errorf("trust store: %w", err)
	}
	return disk.Replace(path, data, 0o644)
}

// Remove deletes a file and syncs the directory. The error is fs.ErrNotExist for a missing file or an invalid
// name.
func (s *Store) Remove(name string) error {
	path, err := s.path("remove", name, fs.ErrNotExist)
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.checkDirs(); err != nil {
		return err
	}
	if err := os.Remove(path); err != nil {
		return err
	}
	return disk.SyncDir(s.dir)
}

// path returns the path of the named file in the store. For an invalid name, it returns an error that wraps
// nameErr.
func (s *Store) path(op, name string, nameErr error) (string, error) {
	if !fileName().MatchString(name) {
		return "", &fs.PathError{Op: op, Path: name, Err: nameErr}
	}
	return filepath.Join(s.dir, name), nil
}

// readFile reads a regular file of at most limit bytes, and never blocks on a named pipe. If isStoreFile is
// set, it also rejects symbolic links and files that other users can write.
func readFile(path string, limit int64, isStoreFile bool) ([]byte, error) {
	flags := os.O_RDONLY | syscall.O_NONBLOCK
	if isStoreFile {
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
	case isStoreFile:
		if err := checkOwnership(path, info); err != nil {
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
