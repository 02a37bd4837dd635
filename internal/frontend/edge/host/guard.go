package host

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// CheckSafeToEmpty returns an error if dir must not be emptied, because of its location or because it contains
// a protected path. If root is not empty, dir must be below it. A missing directory yields fs.ErrNotExist.
func CheckSafeToEmpty(dir, root string, protected []string) error {
	switch {
	case !filepath.IsAbs(dir) || filepath.Clean(dir) != dir:
		return errors.New("its path is not absolute and clean")
	case strings.Count(dir, "/") < 2:
		return errors.New("it is less than two levels deep")
	case root != "" && !contains(root, dir):
		return errors.New("it is not below " + root)
	}
	for path := dir; path != "/"; path = filepath.Dir(path) {
		info, err := os.Lstat(path)
		switch {
		case err != nil:
			return err
		case info.Mode()&fs.ModeSymlink != 0:
			return errors.New(path + " is a symbolic link")
		case !info.IsDir():
			return errors.New(path + " is not a directory")
		}
	}
	for _, path := range protected {
		path = resolvePath(path)
		if path != "" && (path == dir || contains(dir, path)) {
			return errors.New(path + " is in it")
		}
	}
	return nil
}

// contains reports whether path lies below dir. Both are clean.
func contains(dir, path string) bool {
	return strings.HasPrefix(path, strings.TrimSuffix(dir, "/")+"/")
}

// resolvePath resolves the symbolic links in the existing part of path. It returns "" for a relative path.
func resolvePath(path string) string {
	if !filepath.IsAbs(path) {
		return ""
	}
	path = filepath.Clean(path)
	for rest := ""; ; {
		if real, err := filepath.EvalSymlinks(path); err == nil {
			return filepath.Join(real, rest)
		}
		if path == "/" {
			return filepath.Join(path, rest)
		}
		path, rest = filepath.Dir(path), filepath.Join(filepath.Base(path), rest)
	}
}
