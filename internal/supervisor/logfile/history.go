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

	"github.com/supvisors/supvisors/internal/lib/safepath"
)

// maxGap is the largest step between the numbers of rotated files. Gaps occur when a user deletes some files.
const maxGap = 10

// A History is a log together with its rotated files: path.1, path.2, path.3.gz and so on. It lists the files
// that existed when it was opened, and finds them again if they are renamed later.
type History struct {
	path string
	// files is sorted newest first.
	files []File
	// maxLineLen is the length of the longest line that is returned unsplit.
	maxLineLen int
}

// SetFormatted declares that a Format wrote the log. It raises the line limit so that MaxLine bytes of text
// stay unsplit after formatting. JSON escaping expands a byte to at most six.
func (h *History) SetFormatted() { h.maxLineLen = 7 * MaxLine }

// File is one file of a History.
type File struct {
	// ID identifies the file and does not change when the file is renamed.
	ID uint64
	// Changed is the modification time.
	Changed time.Time
	// number is the rotation suffix at the time of OpenHistory. The current file has number 0.
	number       int
	isCompressed bool
	// hasOrigin reports that a Compressor created the file and recorded the original's ID and size in its
	// header.
	hasOrigin bool
	// size is the uncompressed size. For a compressed file, it is meaningful only if hasOrigin is set.
	size int64
	// mode is st_mode from stat(2).
	mode uint32
}

// A Position identifies a byte in a History. The zero value stands for the beginning or the end.
type Position struct {
	// File is the ID of the file that contains the byte.
	File   uint64
	Offset int64
}

// OpenHistory lists the files of a log. The history of /dev/null is empty. If no file exists, the error wraps
// fs.ErrNotExist.
func OpenHistory(path string) (*History, error) {
	h := &History{path: path, maxLineLen: MaxLine}
	if path == os.DevNull {
		return h, nil
	}
	for f := range h.scan {
		if f.number == 0 && f.mode&unix.S_IFMT != unix.S_IFREG {
			return nil, fmt.Errorf("%s is not a regular file", path)
		}
		// A file appears twice if it was renamed during the scan, or is about to be replaced by its compressed
		// copy.
		if !slices.ContainsFunc(h.files, f.hasSameContent) {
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

// scan yields the current file and the rotated files, newest first.
func (h *History) scan(yield func(File) bool) {
	for n, last := 0, 0; n <= last+maxGap; n++ {
		for _, packed := range []bool{false, true} {
			f, err := h.statFile(n, packed)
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

// statFile describes the plain or compressed file with the given rotation number.
func (h *History) statFile(number int, packed bool) (File, error) {
	name := h.name(File{number: number, isCompressed: packed})
	f, err := identifyPath(name)
	f.number = number
	f.isCompressed = packed
	if err == nil && packed {
		if file, _, err := openRegular(name); err == nil {
			f.readOrigin(file)
			file.Close()
		}
	}
	return f, err
}

// isCompressedByUs reports whether a Compressor created the .gz file with the given rotation number.
func (h *History) isCompressedByUs(number int) bool {
	f, err := h.statFile(number, true)
	return err == nil && f.hasOrigin
}

// name returns the path of a file.
func (h *History) name(f File) string {
	name := numbered(h.path, f.number)
	if f.isCompressed {
		name += ".gz"
	}
	return name
}

// Files returns the files, newest first.
func (h *History) Files() []File { return h.files }

// Index returns the index in Files of the file with the given ID, or -1 if the file is not in the history.
func (h *History) Index(id uint64) int {
	return slices.IndexFunc(h.files, func(f File) bool { return f.ID == id })
}

// Content is an open file of a History. Compressed files are decompressed transparently. Size is the
// uncompressed size at the time of opening.
type Content struct {
	io.ReaderAt
	Size int64
	file *os.File
}

// Close closes the file.
func (c *Content) Close() error { return c.file.Close() }

// Open opens a file, even if it has been renumbered or compressed since OpenHistory.
func (h *History) Open(f File) (*Content, error) {
	file, current, err := h.open(f)
	if err != nil {
		return nil, err
	}
	return h.content(file, current)
}

// openMeasured is like Open, but measures the size of a compressed file instead of trusting its header.
// Backward reading needs the real size, because a damaged file ends early.
func (h *History) openMeasured(f File) (*Content, error) {
	file, current, err := h.open(f)
	if err != nil {
		return nil, err
	}
	current.hasOrigin = false
	return h.content(file, current)
}

// open opens a file and also returns its current description.
func (h *History) open(f File) (*os.File, File, error) {
	for current := range h.search(f) {
		if !current.hasSameContent(f) {
			continue
		}
		file, size, err := openRegular(h.name(current))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, current, err
		}
		// The file may have been renamed between the search and the open.
		if !current.matches(file) {
			file.Close()
			continue
		}
		if !current.isCompressed {
			current.size = size
		}
		return file, current, nil
	}
	return nil, f, &fs.PathError{Op: "open", Path: h.name(f), Err: fs.ErrNotExist}
}

// search yields the file at the last known name of f, and then all files of the log.
func (h *History) search(f File) iter.Seq[File] {
	return func(yield func(File) bool) {
		if current, err := h.statFile(f.number, f.isCompressed); err != nil || yield(current) {
			h.scan(yield)
		}
	}
}

// content wraps an open file in a Content. It closes the file on error.
func (h *History) content(file *os.File, f File) (*Content, error) {
	if !f.isCompressed {
		return &Content{ReaderAt: file, Size: f.size, file: file}, nil
	}
	p := &gzipReader{file: file, windowSize: gzipWindow}
	size := f.size
	err := error(nil)
	if !f.hasOrigin {
		size, err = p.size()
	}
	if err != nil {
		file.Close()
		return nil, fmt.Errorf("%s: %w", h.name(f), err)
	}
	return &Content{ReaderAt: p, Size: size, file: file}, nil
}

// A Span is a range of whole lines in a History. The zero value covers the entire history.
type Span struct{ From, To Position }

// offsetsIn returns the byte range of the i-th file that lies within the span.
func (s Span) offsetsIn(h *History, i int) (from, to int64) {
	to = math.MaxInt64
	switch at := h.Index(s.From.File); {
	case at == i:
		from = s.From.Offset
	case at >= 0 && at < i: // The file is older than the start of the span.
		return 0, 0
	}
	switch at := h.Index(s.To.File); {
	case at == i:
		to = s.To.Offset
	// The file is newer than the end of the span. That is true of all files if the end's file was deleted.
	case s.To != (Position{}) && (at < 0 || at > i):
		return 0, 0
	}
	return from, to
}
