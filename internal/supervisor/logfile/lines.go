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
	// MaxLine is the maximum line length in bytes. Longer lines are split.
	MaxLine = 1 << 20
	// blockSize is the number of bytes that are read at a time.
	blockSize = 64 << 10
)

// Line is a line of a log.
type Line struct {
	// Position is where the line starts.
	Position
	// Text excludes the line ending. It is valid only until the next line is yielded.
	Text []byte
	// IsPartial reports that this is the newest line of the span, and that its file ends before its newline.
	IsPartial bool
	// pieces is nil unless a rotation has cut the line.
	pieces []Piece
}

// Pieces returns where the line is stored, oldest piece first. There are several only if a rotation has cut the line.
func (l *Line) Pieces() []Piece {
	if l.pieces != nil {
		return l.pieces
	}
	return []Piece{l.LastPiece()}
}

// LastPiece returns the last element of Pieces.
func (l *Line) LastPiece() Piece {
	if l.pieces != nil {
		return l.pieces[len(l.pieces)-1]
	}
	return Piece{Position: l.Position, Length: int64(len(l.Text))}
}

// IsCut reports whether the line has several pieces.
func (l *Line) IsCut() bool { return l.pieces != nil }

// Lines yields the lines of a span, oldest first. If a file cannot be read completely, Lines yields an error
// that names it and continues with the next file. It keeps one file open and uses a few times MaxLine of
// memory, plus a few MiB for a compressed file.
func (h *History) Lines(s Span) iter.Seq2[Line, error] {
	return func(yield func(Line, error) bool) {
		h.yieldForward(s, h.Open, yield)
	}
}

// yieldForward yields the lines of a span, oldest first. It returns false if yield asked to stop.
func (h *History) yieldForward(s Span, open func(File) (*Content, error), yield func(Line, error) bool) (more bool) {
	j := &joiner{history: h, yield: yield}
	for i := range slices.Backward(h.files) {
		if !h.yieldFileLines(i, s, open, scanForward, j) {
			return false
		}
	}
	return j.release(true)
}

// LinesBack yields the same lines as Lines, newest first.
func (h *History) LinesBack(s Span) iter.Seq2[Line, error] {
	return func(yield func(Line, error) bool) {
		j := &joiner{history: h, isBackward: true, yield: yield}
		for i := range h.files {
			if !h.yieldFileLines(i, s, h.openMeasured, scanBackward, j) {
				return
			}
		}
		j.release(true)
	}
}

// A lineScanner yields the lines between two offsets until yield returns false. It splits overlong lines.
type lineScanner func(r io.ReaderAt, from, to int64, maxLineLen int, yield func(at int64, text []byte) bool) error

// yieldFileLines passes to j the lines of a span that are in the i-th file. It returns false if j asked to stop.
func (h *History) yieldFileLines(i int, s Span, open func(File) (*Content, error), lines lineScanner, j *joiner) (more bool) {
	from, to := s.offsetsIn(h, i)
	if from >= to {
		return true
	}
	c, err := open(h.files[i])
	if errors.Is(err, fs.ErrNotExist) {
		// The file was rotated away or cleared in the meantime.
		return true
	}
	if err != nil {
		return j.fail(err)
	}
	defer c.Close()
	if !c.reportDamage(j.fail) {
		return false
	}
	more = true
	to = min(to, c.Size)
	if from < to {
		err = lines(c, from, to, h.maxLineLen, func(at int64, text []byte) bool {
			more = j.add(Line{
				Position:  Position{File: h.files[i].ID, Offset: at},
				Text:      text,
				IsPartial: at+int64(len(text)) == c.Size && !c.isDamaged(),
			})
			return more
		})
	}
	if err != nil && more {
		more = j.fail(err)
	}
	return more && c.reportDamage(j.fail)
}

// scanForward is a lineScanner that goes from the first line to the last.
func scanForward(r io.ReaderAt, from, to int64, maxLineLen int, yield func(int64, []byte) bool) error {
	buffer := make([]byte, 2*blockSize)
	// buffer[start:end] has been read but not yet yielded. It starts at the beginning of a line.
	start, end := 0, 0
	for unscanned := 0; ; {
		for {
			i := bytes.IndexByte(buffer[unscanned:end], '\n')
			if i < 0 {
				break
			}
			i += unscanned
			if !yield(from, buffer[start:i]) {
				return nil
			}
			from += int64(i + 1 - start)
			start = i + 1
			unscanned = i + 1
		}
		// A line of exactly the maximum length is not split, because the next byte may be its newline.
		if end-start > maxLineLen {
			if !yield(from, buffer[start:start+maxLineLen]) {
				return nil
			}
			start += maxLineLen
			from += int64(maxLineLen)
		}
		rest := buffer[start:end]
		if len(rest)+blockSize > len(buffer) {
			buffer = make([]byte, 2*(len(rest)+blockSize))
		}
		start = 0
		end = copy(buffer, rest)
		unscanned = end
		next := from + int64(end)
		n, err := r.ReadAt(buffer[end:end+int(min(blockSize, to-next))], next)
		if err != nil && err != io.EOF {
			return err
		}
		// The range is exhausted, or the file has shrunk in the meantime.
		if n == 0 {
			if end > 0 {
				yield(from, buffer[:end])
			}
			return nil
		}
		end += n
	}
}

// scanBackward is a lineScanner that goes from the last line to the first.
func scanBackward(r io.ReaderAt, from, to int64, maxLineLen int, yield func(int64, []byte) bool) error {
	buffer := make([]byte, 2*blockSize)
	// buffer[start:end] has been read but not yet yielded. It stops at the end of a line.
	start, end := len(buffer), len(buffer)
	// This flag is set if a newline follows buffer[:end], in which case even an empty line is yielded.
	endsInNewline := false
	for unscanned := start; ; {
		for {
			i := start + bytes.LastIndexByte(buffer[start:unscanned], '\n')
			if i < start {
				break
			}
			if (endsInNewline || i+1 < end) && !yield(to+int64(i+1-start), buffer[i+1:end]) {
				return nil
			}
			end = i
			unscanned = i
			endsInNewline = true
		}
		if i := end - maxLineLen; i >= start {
			if !yield(to+int64(i-start), buffer[i:end]) {
				return nil
			}
			end = i
			endsInNewline = false
		}
		rest := buffer[start:end]
		if to <= from {
			if endsInNewline || len(rest) > 0 {
				yield(to, rest)
			}
			return nil
		}
		if len(rest)+blockSize > len(buffer) {
			buffer = make([]byte, 2*(len(rest)+blockSize))
		}
		end = len(buffer)
		unscanned = end - copy(buffer[end-len(rest):], rest)
		n := int(min(blockSize, to-from))
		start = unscanned - n
		if got, err := r.ReadAt(buffer[start:unscanned], to-int64(n)); got < n {
			// EOF means that the file has shrunk in the meantime.
			if err == io.EOF {
				return nil
			}
			return err
		}
		to -= int64(n)
	}
}
