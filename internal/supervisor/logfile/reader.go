package logfile

import "iter"

// A Reader iterates over the lines of a History and can pause without keeping a file open. While paused in a
// compressed file, it retains about 100 KB of decompressor state, so that it need not decompress from the start
// again.
type Reader struct {
	history *History
	// at is the line at which reading resumes. The zero value means the beginning.
	at Position

	// gzip is the decompressor of the file with the ID below, or nil if that file is not compressed.
	gzip *gzipReader
	id   uint64
	size int64
}

// Reader returns a Reader that starts at the given line.
func (h *History) Reader(at Position) *Reader { return &Reader{history: h, at: at} }

// Lines yields the remaining lines. If the caller stops early, the next call starts with the last line yielded.
func (r *Reader) Lines() iter.Seq2[Line, error] {
	return func(yield func(Line, error) bool) {
		more := r.history.yieldForward(Span{From: r.at}, r.open, func(l Line, err error) bool {
			if err == nil {
				r.at = l.Position
			}
			return yield(l, err)
		})
		if !more {
			if r.gzip != nil {
				r.gzip.suspend(r.at.Offset)
			}
			return
		}
		r.gzip = nil
		r.history = &History{}
	}
}

func (r *Reader) open(f File) (*Content, error) {
	file, current, err := r.history.open(f)
	if err != nil {
		return nil, err
	}
	if current.isCompressed && r.gzip != nil && r.id == f.ID {
		r.gzip.file = file
		return &Content{ReaderAt: r.gzip, Size: r.size, file: file}, nil
	}
	c, err := r.history.content(file, current)
	if err != nil {
		return nil, err
	}
	r.gzip = nil
	r.id = f.ID
	r.size = c.Size
	if p, ok := c.ReaderAt.(*gzipReader); ok {
		// A small window is enough, because a Reader only moves forward.
		p.windowSize = 2 * MaxLine
		r.gzip = p
	}
	return c, nil
}

// Release frees the retained decompressor state.
func (r *Reader) Release() { r.gzip = nil }
