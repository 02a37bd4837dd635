package archive

import (
	"archive/tar"
	"archive/zip"
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
)

// maxPadding is how many bytes are read after the end of a tar archive, to reach and verify the checksum of the
// compression format. It also limits the zeros after the compressed data.
const maxPadding = 16 << 20

// blockSize is the size of a tar header, and of each of the two blocks of zeros that end a tar archive.
const blockSize = 512

const supportedFormats = ".tar, .tar.gz, .tar.zst, .tar.xz, .tar.bz2 or .zip"

func damagedError(err error) error {
	return fmt.Errorf("the file is damaged, or is not in the format %s: %w", supportedFormats, err)
}

var errNoEndMarker = errors.New("the file is truncated: the end of the tar archive is missing, " +
	"so files may be missing too")

// readEntries calls add for each entry of an archive. It detects the format from the first bytes.
func readEntries(ctx context.Context, archive *os.File, add func(entry) error) error {
	if isZip(archive) {
		return readZip(archive, add)
	}
	plain, err := decompress(ctx, archive)
	if err != nil {
		return err
	}
	defer plain.Close()
	return readTar(plain, add)
}

func isZip(file *os.File) bool { return hasMagic(file, "PK\x03\x04", "PK\x05\x06") }

// isTar reports whether the first blockSize bytes of a file are those of a tar archive.
func isTar(head []byte) bool {
	const magicOffset = 257
	if len(head) < blockSize {
		return false
	}
	_, err := tar.NewReader(bytes.NewReader(head)).Next()
	return !errors.Is(err, tar.ErrHeader) || bytes.HasPrefix(head[magicOffset:], []byte("ustar\x00"))
}

// zeroCounter counts the zero bytes at the end of what was read.
type zeroCounter struct {
	io.Reader
	zeros int
}

// Read implements io.Reader.
func (z *zeroCounter) Read(p []byte) (int, error) {
	n, err := z.Reader.Read(p)
	rest := len(bytes.TrimRight(p[:n], "\x00"))
	if rest > 0 {
		z.zeros = 0
	}
	z.zeros += n - rest
	return n, err
}

// readTar calls add for each entry. It returns errNoEndMarker after the last entry if the end of the archive is
// missing, which package tar does not report.
func readTar(plain io.Reader, add func(entry) error) error {
	counter := &zeroCounter{Reader: plain}
	r := tar.NewReader(counter)
	for {
		counter.zeros = 0
		h, err := r.Next()
		if err == io.EOF {
			break
		}
		if err != nil && !errors.Is(err, tar.ErrInsecurePath) { // The add callback rejects insecure paths itself.
			return damagedError(err)
		}
		if h.Typeflag == tar.TypeXGlobalHeader { // Skip the global header that git archive writes.
			continue
		}
		e := entry{
			name:       h.Name,
			mode:       h.FileInfo().Mode(),
			size:       h.Size,
			modified:   h.ModTime,
			target:     h.Linkname,
			isHardLink: h.Typeflag == tar.TypeLink,
			content:    r,
		}
		if err := addUnlessAppleDouble(e, add); err != nil {
			return err
		}
	}
	if _, err := io.CopyN(io.Discard, plain, maxPadding); err != nil && err != io.EOF {
		return damagedError(err)
	}
	if counter.zeros < blockSize {
		return errNoEndMarker
	}
	return nil
}

// addUnlessAppleDouble calls add, except for a file ._NAME in which macOS has stored the extended attributes of NAME.
func addUnlessAppleDouble(e entry, add func(entry) error) error {
	const magic = "\x00\x05\x16\x07"
	const maxSize = 16 << 20 // A larger file is kept, so that it counts for MaxBytes.
	if !e.mode.IsRegular() || !strings.HasPrefix(path.Base(e.name), "._") || e.size > maxSize {
		return add(e)
	}
	content := bufio.NewReader(e.content)
	// The error from Peek is ignored, because add gets the same error when it reads.
	if head, _ := content.Peek(len(magic)); string(head) != magic {
		e.content = content
		return add(e)
	}
	if _, err := io.Copy(io.Discard, content); err != nil {
		return damagedError(err)
	}
	return nil
}

// maxDirectory limits the size of a zip archive's central directory, which is held in memory.
const maxDirectory = 128 << 20

// limitedReaderAt reads from a file, and fails once the total of all reads exceeds a limit.
type limitedReaderAt struct {
	file      *os.File
	remaining int64
}

func (r *limitedReaderAt) ReadAt(p []byte, at int64) (int, error) {
	r.remaining -= int64(len(p))
	if r.remaining < 0 {
		return 0, errors.New("its list of files has more than 128 MB; use tar")
	}
	return r.file.ReadAt(p, at)
}

func openZip(archive *os.File) (*zip.Reader, error) {
	info, err := archive.Stat()
	if err != nil {
		return nil, err
	}
	from := &limitedReaderAt{file: archive, remaining: maxDirectory}
	r, err := zip.NewReader(from, info.Size())
	if err != nil && !errors.Is(err, zip.ErrInsecurePath) {
		return nil, err
	}
	from.remaining = math.MaxInt64
	return r, nil
}

func readZip(archive *os.File, add func(entry) error) error {
	r, err := openZip(archive)
	if err != nil {
		return damagedError(err)
	}
	for _, f := range r.File {
		// Skip the metadata folder that the macOS Finder adds next to the top-level folder.
		if !strings.HasPrefix(f.Name, "__MACOSX/") {
			if err := addZipped(f, add); err != nil {
				return err
			}
		}
	}
	return nil
}

func addZipped(f *zip.File, add func(entry) error) error {
	const unix, macOS, maxTarget = 3, 19, 4096
	content, err := f.Open()
	if err != nil {
		return damagedError(err)
	}
	defer content.Close()
	e := entry{name: f.Name, mode: f.Mode(), size: f.FileInfo().Size(), modified: f.Modified, content: content}
	system := f.CreatorVersion >> 8
	isFromUnix := system == unix || system == macOS
	if !isFromUnix && !utf8.ValidString(e.name) {
		e.name, _ = charmap.CodePage437.NewDecoder().String(e.name) // Decoding cannot fail: every byte is valid.
	}
	// An archive that was not made on Unix has no file modes, and may use backslashes as separators.
	if !isFromUnix || e.mode.Perm() == 0 {
		e.name = strings.ReplaceAll(e.name, `\`, "/")
		e.mode = 0o644
		if strings.HasSuffix(e.name, "/") || f.Mode().IsDir() {
			e.mode = fs.ModeDir | 0o755
		}
	}
	if e.mode&fs.ModeSymlink != 0 {
		target, err := io.ReadAll(io.LimitReader(content, maxTarget))
		e.target = string(target)
		if err != nil {
			return damagedError(err)
		}
	}
	return addUnlessAppleDouble(e, add)
}
