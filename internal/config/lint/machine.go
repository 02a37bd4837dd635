package lint

import (
	"errors"
	"io"
	"io/fs"
	"path/filepath"
	"strings"
	"syscall"
)

// fsPath converts a path to the corresponding name in Machine.Files.
func fsPath(path string) string {
	abs, err := filepath.Abs(path)
	if err != nil || abs == "/" {
		return "."
	}
	return strings.TrimPrefix(abs, "/")
}

func (m Machine) stat(path string) (fs.FileInfo, error) {
	if m.isForApp && !filepath.IsAbs(path) {
		return nil, errUnknownFile
	}
	return fs.Stat(m.Files, fsPath(path))
}

// isUnknown reports whether a file of an app's host cannot be judged before the deploy.
func (m Machine) isUnknown(path string) bool {
	_, err := m.stat(path)
	return errors.Is(err, errUnknownFile)
}

// isMissing reports whether a file certainly does not exist. It returns false for other errors, such as a
// permission error.
func (m Machine) isMissing(path string) bool {
	_, err := m.stat(path)
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR)
}

func (m Machine) isFile(path string) bool {
	info, err := m.stat(path)
	return err == nil && info.Mode().IsRegular()
}

func (m Machine) isDir(path string) bool {
	info, err := m.stat(path)
	return err == nil && info.IsDir()
}

// maxFile is the maximum number of bytes that a check reads from a file.
const maxFile = 1 << 20

// read returns up to limit bytes of a regular file, or nil if the file cannot be read.
func (m Machine) read(path string, limit int64) []byte {
	if !m.isFile(path) {
		return nil
	}
	f, err := m.Files.Open(fsPath(path))
	if err != nil {
		return nil
	}
	defer f.Close()
	head, _ := io.ReadAll(io.LimitReader(f, limit))
	return head
}

// glob returns the files that match an absolute pattern.
func (m Machine) glob(pattern string) []string {
	found, _ := fs.Glob(m.Files, strings.TrimPrefix(pattern, "/"))
	for i, name := range found {
		found[i] = "/" + name
	}
	return found
}
