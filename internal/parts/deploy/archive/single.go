package archive

import (
	"archive/tar"
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"slices"
	"strings"
	"time"
)

// tarEndings has the compression that the name of a tar archive promises.
var tarEndings = map[string]compression{
	".tar":    uncompressed,
	".tar.gz": withGzip, ".tgz": withGzip,
	".tar.zst": withZstd, ".tzst": withZstd,
	".tar.xz": withXZ, ".txz": withXZ,
	".tar.bz2": withBzip2, ".tbz2": withBzip2, ".tbz": withBzip2,
}

// zippedPrograms are the endings of zip archives that are run as they are.
var zippedPrograms = []string{".jar", ".war", ".ear", ".pyz"}

// endingOf returns the ending of a name in lower case, such as ".zip" or ".tar.gz".
func endingOf(name string) string {
	name = strings.ToLower(name)
	ending := path.Ext(name)
	if path.Ext(strings.TrimSuffix(name, ending)) == ".tar" {
		return ".tar" + ending
	}
	return ending
}

// IsSingleFile reports whether a file is a release by itself, and no archive to unpack. It returns an error if the
// content is not what the ending of the name promises: a failed download must not pass for a program.
func IsSingleFile(ctx context.Context, file *os.File, name string) (bool, error) {
	plain, err := decompress(ctx, file)
	if err != nil {
		return false, err
	}
	defer plain.Close()
	head, err := bufio.NewReader(plain).Peek(blockSize)
	if err != nil && err != io.EOF {
		return false, damaged(err)
	}
	if len(head) == 0 {
		return false, errors.New("it is empty")
	}

	ending := endingOf(name)
	packing := compressionOf(file)
	mismatch := fmt.Errorf("it is damaged, or no %s: check how it was made, or correct its name", ending)
	promised, promisesTar := tarEndings[ending]
	switch {
	case promisesTar && (packing != promised || !isTar(head)), ending == ".zip" && !isZip(file):
		return false, mismatch
	case isTar(head): // A folder that supervisorctl has packed may have any name.
		return false, nil
	case slices.Contains(zippedPrograms, ending):
		if _, err := openZip(file); err != nil {
			return false, mismatch
		}
		return true, nil
	case isZip(file):
		return false, nil
	case strings.HasPrefix(ending, ".tar."), ending == ".7z", ending == ".rar":
		return false, fmt.Errorf("%s is not read: pack it as %s", ending, formats)
	case slices.Contains([]compression{withGzip, withZstd, withXZ, withBzip2}, compression(ending)):
		if compression(ending) != packing {
			return false, mismatch
		}
	}
	return true, nil
}

// Wrap writes a tar archive that has a single file, which is executable. A compressed file is decompressed, and loses
// the ending of its compression.
func Wrap(ctx context.Context, to io.Writer, file *os.File, name string, maxBytes int64) error {
	if ending := path.Ext(name); strings.EqualFold(ending, string(compressionOf(file))) {
		name = strings.TrimSuffix(name, ending)
	}
	if name == "" || name == "." || name == ".." || strings.Contains(name, "/") {
		return fmt.Errorf("%q is no name for a file", name)
	}
	plain, err := decompress(ctx, file)
	if err != nil {
		return err
	}
	size, err := measure(ctx, plain, maxBytes) // The header needs the size, so the file is read twice.
	plain.Close()
	if err != nil {
		return err
	}
	plain, err = decompress(ctx, file)
	if err != nil {
		return err
	}
	defer plain.Close()
	modified := time.Now().Truncate(time.Second) // Package tar would round it into the future.
	w := tar.NewWriter(to)
	if err := w.WriteHeader(&tar.Header{Name: name, Size: size, Mode: 0o755, ModTime: modified}); err != nil {
		return err
	}
	_, err = io.Copy(w, plain)
	return errors.Join(err, w.Close())
}
