package logfile

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"math"
	"os"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/safepath"
)

// maxHole is how many numbers may be missing among the old files of a log: somebody may have deleted some.
const maxHole = 10

// History is a log with the older files that rotation has left beside it: path.1, path.2 …, packed ones (path.3.gz) too. It has what there was
// when it was opened; files that are renamed meanwhile are found again.
type History struct {
	path    string
	files   []File // newest first
	longest int    // line that stays whole
}

// Formatted says that a Format has written the lines: one of up to MaxLine stays whole with what was added. A character takes six bytes in JSON at most.
func (h *History) Formatted() { h.longest = 7 * MaxLine }

// File is one file of a History.
type File struct {
	ID      uint64    // stays when the file is renamed
	Changed time.Time // when it was written last
	number  int       // at the time of OpenHistory; 0 is the log itself
	packed  bool
	marked  bool   // by the Compressor that has made it
	size    int64  // when it is not packed; 0 for one that is not marked
	mode    uint32 // as in stat(2)
}

// Place is a byte in a History. The zero value stands for its beginning or its end.
type Place struct {
	File   uint64 // ID of the file
	Offset int64
}

// OpenHistory looks at which files there are of a log. /dev/null has none. When there is no file at all, the error is fs.ErrNotExist.
func OpenHistory(path string) (*History, error) {
	h := &History{path: path, longest: MaxLine}
	if path == os.DevNull {
		return h, nil
	}
	for f := range h.look {
		if f.number == 0 && f.mode&unix.S_IFMT != unix.S_IFREG {
			return nil, fmt.Errorf("%s is not a regular file", path)
		}
		// One that is there twice was renamed between two looks, or is about to be replaced by its compressed form.
		if !slices.ContainsFunc(h.files, f.same) {
			h.files = append(h.files, f)
		}
	}
	if len(h.files) == 0 || h.files[0].number != 0 {
		if refused := safepath.Check(path, safepath.Read); refused != nil {
			return nil, &fs.PathError{Op: "open", Path: path, Err: refused}
		}
	}
	if len(h.files) == 0 {
		return nil, &fs.PathError{Op: "open", Path: path, Err: fs.ErrNotExist}
	}
	return h, nil
}

// look yields the log and its old files, the newest first, as they are found.
func (h *History) look(yield func(File) bool) {
	for n, last := 0, 0; n <= last+maxHole; n++ {
		for _, packed := range []bool{false, true} {
			f, err := h.find(n, packed)
			if err != nil || n > 0 && f.mode&unix.S_IFMT != unix.S_IFREG {
				continue
			}
			last = n
			if !yield(f) {
				return
			}
		}
	}
}

// find looks at one file.
func (h *History) find(number int, packed bool) (File, error) {
	name := h.name(File{number: number, packed: packed})
	f, err := identifyPath(name)
	f.number = number
	f.packed = packed
	if err == nil && packed {
		if file, _, err := openRegular(name); err == nil {
			f.readMark(file)
			file.Close()
		}
	}
	return f, err
}

// isMarked reports whether there is a compressed file of that number that a Compressor has made.
func (h *History) isMarked(number int) bool {
	f, err := h.find(number, true)
	return err == nil && f.marked
}

// name is the path of a file.
func (h *History) name(f File) string {
	name := numbered(h.path, f.number)
	if f.packed {
		name += ".gz"
	}
	return name
}

// Files returns the files, newest first.
func (h *History) Files() []File { return h.files }

// Index is the place of a file among Files, -1 for one that is not there any more.
func (h *History) Index(id uint64) int {
	return slices.IndexFunc(h.files, func(f File) bool { return f.ID == id })
}

// Content is a file of a History that is being read; a packed one reads as if it was not. Size is what it had when it was opened.
type Content struct {
	io.ReaderAt
	Size int64
	file *os.File
}

// Close closes the file.
func (c *Content) Close() error { return c.file.Close() }

// Open opens a file, whatever its number is by now, and whether it was compressed meanwhile.
func (h *History) Open(f File) (*Content, error) {
	file, now, err := h.open(f)
	if err != nil {
		return nil, err
	}
	return h.content(file, now)
}

// openWhole is Open for a caller that begins at the end: a damaged file ends sooner than its Compressor has noted.
func (h *History) openWhole(f File) (*Content, error) {
	file, now, err := h.open(f)
	if err != nil {
		return nil, err
	}
	now.marked = false
	return h.content(file, now)
}

// open returns the file, and where it is now.
func (h *History) open(f File) (*os.File, File, error) {
	for now := range h.search(f) {
		if !now.same(f) {
			continue
		}
		file, size, err := openRegular(h.name(now))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, now, err
		}
		if !now.is(file) { // it was renamed right then
			file.Close()
			continue
		}
		if !now.packed {
			now.size = size
		}
		return file, now, nil
	}
	return nil, f, &fs.PathError{Op: "open", Path: h.name(f), Err: fs.ErrNotExist}
}

// search looks first where a file was, then at all.
func (h *History) search(f File) iter.Seq[File] {
	return func(yield func(File) bool) {
		if now, err := h.find(f.number, f.packed); err != nil || yield(now) {
			h.look(yield)
		}
	}
}

// content is what an open file contains.
func (h *History) content(file *os.File, f File) (*Content, error) {
	if !f.packed {
		return &Content{ReaderAt: file, Size: f.size, file: file}, nil
	}
	p := &packed{file: file, keep: keepPacked}
	size := f.size
	err := error(nil)
	if !f.marked {
		size, err = p.size()
	}
	if err != nil {
		file.Close()
		return nil, fmt.Errorf("%s: %w", h.name(f), err)
	}
	return &Content{ReaderAt: p, Size: size, file: file}, nil
}

// Span is a part of a History, from the beginning of a line to the beginning of another. The zero value is all of it.
type Span struct{ From, To Place }

// in returns which part of the i-th file belongs to the span.
func (s Span) in(h *History, i int) (from, to int64) {
	to = math.MaxInt64
	switch at := h.Index(s.From.File); {
	case at == i:
		from = s.From.Offset
	case at >= 0 && at < i: // the file is older
		return 0, 0
	}
	switch at := h.Index(s.To.File); {
	case at == i:
		to = s.To.Offset
	case s.To != (Place{}) && (at < 0 || at > i): // the file is newer, as are all when that of the place is gone
		return 0, 0
	}
	return from, to
}
