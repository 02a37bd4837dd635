package lint

import (
	"errors"
	"io"
	"io/fs"
	"path/filepath"
	"strings"
	"syscall"
)

// inside returns the name that a path has in Machine.Files.
func inside(path string) string {
	abs, err := filepath.Abs(path)
	if err != nil || abs == "/" {
		return "."
	}
	return strings.TrimPrefix(abs, "/")
}

func (m Machine) stat(path string) (fs.FileInfo, error) { return fs.Stat(m.Files, inside(path)) }

// lacks reports whether there is certainly no such file. Who may not look does not know.
func (m Machine) lacks(path string) bool {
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

// maxFile is as much of a file as is read.
const maxFile = 1 << 20

// read returns the beginning of a regular file, nothing when it cannot be read.
func (m Machine) read(path string, limit int64) []byte {
	if !m.isFile(path) {
		return nil
	}
	f, err := m.Files.Open(inside(path))
	if err != nil {
		return nil
	}
	defer f.Close()
	begin, _ := io.ReadAll(io.LimitReader(f, limit))
	return begin
}

// glob returns the files that match an absolute pattern.
func (m Machine) glob(pattern string) []string {
	found, _ := fs.Glob(m.Files, strings.TrimPrefix(pattern, "/"))
	for i, name := range found {
		found[i] = "/" + name
	}
	return found
}
