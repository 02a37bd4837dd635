package logfile

import (
	"errors"
	"io/fs"
	"math"
	"slices"
	"time"
)

// Between returns the part of the history that was written between two times, of which either may be zero for no bound. Where lines begin with
// their time, it goes by that: a line without one belongs to the line before it. Where they do not, exact is false, and it goes by the times when
// the files were written last, so that it may be larger than what was asked for.
func (h *History) Between(since, until time.Time) (s Span, exact bool) {
	exact = true
	bound := func(t time.Time, end bool) Place {
		last := Place{}
		for _, f := range slices.Backward(h.files) {
			if f.Changed.Before(t) {
				last = Place{File: f.ID, Offset: math.MaxInt64}
				continue // all of it is older
			}
			offset, known, err := h.seek(f, t, end)
			switch {
			case errors.Is(err, fs.ErrNotExist):
				continue // rotated away meanwhile
			case err == nil:
				exact = exact && known
			case end: // the file belongs to the span, so that the reader gets the error
				offset = math.MaxInt64
			}
			return Place{File: f.ID, Offset: offset}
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

// maxUnstamped is how much is looked through for a line with a time, in bytes.
const maxUnstamped = 1 << 20

// seek returns where the first line of a time or a later one begins. Where that is not known, it is the last place that is possible for the end of
// a span, else the first one.
func (h *History) seek(f File, t time.Time, end bool) (offset int64, known bool, err error) {
	c, err := h.Open(f)
	if err != nil {
		return 0, false, err
	}
	defer c.Close()
	// Lines before low are older, that at found is not. What is sought is found, or between low and high.
	low := int64(0)
	high := c.Size
	found := c.Size
	// look goes through the lines that begin between two offsets up to one with a time, or up to one that is not older.
	look := func(from, to int64, older bool) (at int64, newer, ok bool) {
		err = forth(c, from, c.Size, MaxLine, func(line int64, text []byte) bool {
			if line == from && from != low { // the rest of one
				return true
			}
			stamp, stamped := Stamp(text, f.Changed)
			if stamped {
				at, newer, ok = line, !stamp.Before(t), true
			}
			return line <= to && !(stamped && (newer || !older))
		})
		return at, newer, ok
	}
	for high-low > block {
		middle := low + (high-low)/2
		at, newer, ok := look(middle, min(high, middle+maxUnstamped), false)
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
	at, newer, ok := look(low, high, true)
	if newer {
		found = at
	}
	known = ok || found < c.Size
	if !known && !end {
		found = 0
	}
	return found, known, err
}
