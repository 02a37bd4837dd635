package main

import (
	"archive/tar"
	"compress/gzip"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
)

// writeArchive writes tree to a .tar.gz file, sorted by name and below a top-level folder named top.
func writeArchive(name, top, tree string) (err error) {
	file, err := os.Create(name)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	zip, err := gzip.NewWriterLevel(file, gzip.BestCompression)
	if err != nil {
		return err
	}
	pack := tar.NewWriter(zip)
	files := os.DirFS(tree)
	err = fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}
		header := &tar.Header{
			Name:    path.Join(top, name),
			Mode:    int64(info.Mode().Perm()),
			ModTime: info.ModTime(),
			Uname:   "root",
			Gname:   "root",
		}
		if entry.IsDir() {
			header.Typeflag = tar.TypeDir
			header.Name += "/"
			return pack.WriteHeader(header)
		}
		header.Typeflag = tar.TypeReg
		header.Size = info.Size()
		if err := pack.WriteHeader(header); err != nil {
			return err
		}
		content, err := files.Open(name)
		if err != nil {
			return err
		}
		defer content.Close()
		_, err = io.Copy(pack, content)
		return err
	})
	if err != nil {
		return err
	}
	if err := pack.Close(); err != nil {
		return err
	}
	return zip.Close()
}

// writeSums writes SHA256SUMS for all files in out, in the format that "sha256sum -c" reads.
func writeSums(out string) error {
	entries, err := os.ReadDir(out)
	if err != nil {
		return err
	}
	var sums strings.Builder
	for _, e := range entries {
		data, err := os.ReadFile(filepath.Join(out, e.Name()))
		if err != nil {
			return err
		}
		fmt.Fprintf(&sums, "%x  %s\n", sha256.Sum256(data), e.Name())
	}
	return os.WriteFile(filepath.Join(out, "SHA256SUMS"), []byte(sums.String()), 0o644)
}
