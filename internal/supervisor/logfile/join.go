package logfile

import (
	"bytes"
	"slices"
)

// A Piece is the part of a line that lies in one file, without the newline.
type Piece struct {
	Position
	Length int64
}

// A joiner passes the lines of a History on to yield. A rotation happens after any chunk of output, so it can cut a line.
// If a file ends without a newline, the joiner therefore continues its last line with the first line of the next newer
// file, unless a file between them is missing or damaged, or the result would be overlong.
type joiner struct {
	history    *History
	isBackward bool
	yield      func(Line, error) bool

	// held is a line that the next file may complete. Its Text is a copy. Its pieces are nil if no line is held.
	held Line
	// hasYielded is true once yield was called.
	hasYielded bool
}

// add takes the next line of a file, with any carriage return. l.IsPartial must report whether the line ends its file
// without a newline. Like the other methods, add returns false if yield asked to stop.
func (j *joiner) add(l Line) (more bool) {
	if j.held.pieces != nil {
		older, newer := &j.held, &l
		if j.isBackward {
			older, newer = newer, older
		}
		if j.continues(older, newer) {
			l = Line{
				Position:  older.Position,
				Text:      slices.Concat(older.Text, newer.Text),
				IsPartial: newer.IsPartial,
				pieces:    slices.Concat(older.Pieces(), newer.Pieces()),
			}
			j.held = Line{}
		} else if !j.release(false) {
			return false
		}
	}
	if j.isBackward && l.Offset == 0 || !j.isBackward && l.IsPartial {
		l.Text, l.pieces = bytes.Clone(l.Text), slices.Clone(l.Pieces())
		j.held = l
		return true
	}
	return j.emit(l, false)
}

// continues reports whether newer is the rest of older.
func (j *joiner) continues(older, newer *Line) bool {
	h := j.history
	number := func(at Position) int { return h.files[h.Index(at.File)].number }
	return older.IsPartial && newer.Offset == 0 && number(older.LastPiece().Position) == number(newer.Position)+1 &&
		len(older.Text)+len(newer.Text) <= h.maxLineLen
}

// fail passes on the error of a file.
func (j *joiner) fail(err error) (more bool) {
	more = j.release(false) && j.yield(Line{}, err)
	j.hasYielded = true
	return more
}

// release passes on the held line, if there is one. isLast is true if all files have been read.
func (j *joiner) release(isLast bool) (more bool) {
	l := j.held
	j.held = Line{}
	return l.pieces == nil || j.emit(l, isLast)
}

func (j *joiner) emit(l Line, isLast bool) (more bool) {
	isNewest := j.isBackward && !j.hasYielded || !j.isBackward && isLast
	j.hasYielded = true
	l.IsPartial = l.IsPartial && isNewest
	if n := len(l.Text); n > 0 && l.Text[n-1] == '\r' {
		l.Text = l.Text[:n-1]
	}
	if len(l.pieces) == 1 {
		l.pieces = nil
	}
	return j.yield(l, nil)
}
