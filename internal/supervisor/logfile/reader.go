package logfile

import (
	"iter"
	"slices"
)

// Reader goes through the lines of a History, with rests in which it holds no file open. In a compressed file it goes on where it was, for which it keeps some
// 100 KB: to come there again it would have to read all that is before.
type Reader struct {
	history *History
	at      Place // the line with which it goes on; zero for the beginning

	packed *packed // of the file of that ID, if it is a compressed one
	id     uint64
	size   int64
}

// Reader returns one that begins at a line.
func (h *History) Reader(at Place) *Reader { return &Reader{history: h, at: at} }

// Lines yields the lines that come, until there are no more. The next call begins with the line at which the caller has ended this one.
func (r *Reader) Lines() iter.Seq2[Line, error] {
	return func(yield func(Line, error) bool) {
		h, from := r.history, Span{From: r.at}
		for i := range slices.Backward(h.files) {
			more := h.file(i, from, r.open, forth, func(l Line, err error) bool {
				if err == nil {
					r.at = l.Place
				}
				return yield(l, err)
			})
			if !more {
				if r.packed != nil {
					r.packed.rest(r.at.Offset)
				}
				return
			}
		}
		r.packed = nil
		r.history = &History{}
	}
}

func (r *Reader) open(f File) (*Content, error) {
	file, now, err := r.history.open(f)
	if err != nil {
		return nil, err
	}
	if now.packed && r.packed != nil && r.id == f.ID {
		r.packed.file = file
		return &Content{ReaderAt: r.packed, Size: r.size, file: file}, nil
	}
	c, err := r.history.content(file, now)
	if err != nil {
		return nil, err
	}
	r.packed = nil
	r.id = f.ID
	r.size = c.Size
	if p, ok := c.ReaderAt.(*packed); ok {
		p.keep = 2 * MaxLine // nobody goes back
		r.packed = p
	}
	return c, nil
}

// Forget gives up what it keeps.
func (r *Reader) Forget() { r.packed = nil }
