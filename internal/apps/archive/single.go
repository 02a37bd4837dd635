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

// tarExtensions maps each file extension of a tar archive to the compression that it implies.
var tarExtensions = map[string]compression{
	".tar":    uncompressed,
	".tar.gz": withGzip, ".tgz": withGzip,
	".tar.zst": withZstd, ".tzst": withZstd,
	".tar.xz": withXZ, ".txz": withXZ,
	".tar.bz2": withBzip2, ".tbz2": withBzip2, ".tbz": withBzip2,
}

// zippedPrograms lists the extensions of zip files that are run directly and must not be unpacked.
var zippedPrograms = []string{".jar", ".war", ".ear", ".pyz"}

// extensionOf returns the extension of a file name in lower case, such as ".zip" or ".tar.gz".
func extensionOf(name string) string {
	name = strings.ToLower(name)
	extension := path.Ext(name)
	if path.Ext(strings.TrimSuffix(name, extension)) == ".tar" {
		return ".tar" + extension
	}
	return extension
}

// IsSingleFile reports whether a file should be deployed as it is rather than unpacked. It returns an error if
// the content does not match the extension of name, so that a failed download is not mistaken for a program.
func IsSingleFile(ctx context.Context, file *os.File, name string) (bool, error) {
	plain, err := decompress(ctx, file)
	if err != nil {
		return false, err
	}
	defer plain.Close()
	head, err := bufio.NewReader(plain).Peek(blockSize)
	if err != nil && err != io.EOF {
		return false, damagedError(err)
	}
	if len(head) == 0 {
		return false, errors.New("it is empty")
	}

	extension := extensionOf(name)
	actual := compressionOf(file)
	mismatch := fmt.Errorf("the file is damaged, or is not in the format %s: check how it was made, "+
		"or correct its name", extension)
	expected, expectsTar := tarExtensions[extension]
	switch {
	case expectsTar && (actual != expected || !isTar(head)), extension == ".zip" && !isZip(file):
		return false, mismatch
	case isTar(head): // A folder that supervisorctl has packed may have any name.
		return false, nil
	case slices.Contains(zippedPrograms, extension):
		if _, err := openZip(file); err != nil {
			return false, mismatch
		}
		return true, nil
	case isZip(file):
		return false, nil
	case strings.HasPrefix(extension, ".tar."), extension == ".7z", extension == ".rar":
		return false, fmt.Errorf("%s is not supported: pack the files as %s", extension, supportedFormats)
	case slices.Contains([]compression{withGzip, withZstd, withXZ, withBzip2}, compression(extension)):
		if compression(extension) != actual {
			return false, mismatch
		}
	}
	return true, nil
}

// Wrap writes a tar archive that contains file as its only entry, with mode 0755. A compressed file is
// decompressed, and the compression's extension is removed from its name.
func Wrap(ctx context.Context, to io.Writer, file *os.File, name string, maxBytes int64) error {
	if extension := path.Ext(name); strings.EqualFold(extension, string(compressionOf(file))) {
		name = strings.TrimSuffix(name, extension)
	}
	if name == "" || name == "." || name == ".." || strings.Contains(name, "/") {
		return fmt.Errorf("%q is not a valid file name", name)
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
