package datafile

import (
	"archive/tar"
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/klauspost/compress/gzip"
)

// Each error of this package's readers, except io.EOF, wraps one of these.
var (
	ErrDamaged = errors.New("the archive is damaged or incomplete")
	ErrForeign = errors.New(`the file is not an archive that "data save" has written`)
)

const (
	maxHeader  = 1 << 20
	maxPadding = 1 << 20
)

// A Reader reads an archive. The content is verified only when Next has returned io.EOF.
type Reader struct {
	Header Header

	gzip *gzip.Reader
	tar  *tar.Reader
	tree Tree
}

// Verify reads a whole archive, and returns its header.
func Verify(in io.Reader) (Header, error) {
	r, err := NewReader(in)
	for err == nil {
		_, err = r.Next()
	}
	if err != io.EOF {
		return Header{}, err
	}
	return r.Header, nil
}

// NewReader reads the header of an archive.
func NewReader(in io.Reader) (*Reader, error) {
	unzipped, err := gzip.NewReader(bufio.NewReaderSize(in, bufferSize))
	if errors.Is(err, gzip.ErrHeader) {
		return nil, fmt.Errorf("%w: it is not a .tar.gz", ErrForeign)
	}
	if err != nil {
		return nil, wrapDamage(err)
	}
	r := &Reader{gzip: unzipped, tar: tar.NewReader(unzipped)}
	first, err := r.tar.Next()
	if err == io.EOF || errors.Is(err, tar.ErrHeader) || err == nil && first.Name != headerName {
		return nil, fmt.Errorf("%w: it does not begin with %s", ErrForeign, headerName)
	}
	if err == nil {
		err = json.NewDecoder(io.LimitReader(r.tar, maxHeader)).Decode(&r.Header)
	}
	switch {
	case err != nil:
		return nil, wrapDamage(err)
	case r.Header.Format != format:
		return nil, fmt.Errorf("%w in this release: its format is %d", ErrForeign, r.Header.Format)
	case first.Size > maxHeader, r.Header.Bytes < 0, r.Header.Entries < 0:
		return nil, fmt.Errorf("%w: %s is invalid", ErrDamaged, headerName)
	}
	return r, nil
}

// Next returns the next entry, which has passed the checks of Tree and is within the limits of the header.
func (r *Reader) Next() (Entry, error) {
	h, err := r.tar.Next()
	if err == io.EOF {
		return Entry{}, r.verifyEnd()
	}
	if err != nil {
		return Entry{}, wrapDamage(err)
	}
	e := Entry{
		Path: strings.TrimSuffix(h.Name, "/"), Kind: Kind(h.Typeflag), Mode: uint32(h.Mode & 0o7777), Size: h.Size,
		ModTime: h.ModTime.UnixNano(), Target: h.Linkname, Owner: h.Uname, Group: h.Gname,
	}
	if err := r.tree.Add(e); err != nil {
		return Entry{}, wrapDamage(err)
	}
	top := r.tree.Folders[len(r.tree.Folders)-1]
	if r.tree.Entries > r.Header.Entries || r.tree.Bytes > r.Header.Bytes || !slices.Contains(r.Header.Folders, top) {
		return Entry{}, fmt.Errorf("%w: %q exceeds what %s lists", ErrDamaged, e.Path, headerName)
	}
	return e, nil
}

// Read reads the content of the current entry.
func (r *Reader) Read(p []byte) (int, error) {
	n, err := r.tar.Read(p)
	if err != nil && err != io.EOF {
		err = wrapDamage(err)
	}
	return n, err
}

// verifyEnd returns io.EOF if the archive is whole. It reads past the end of tar, so that gzip compares its checksum.
func (r *Reader) verifyEnd() error {
	_, err := io.CopyN(io.Discard, r.gzip, maxPadding)
	switch h := r.Header; {
	case err == nil:
		return fmt.Errorf("%w: data follows its end", ErrDamaged)
	case err != io.EOF:
		return wrapDamage(err)
	case r.tree.Entries != h.Entries, r.tree.Bytes != h.Bytes, !slices.Equal(r.tree.Folders, h.Folders):
		return fmt.Errorf("%w: it has less than %s lists", ErrDamaged, headerName)
	}
	return io.EOF
}

func wrapDamage(err error) error {
	if err == io.EOF {
		err = io.ErrUnexpectedEOF
	}
	return fmt.Errorf("%w: %w", ErrDamaged, err)
}
