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

// Why a file cannot be restored.
var (
	errForeign = errors.New("it is no backup of supervisorctl backup")
	errCut     = errors.New("it is damaged or was cut: use another backup")
)

// extract writes the state of an archive below a folder, which must be empty, and checks all of it. Nothing is synced yet.
func extract(from io.Reader, to string) (m Manifest, err error) {
	packed, err := gzip.NewReader(bufio.NewReader(from))
	if errors.Is(err, gzip.ErrHeader) || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return m, errForeign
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
			return m, errForeign
		case err != nil: // the end has to come behind the checksums
			return m, errCut
		case header.Typeflag != tar.TypeReg || !filepath.IsLocal(header.Name):
			return m, fmt.Errorf("%w: it has %q, which is no file of a state folder", errForeign, header.Name)
		case header.Name == sumsName:
			return m, finish(archive, packed, sums.String())
		}
		sum := sha256.New()
		content := io.TeeReader(archive, sum)
		switch name, state := strings.CutPrefix(header.Name, "state/"); {
		case n == 0:
			m, err = readManifest(content)
			if err != nil {
				return m, err
			}
		case state && !filepath.IsLocal(name):
			return m, fmt.Errorf("%w: %q leads out of the state folder", errForeign, header.Name)
		case state:
			if err := writeFile(filepath.Join(to, name), content); err != nil {
				return m, err
			}
		}
		if _, err := io.Copy(io.Discard, content); err != nil {
			return m, errCut
		}
		fmt.Fprintf(&sums, "%x  %s\n", sum.Sum(nil), header.Name)
	}
}

func readManifest(from io.Reader) (m Manifest, err error) {
	data, err := io.ReadAll(io.LimitReader(from, maxManifest))
	switch {
	case err != nil:
		return m, errCut
	case json.Unmarshal(data, &m) != nil || m.Format < 1:
		return m, errForeign
	case m.Format > format:
		return m,
			fmt.Errorf("its format %d is of a later release (%s), and this one reads up to %d: restore it with that release", m.Format, m.Version, format)
	}
	return m, nil
}

// finish compares the checksums, and reads up to the end of the archive, where that has its own.
func finish(archive *tar.Reader, packed io.Reader, want string) error {
	got, err := io.ReadAll(io.LimitReader(archive, int64(len(want))+1))
	if err != nil || string(got) != want {
		return errCut
	}
	if _, err := archive.Next(); err != io.EOF {
		return errCut
	}
	if _, err := io.Copy(io.Discard, packed); err != nil {
		return errCut
	}
	return nil
}

// writeFile writes one file of the state. An error of the archive is errCut.
func writeFile(path string, from io.Reader) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	to, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return errCut
	}
	if err != nil {
		return err
	}
	_, err = io.Copy(to, from)
	var disk *fs.PathError
	if err != nil && !errors.As(err, &disk) {
		err = errCut
	}
	return errors.Join(err, to.Sync(), to.Close())
}
