package snapshot

import (
	"bufio"
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"hash"
	"io"
	"os"

	"github.com/supvisors/supvisors/internal/apps/appdata/snapshot/datafile"
)

const indexMagic = "supvisors data index 1\n"

var errBadIndex = errors.New("the list of files is damaged")

// An index is a file that lists entries in the order of datafile.ComparePaths. It consists of indexMagic, the record of
// each entry as a string, and the SHA-256 of all that. The zero value is an empty index without a file.
type index struct {
	file *os.File
	size int64
	sum  [sha256.Size]byte
	datafile.Tree
}

func openIndex(path string) (index, error) {
	file, err := os.Open(path)
	if err != nil {
		return index{}, err
	}
	return loadIndex(file)
}

// loadIndex verifies the index in a file. It closes the file if it fails.
func loadIndex(file *os.File) (index, error) {
	x := index{file: file}
	if err := x.verify(); err != nil {
		x.close()
		return index{}, err
	}
	return x, nil
}

func (x *index) verify() error {
	info, err := x.file.Stat()
	if err != nil {
		return err
	}
	x.size = info.Size()
	if x.size < int64(len(indexMagic)+sha256.Size) {
		return errBadIndex
	}
	magic, h := make([]byte, len(indexMagic)), sha256.New()
	_, magicErr := x.file.ReadAt(magic, 0)
	_, sumErr := x.file.ReadAt(x.sum[:], x.size-sha256.Size)
	_, err = io.Copy(h, io.NewSectionReader(x.file, 0, x.size-sha256.Size))
	if err := cmp.Or(magicErr, sumErr, err); err != nil {
		return err
	}
	if string(magic) != indexMagic || !bytes.Equal(h.Sum(nil), x.sum[:]) {
		return errBadIndex
	}
	return x.forEach(func(e entry) error { return x.Add(e.Entry) })
}

// save copies the index to path, without syncing it.
func (x *index) save(path string) error {
	// Readers may still have the previous file open.
	os.Remove(path)
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(file, io.NewSectionReader(x.file, 0, x.size))
	err = cmp.Or(err, file.Close())
	if err != nil {
		os.Remove(path) // The fragment may occupy the last free space of the disk.
	}
	return err
}

func (x *index) close() { x.replace(index{}) }

// replace closes the index, and takes over next.
func (x *index) replace(next index) {
	if x.file != nil {
		x.file.Close()
	}
	*x = next
}

func (x *index) forEach(visit func(entry) error) error { return x.newCursor().drain(visit) }

// A cursor reads an index in step with another sorted sequence of paths.
type cursor struct {
	in   *bufio.Reader
	next entry // next is zero at the end, and after an error.
	err  error
}

func (x *index) newCursor() *cursor {
	c := &cursor{}
	if x.file != nil {
		start := int64(len(indexMagic))
		c.in = bufio.NewReaderSize(io.NewSectionReader(x.file, start, x.size-start-sha256.Size), 64<<10)
		c.pop()
	}
	return c
}

func (c *cursor) pop() entry {
	e := c.next
	c.next, c.err = readEntry(c.in)
	return e
}

func readEntry(in *bufio.Reader) (entry, error) {
	size, err := binary.ReadVarint(in)
	if err == io.EOF {
		return entry{}, nil
	}
	if err != nil || size < 0 || size > maxHashes+MaxBody {
		return entry{}, cmp.Or(err, errBadIndex)
	}
	r := make(record, size)
	if _, err := io.ReadFull(in, r); err != nil {
		return entry{}, err
	}
	e, err := decodeEntry(r)
	if err != nil || e.Path == "" {
		return entry{}, errBadIndex
	}
	return e, nil
}

// seek passes the entries before path to skipped, and returns the entry at path, which is zero if there is none.
func (c *cursor) seek(path string, skipped func(entry) error) (entry, error) {
	for c.next.Path != "" && datafile.ComparePaths(c.next.Path, path) <= 0 {
		e := c.pop()
		if e.Path == path {
			return e, c.err
		}
		if err := skipped(e); err != nil {
			return entry{}, err
		}
	}
	return entry{}, c.err
}

// drain passes the remaining entries to visit.
func (c *cursor) drain(visit func(entry) error) error {
	for c.next.Path != "" {
		if err := visit(c.pop()); err != nil {
			return err
		}
	}
	return c.err
}

// An indexWriter writes an index to a temporary file. The caller must close it.
type indexWriter struct {
	datafile.Tree
	temp    *tempIndex // temp is nil after finish.
	out     *bufio.Writer
	hash    hash.Hash
	scratch record
}

func newIndexWriter(dir string) (*indexWriter, error) {
	temp, err := newTempIndex(dir)
	if err != nil {
		return nil, err
	}
	w := &indexWriter{temp: temp, hash: sha256.New()}
	w.out = bufio.NewWriterSize(io.MultiWriter(temp, w.hash), 64<<10)
	w.out.WriteString(indexMagic)
	return w, nil
}

func (w *indexWriter) write(e entry) error {
	if err := w.Add(e.Entry); err != nil {
		return err
	}
	w.scratch = e.appendTo(w.scratch[:0])
	_, err := w.out.Write(record(w.out.AvailableBuffer()).addBytes(w.scratch))
	return err
}

// finish completes the index, and hands its file over to the caller.
func (w *indexWriter) finish() (index, error) {
	flushErr := w.out.Flush()
	sum := w.hash.Sum(nil)
	_, writeErr := w.temp.Write(sum)
	if err := cmp.Or(flushErr, writeErr); err != nil {
		return index{}, err
	}
	x := index{file: w.temp.file, size: w.temp.size, sum: [sha256.Size]byte(sum), Tree: w.Tree}
	w.temp = nil
	return x, nil
}

func (w *indexWriter) close() {
	if w.temp != nil {
		w.temp.file.Close()
	}
}

// buildIndex returns a temporary index in dir with the entries that fill writes.
func buildIndex(dir string, fill func(write func(entry) error) error) (index, error) {
	w, err := newIndexWriter(dir)
	if err != nil {
		return index{}, err
	}
	defer w.close()
	if err := fill(w.write); err != nil {
		return index{}, err
	}
	return w.finish()
}
