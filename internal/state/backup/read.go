package backup

import (
	"archive/tar"
	"bufio"
	"compress/gzip"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// maxManifest bounds the manifest of a backup, in bytes.
const maxManifest = 16 << 20

// These errors explain why an archive cannot be restored.
var (
	errNotBackup = errors.New("it is no backup of supervisorctl backup")
	errTruncated = errors.New("it is damaged or was cut: use another backup")
)

// extract unpacks the state files of an archive into the empty directory to, and verifies all checksums. It
// does not sync the directories.
func extract(from io.Reader, to string) (m Manifest, err error) {
	packed, err := gzip.NewReader(bufio.NewReader(from))
	if errors.Is(err, gzip.ErrHeader) || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return m, errNotBackup
	}
	if err != nil {
		return m, err
	}
	archive := tar.NewReader(packed)
	var sums strings.Builder
	for n := 0; ; n++ {
		header, err := archive.Next()
		switch {
		case n == 0 && (err != nil || header.Name != manifestName):
			return m, errNotBackup
		// Even io.EOF is an error here, because the checksum file has not been seen yet.
		case err != nil:
			return m, errTruncated
		case header.Typeflag != tar.TypeReg || !filepath.IsLocal(header.Name):
			return m, fmt.Errorf("%w: it has %q, which is no file of a state folder", errNotBackup, header.Name)
		case header.Name == sumsName:
			return m, verifyTrailer(archive, packed, sums.String())
		}
		sum := sha256.New()
		content := io.TeeReader(archive, sum)
		switch name, isState := strings.CutPrefix(header.Name, "state/"); {
		case n == 0:
			m, err = readManifest(content)
			if err != nil {
				return m, err
			}
		case isState && !filepath.IsLocal(name):
			return m, fmt.Errorf("%w: %q leads out of the state folder", errNotBackup, header.Name)
		case isState:
			if err := writeFile(filepath.Join(to, name), content); err != nil {
				return m, err
			}
		}
		if _, err := io.Copy(io.Discard, content); err != nil {
			return m, errTruncated
		}
		fmt.Fprintf(&sums, "%x  %s\n", sum.Sum(nil), header.Name)
	}
}

func readManifest(from io.Reader) (m Manifest, err error) {
	data, err := io.ReadAll(io.LimitReader(from, maxManifest))
	switch {
	case err != nil:
		return m, errTruncated
	case json.Unmarshal(data, &m) != nil || m.Format < 1:
		return m, errNotBackup
	case m.Format > format:
		return m,
			fmt.Errorf("its format %d is of a later release (%s), and this one reads up to %d: restore it with that release", m.Format, m.Version, format)
	}
	return m, nil
}

// verifyTrailer compares the checksum file with want, and reads to the end of the stream so that gzip verifies
// its own checksum.
func verifyTrailer(archive *tar.Reader, packed io.Reader, want string) error {
	got, err := io.ReadAll(io.LimitReader(archive, int64(len(want))+1))
	if err != nil || string(got) != want {
		return errTruncated
	}
	if _, err := archive.Next(); err != io.EOF {
		return errTruncated
	}
	if _, err := io.Copy(io.Discard, packed); err != nil {
		return errTruncated
	}
	return nil
}

// writeFile extracts one state file. It returns errTruncated if the archive cannot be read or contains the file
// twice.
func writeFile(path string, from io.Reader) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	to, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return errTruncated
	}
	if err != nil {
		return err
	}
	_, err = io.Copy(to, from)
	var disk *fs.PathError
	if err != nil && !errors.As(err, &disk) {
		err = errTruncated
	}
	return errors.Join(err, to.Sync(), to.Close())
}
