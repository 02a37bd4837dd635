package logfile

import (
	"errors"
	"io/fs"
	"math"
	"slices"
	"time"
)

// Between returns the span that was written between two times. A zero time means no bound.
//
// Between uses the timestamps at the start of lines, and a line without a timestamp belongs to the preceding
// line. If there are no timestamps, it uses the modification times of the files. Then exact is false and the
// span may be larger than requested.
func (h *History) Between(since, until time.Time) (s Span, exact bool) {
	exact = true
	bound := func(t time.Time, end bool) Position {
		last := Position{}
		for _, f := range slices.Backward(h.files) {
			if f.Changed.Before(t) {
				last = Position{File: f.ID, Offset: math.MaxInt64}
				// The whole file is older than t.
				continue
			}
			offset, known, err := h.seekTime(f, t, end)
			switch {
			case errors.Is(err, fs.ErrNotExist):
				// Rotation has deleted the file in the meantime.
				continue
			case err == nil:
				exact = exact && known
			// Include the unreadable file in the span, so that the caller sees the error when reading it.
			case end:
				offset = math.MaxInt64
			}
			return Position{File: f.ID, Offset: offset}
		}
		return last
	}
	if !since.IsZero() {
		s.From = bound(since, false)
	}
	if !until.IsZero() {
		s.To = bound(until, true)
	}
	return s, exact
}

// maxUnstamped is how many bytes are searched for a line with a timestamp before giving up.
const maxUnstamped = 1 << 20

// seekTime returns the offset of the first line whose timestamp is not before t. If the offset cannot be
// determined, it returns the last possible offset if end is set, and the first possible offset otherwise.
func (h *History) seekTime(f File, t time.Time, end bool) (offset int64, known bool, err error) {
	c, err := h.Open(f)
	if err != nil {
		return 0, false, err
	}
	defer c.Close()
	// This is a binary search. Lines before low are older than t, and the line at found is not. The result is
	// either found or lies between low and high.
	low := int64(0)
	high := c.Size
	found := c.Size
	// probe scans the lines between two offsets and stops at the first timestamp. If older is set, it continues
	// past timestamps before t.
	probe := func(from, to int64, older bool) (at int64, newer, ok bool) {
		err = scanForward(c, from, c.Size, MaxLine, func(line int64, text []byte) bool {
			// Skip the first line, because the scan may have started in its middle.
			if line == from && from != low {
				return true
			}
			stamp, stamped := ParseTimestamp(text, f.Changed)
			if stamped {
				at, newer, ok = line, !stamp.Before(t), true
			}
			return line <= to && !(stamped && (newer || !older))
		})
		return at, newer, ok
	}
	for high-low > blockSize {
		middle := low + (high-low)/2
		at, newer, ok := probe(middle, min(high, middle+maxUnstamped), false)
		switch {
		case err != nil:
			return 0, false, err
		case ok && newer:
			found = at
			high = middle
		case ok:
			low = at
		case high <= middle+maxUnstamped:
			high = middle
		case end:
			return found, false, nil
		default:
			return low, false, nil
		}
	}
	at, newer, ok := probe(low, high, true)
	if newer {
		found = at
	}
	known = ok || found < c.Size
	if !known && !end {
		found = 0
	}
	return found, known, err
}
