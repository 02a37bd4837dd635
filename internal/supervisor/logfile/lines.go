package logfile

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"iter"
	"slices"
)

const (
	// MaxLine is the longest line that stays whole, in bytes. A longer one comes in pieces.
	MaxLine = 1 << 20
	// block is how much is read at a time.
	block = 64 << 10
)

// Line is a line of a log.
type Line struct {
	Place        // where it begins
	Text  []byte // without its end; it is the caller's until the next line
	Open  bool   // it has no end so far: it is the last one of the log
}

// Lines yields the lines of a span, the first one first. An error names a file that cannot be read, or not to its end; the next line comes from the next
// file. It holds one file open and at most a few MaxLine of memory, for a packed file some MiB more.
func (h *History) Lines(s Span) iter.Seq2[Line, error] {
	return func(yield func(Line, error) bool) {
		for i := range slices.Backward(h.files) {
			if !h.file(i, s, h.Open, forth, yield) {
				return
			}
		}
	}
}

// LinesBack yields the same lines as Lines, the last one first.
func (h *History) LinesBack(s Span) iter.Seq2[Line, error] {
	return func(yield func(Line, error) bool) {
		for i := range h.files {
			if !h.file(i, s, h.openWhole, back, yield) {
				return
			}
		}
	}
}

// walk yields the lines between two offsets, until yield returns false. What is longer than the longest comes in pieces.
type walk func(r io.ReaderAt, from, to int64, longest int, yield func(at int64, text []byte) bool) error

// file yields the lines of a span that are in the i-th file. It returns false when it was the last one.
func (h *History) file(
	i int, s Span, open func(File) (*Content, error), lines walk, yield func(Line, error) bool,
) (more bool) {
	from, to := s.in(h, i)
	if from >= to {
		return true
	}
	c, err := open(h.files[i])
	if errors.Is(err, fs.ErrNotExist) {
		return true // it was the oldest one, or cleared
	}
	if err != nil {
		return yield(Line{}, err)
	}
	defer c.Close()
	if !c.tellDamage(yield) {
		return false
	}
	more = true
	to = min(to, c.Size)
	if from < to {
		err = lines(c, from, to, h.longest, func(at int64, text []byte) bool {
			open := i == 0 && at+int64(len(text)) == c.Size
			more = yield(Line{
				Place: Place{File: h.files[i].ID, Offset: at},
				Text:  bytes.TrimSuffix(text, []byte("\r")),
				Open:  open,
			}, nil)
			return more
		})
	}
	if err != nil && more {
		more = yield(Line{}, err)
	}
	return more && c.tellDamage(yield)
}

// forth is a walk from the first line to the last one.
func forth(r io.ReaderAt, from, to int64, longest int, yield func(int64, []byte) bool) error {
	buffer := make([]byte, 2*block)
	start, end := 0, 0 // of what was read and not yielded, the beginning of a line
	for fresh := 0; ; {
		for {
			i := bytes.IndexByte(buffer[fresh:end], '\n')
			if i < 0 {
				break
			}
			i += fresh
			if !yield(from, buffer[start:i]) {
				return nil
			}
			from += int64(i + 1 - start)
			start = i + 1
			fresh = i + 1
		}
		if end-start > longest { // else its end may be the next byte
			if !yield(from, buffer[start:start+longest]) {
				return nil
			}
			start += longest
			from += int64(longest)
		}
		rest := buffer[start:end]
		if len(rest)+block > len(buffer) {
			buffer = make([]byte, 2*(len(rest)+block))
		}
		start = 0
		end = copy(buffer, rest)
		fresh = end
		next := from + int64(end)
		n, err := r.ReadAt(buffer[end:end+int(min(block, to-next))], next)
		if err != nil && err != io.EOF {
			return err
		}
		if n == 0 { // it may have become shorter meanwhile
			if end > 0 {
				yield(from, buffer[:end])
			}
			return nil
		}
		end += n
	}
}

// back is a walk from the last line to the first one.
func back(r io.ReaderAt, from, to int64, longest int, yield func(int64, []byte) bool) error {
	buffer := make([]byte, 2*block)
	start, end := len(buffer), len(buffer) // of what was read and not yielded, the end of a line
	whole := false                         // a line ends at end, be it empty
	for fresh := start; ; {
		for {
			i := start + bytes.LastIndexByte(buffer[start:fresh], '\n')
			if i < start {
				break
			}
			if (whole || i+1 < end) && !yield(to+int64(i+1-start), buffer[i+1:end]) {
				return nil
			}
			end = i
			fresh = i
			whole = true
		}
		if i := end - longest; i >= start {
			if !yield(to+int64(i-start), buffer[i:end]) {
				return nil
			}
			end = i
			whole = false
		}
		rest := buffer[start:end]
		if to <= from {
			if whole || len(rest) > 0 {
				yield(to, rest)
			}
			return nil
		}
		if len(rest)+block > len(buffer) {
			buffer = make([]byte, 2*(len(rest)+block))
		}
		end = len(buffer)
		fresh = end - copy(buffer[end-len(rest):], rest)
		n := int(min(block, to-from))
		start = fresh - n
		if got, err := r.ReadAt(buffer[start:fresh], to-int64(n)); got < n {
			if err == io.EOF { // it has become shorter meanwhile
				return nil
			}
			return err
		}
		to -= int64(n)
	}
}
