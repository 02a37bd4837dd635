package main

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

// packError says why the files of a release cannot be read.
type packError struct{ error }

// openRelease returns an archive and its name. A folder is packed while it is read.
func openRelease(path string) (content io.ReadCloser, name string, err error) {
	path, err = filepath.Abs(path)
	if err != nil {
		return nil, "", &packError{err}
	}
	if info, err := os.Stat(path); err != nil || !info.IsDir() {
		file, err := os.Open(path)
		if err != nil {
			return nil, "", &packError{err}
		}
		return file, filepath.Base(path), nil
	}
	from, to := io.Pipe()
	go func() {
		if err := pack(to, path); err != nil {
			to.CloseWithError(&packError{err})
		}
		to.Close()
	}()
	return from, filepath.Base(path), nil
}

// pack writes a folder as `tar -C FOLDER -cz .` does.
func pack(to io.Writer, folder string) error {
	zipped, _ := gzip.NewWriterLevel(to, gzip.BestSpeed) // the level exists
	w := tar.NewWriter(zipped)
	top := folder + "/" // the folder may be a link
	err := filepath.Walk(top, func(path string, info fs.FileInfo, err error) error {
		if err != nil {
			return err
		}
		target, _ := os.Readlink(path) // only a link has one
		h, err := tar.FileInfoHeader(info, target)
		if err != nil {
			return fmt.Errorf("%s: a release cannot have devices, sockets or FIFOs", path)
		}
		if h.Name, err = filepath.Rel(top, path); err != nil {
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
