package backupfile

import (
	"archive/tar"
	"bufio"
	"compress/gzip"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"
)

// These are the names of the first and the last file in an archive.
const (
	ManifestName = "manifest.json"
	SumsName     = "SHA256SUMS"
)

// These errors explain why an archive cannot be restored.
var (
	ErrNotBackup = errors.New("the file was not created by supervisorctl backup")
	ErrTruncated = errors.New("the backup is damaged or truncated: use another backup")
)

// Walk reads an archive to its end, and calls visit for each file except the list of checksums. The contents are
// verified only when Walk has returned nil.
func Walk(from io.Reader, visit func(name string, content io.Reader) error) error {
	packed, err := gzip.NewReader(bufio.NewReader(from))
	if errors.Is(err, gzip.ErrHeader) || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return ErrNotBackup
	}
	if err != nil {
		return err
	}
	archive := tar.NewReader(packed)
	var sums strings.Builder
	for n := 0; ; n++ {
		header, err := archive.Next()
		switch {
		case n == 0 && (err != nil || header.Name != ManifestName):
			return ErrNotBackup
		// Even io.EOF is an error here, because the checksum file has not been seen yet.
		case err != nil:
			return ErrTruncated
		case header.Typeflag != tar.TypeReg || !filepath.IsLocal(header.Name):
			return fmt.Errorf("%w: it has %q, which does not belong in a state folder", ErrNotBackup, header.Name)
		case header.Name == SumsName:
			return verifyTrailer(archive, packed, sums.String())
		}
		sum := sha256.New()
		content := io.TeeReader(archive, sum)
		if err := visit(header.Name, content); err != nil {
			return err
		}
		if _, err := io.Copy(io.Discard, content); err != nil {
			return ErrTruncated
		}
		fmt.Fprintf(&sums, "%x  %s\n", sum.Sum(nil), header.Name)
	}
}

// verifyTrailer compares the checksum file with want, and reads to the end of the stream so that gzip verifies
// its own checksum.
func verifyTrailer(archive *tar.Reader, packed io.Reader, want string) error {
	got, err := io.ReadAll(io.LimitReader(archive, int64(len(want))+1))
	if err != nil || string(got) != want {
		return ErrTruncated
	}
	if _, err := archive.Next(); err != io.EOF {
		return ErrTruncated
	}
	if _, err := io.Copy(io.Discard, packed); err != nil {
		return ErrTruncated
	}
	return nil
}
