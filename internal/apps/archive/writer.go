package archive

import (
	"archive/tar"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"time"

	"github.com/klauspost/compress/gzip"
)

// File is a regular file that is added to an archive from memory.
type File struct {
	Name     string
	Content  []byte
	Mode     fs.FileMode
	Modified time.Time
}

// PackedName returns the file name for an archive that this package has packed from the named source. The
// daemon checks the format against the extension, so the name must not suggest another format.
func PackedName(source string) string {
	extension := extensionOf(source)
	expected, isTarName := tarExtensions[extension]
	if isTarName && expected != withGzip || extension == ".zip" || slices.Contains(zippedPrograms, extension) {
		return source + ".tgz"
	}
	return source
}

// IsPacked reports whether an archive begins like those that this package writes: with a tar header that is compressed
// by itself. It returns false if the archive cannot be read.
func IsPacked(archive io.Reader) bool {
	const maxSegment, flushMarker = 4 << 10, "\x00\x00\xff\xff"
	head, _ := io.ReadAll(io.LimitReader(archive, maxSegment))
	end := bytes.Index(head, []byte(flushMarker))
	if end < 0 {
		return false
	}
	segment, err := gzip.NewReader(bytes.NewReader(head[:end+len(flushMarker)]))
	if err != nil {
		return false
	}
	_, err = tar.NewReader(segment).Next()
	rest, _ := io.CopyN(io.Discard, segment, 1)
	return err == nil && rest == 0
}

// writer writes a gzipped tar archive. After an error the caller does not call finish, so that the receiver cannot
// take the archive for complete.
type writer struct {
	tar    *tar.Writer
	zipped *segmentWriter
	buffer []byte
}

func newWriter(to io.Writer) *writer {
	zipped := newSegmentWriter(to)
	return &writer{tar: tar.NewWriter(zipped), zipped: zipped, buffer: make([]byte, 64<<10)}
}

// add writes an entry that has passed entry.validate. Its header and its content are separate segments, so that
// a new name or time does not change the compressed content.
func (w *writer) add(e entry) error {
	// Package tar would round the time up, which invalidates caches that record it, such as Python's bytecode.
	modified := e.modified.Truncate(time.Second)
	h := &tar.Header{Name: e.name, Mode: int64(e.mode.Perm()), ModTime: modified, Linkname: e.target}
	switch {
	case e.mode.IsDir():
		h.Typeflag = tar.TypeDir
	case e.isHardLink:
		h.Typeflag = tar.TypeLink
	case e.mode&fs.ModeSymlink != 0:
		h.Typeflag = tar.TypeSymlink
	default:
		h.Typeflag = tar.TypeReg
		h.Size = e.size
	}
	if err := w.tar.WriteHeader(h); err != nil {
		return err
	}
	if err := w.zipped.endSegment(); err != nil || h.Typeflag != tar.TypeReg {
		return err
	}
	// Reading up to the end verifies the checksum of a zipped file. A file that grows, such as a log, is cut.
	n, err := io.CopyBuffer(w.tar, struct{ io.Reader }{Reader: e.content}, w.buffer) // The struct hides File.WriteTo.
	if err != nil && !errors.Is(err, tar.ErrWriteTooLong) {
		return fmt.Errorf("%s: %w", quote(e.name), err)
	}
	if n < h.Size {
		return fmt.Errorf("%s became shorter while it was packed: try again", quote(e.name))
	}
	if err := w.tar.Flush(); err != nil {
		return err
	}
	return w.zipped.endSegment()
}

// finish writes the extra files and the end of the archive.
func (w *writer) finish(extra ...File) error {
	for _, f := range extra {
		content := bytes.NewReader(f.Content)
		err := w.add(entry{name: f.Name, mode: f.Mode, modified: f.Modified, size: content.Size(), content: content})
		if err != nil {
			return err
		}
	}
	return errors.Join(w.tar.Close(), w.zipped.Close())
}
