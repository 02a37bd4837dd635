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

// unnamedFile is the file name that is sent for an upload from a pipe. The daemon accepts this name only for an
// archive.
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
	// The daemon picks the archive format by the extension, so the name of the folder must not suggest another
	// format.
	if strings.HasSuffix(name, ".zip") || strings.HasSuffix(name, ".tar") {
		name += ".tgz"
	}
	from, to := io.Pipe()
	go func() {
		if err := packFolder(to, path); err != nil {
			to.CloseWithError(&packError{err})
		}
		to.Close()
	}()
	return from, name, nil
}

// packFolder writes a folder as a gzipped tar archive, like `tar -C FOLDER --exclude .git -cz .`.
func packFolder(to io.Writer, folder string) error {
	zipped, _ := gzip.NewWriterLevel(to, gzip.BestSpeed) // NewWriterLevel fails only for an invalid level.
	w := tar.NewWriter(zipped)
	top := folder + "/" // The slash makes Walk follow the folder if it is a symbolic link.
	err := filepath.Walk(top, func(path string, info fs.FileInfo, err error) error {
		if err != nil {
			return err
		}
		// In a Git submodule or worktree, .git is a file instead of a folder.
		if info.Name() == ".git" && path != top {
			if info.IsDir() {
				return filepath.SkipDir
			}
			return nil
		}
		target, _ := os.Readlink(path) // The target is empty unless the file is a symbolic link.
		h, err := tar.FileInfoHeader(info, target)
		if err != nil {
			return fmt.Errorf("%s: a release cannot have devices, sockets or FIFOs", path)
		}
		name, err := filepath.Rel(top, path)
		if err != nil {
			return err
		}
		h.Name = filepath.ToSlash(name)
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
		// The archive is left without its trailer, so that the receiver cannot take it for complete.
		return err
	}
	return errors.Join(w.Close(), zipped.Close())
}
