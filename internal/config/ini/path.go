package ini

import (
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"strings"
)

// ExpandUser replaces a leading ~ or ~name with the user's home directory. For an unknown user it returns the
// path unchanged.
func ExpandUser(path string) string {
	if !strings.HasPrefix(path, "~") {
		return path
	}
	name, rest := path[1:], ""
	if i := strings.IndexByte(path, '/'); i >= 0 {
		name = path[1:i]
		rest = path[i:]
	}
	home := ""
	if name == "" {
		home = os.Getenv("HOME")
	}
	if home == "" {
		u, err := lookupUser(name)
		if err != nil {
			return path
		}
		home = u.HomeDir
	}
	if path := strings.TrimRight(home, "/") + rest; path != "" {
		return path
	}
	return "/"
}

func lookupUser(name string) (*user.User, error) {
	if name == "" {
		return user.Current()
	}
	return user.Lookup(name)
}

// ExistingDirectory expands ~ in s and returns an error unless the result is an existing directory.
func ExistingDirectory(s string) (string, error) {
	path := ExpandUser(s)
	if !isDir(path) {
		return "", Errorf(KindMissingDirectory, "%s is not an existing directory", s)
	}
	return path, nil
}

// ExistingDirPath expands ~ in s and returns an error if the parent directory of the path does not exist.
func ExistingDirPath(s string) (string, error) {
	path := ExpandUser(s)
	if i := strings.LastIndexByte(path, '/'); i >= 0 && !isDir(path[:i+1]) {
		return "", Errorf(KindMissingDirectory, "The directory named as part of the path %s does not exist", s)
	}
	return path, nil
}

func isDir(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// Normalize expands ~ and returns a clean absolute path. A relative path is resolved against the working
// directory.
func Normalize(path string) (string, error) {
	abs, err := filepath.Abs(ExpandUser(path))
	if err != nil {
		return "", fmt.Errorf("normalize %s: %w", path, err)
	}
	return abs, nil
}
