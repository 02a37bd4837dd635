package ctl

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// packError says why the files of a release cannot be read.
type packError struct{ error }

// unnamedFile is the name of an archive that has none. The node refuses a single file with this name.
const unnamedFile = "archive"

// openRelease returns an archive or a single file, and its name. A folder is packed while it is read. The path "-" is
// the standard input.
func (c *control) openRelease(path string) (content io.ReadCloser, name string, err error) {
	if path == "-" {
		if c.interactive || c.console.InputIsTerminal() {
			return nil, "",
				&packError{errors.New("- reads the standard input: pipe an archive into supervisorctl deploy")}
		}
		return io.NopCloser(c.console.Input()), unnamedFile, nil
	}
	path, err = filepath.Abs(path)
	if err != nil {
		return nil, "", &packError{err}
	}
	name = filepath.Base(path)
	if path == "/dev/stdin" || filepath.Dir(path) == "/dev/fd" {
		name = unnamedFile
	}
	if info, err := os.Stat(path); err != nil || !info.IsDir() {
		file, err := os.Open(path)
		if err != nil {
			return nil, "", &packError{err}
		}
		return file, name, nil
	}
	if strings.HasSuffix(name, ".zip") || strings.HasSuffix(name, ".tar") { // The node trusts such an ending.
		name += ".tgz"
	}
	from, to := io.Pipe()
	go func() {
		if err := pack(to, path); err != nil {
			to.CloseWithError(&packError{err})
		}
		to.Close()
	}()
	return from, name, nil
}

// pack writes a folder as `tar -C FOLDER --exclude .git -cz .` does.
func pack(to io.Writer, folder string) error {
	zipped, _ := gzip.NewWriterLevel(to, gzip.BestSpeed) // the level exists
	w := tar.NewWriter(zipped)
	top := folder + "/" // the folder may be a link
	err := filepath.Walk(top, func(path string, info fs.FileInfo, err error) error {
		if err != nil {
			return err
		}
		if info.Name() == ".git" && path != top { // In a submodule or a worktree it is a file.
			if info.IsDir() {
				return filepath.SkipDir
			}
			return nil
		}
		target, _ := os.Readlink(path) // only a link has one
		h, err := tar.FileInfoHeader(info, target)
		if err != nil {
			return fmt.Errorf("%s: a release cannot have devices, sockets or FIFOs", path)
		}
		h.Name, err = filepath.Rel(top, path)
		if err != nil {
			return err
		}
		if err := w.WriteHeader(h); err != nil || !info.Mode().IsRegular() {
			return err
		}
		file, err := os.Open(path)
		if err != nil {
			return err
		}
		defer file.Close()
		if _, err := io.CopyN(w, file, h.Size); err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
		return nil
	})
	if err != nil {
		return err // without the end of the archive
	}
	return errors.Join(w.Close(), zipped.Close())
}
