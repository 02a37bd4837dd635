package output

import (
	"container/heap"
	"context"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/supervisor/logfile"
)

const (
	// maxBuffered limits the bytes that are buffered for all logs together during a merge.
	maxBuffered = 16 << 20
	// lineOverhead estimates the memory in bytes that a Line needs in addition to its text.
	lineOverhead = 150
	// maxDecompressors is how many logs retain their decompressor state between batches. The others decompress
	// from the start each time.
	maxDecompressors = 256
)

// Logs is the set of process logs on one node.
type Logs struct {
	Node    string
	Marks   *logfile.TimeIndex
	Sources []Source
}

// Each yields the matching lines, oldest first. Lines without a time come first, ordered by process name.
func (l *Logs) Each(ctx context.Context, q Query, yield func(*Line) error) error {
	sources := l.files(&q)
	if q.Limit >= 0 {
		return l.yieldNewest(ctx, sources, q, yield)
	}
	return l.yieldAll(ctx, sources, q, yield)
}

// yieldNewest yields the newest matching lines. It reads each log backwards only as far as necessary.
func (l *Logs) yieldNewest(ctx context.Context, sources []*file, q Query, yield func(*Line) error) error {
	if q.Limit == 0 && q.OnPartial == nil {
		return nil
	}
	// found holds the best candidates so far, oldest first.
	var found []Line
	for _, s := range sources {
		lines, failures, err := l.newestOf(ctx, s, &q, found)
		if err != nil {
			return err
		}
		for _, failure := range failures {
			if err := yield(l.errorLine(failure)); err != nil {
				return err
			}
		}
		found = append(found, lines...)
		slices.SortStableFunc(found, byTime)
		found = found[max(0, len(found)-q.Limit):]
	}
	for i := range found {
		if err := yield(&found[i]); err != nil {
			return err
		}
	}
	return nil
}

// newestOf returns the lines of one log that may be among the newest, and the errors for unreadable files.
func (l *Logs) newestOf(
	ctx context.Context, s *file, q *Query, found []Line,
) (lines []Line, failures []error, err error) {
	h, err := s.open()
	if err != nil {
		return nil, []error{err}, nil
	}
	if h == nil {
		return nil, nil, nil
	}
	f := l.newFilter(s, h, q)
	seen := 0
	for line, err := range h.LinesBack(logfile.Span{}) {
		seen++
		if seen%1024 == 0 && ctx.Err() != nil {
			return nil, nil, ctx.Err()
		}
		if err != nil {
			failures = append(failures, err)
			continue
		}
		one, wanted := f.convert(line)
		if f.b.until != "" && one.Time > f.b.until {
			continue
		}
		if f.latest < f.b.since || len(lines) == q.Limit || len(found) == q.Limit && f.latest < found[0].Time {
			break
		}
		if wanted {
			lines = append(lines, one)
		}
	}
	slices.Reverse(lines)
	return lines, failures, nil
}

// errorLine returns a placeholder for lines that cannot be read. It has no process name, because no process
// wrote it.
func (l *Logs) errorLine(err error) *Line {
	return &Line{Node: l.Node, Text: "(lines are missing: " + err.Error() + ")"}
}

func byTime(a, b Line) int { return strings.Compare(a.Time, b.Time) }

// yieldAll merges the logs and yields all matching lines.
func (l *Logs) yieldAll(ctx context.Context, sources []*file, q Query, yield func(*Line) error) error {
	budget := maxBuffered / max(len(sources), 1)
	m := &readerHeap{}
	for i, s := range sources {
		r, err := l.newReader(i, s, &q)
		if err != nil {
			r = &reader{buffered: []Line{*l.errorLine(err)}, isDone: true}
		}
		if r == nil {
			continue
		}
		if first, err := r.peek(ctx, budget); err != nil {
			return err
		} else if first != nil {
			m.readers = append(m.readers, r)
		}
	}
	heap.Init(m)
	for len(m.readers) > 0 && ctx.Err() == nil {
		r := m.readers[0]
		line := r.buffered[0]
		r.buffered = r.buffered[1:]
		if next, err := r.peek(ctx, budget); err != nil {
			return err
		} else if next == nil {
			heap.Pop(m)
		} else {
			heap.Fix(m, 0)
		}
		if err := yield(&line); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// readerHeap orders readers by the time of their next line.
type readerHeap struct{ readers []*reader }

func (m *readerHeap) Len() int { return len(m.readers) }

func (m *readerHeap) Less(i, j int) bool {
	a, b := m.readers[i], m.readers[j]
	if a.buffered[0].Time != b.buffered[0].Time {
		return a.buffered[0].Time < b.buffered[0].Time
	}
	return a.number < b.number
}

func (m *readerHeap) Swap(i, j int) { m.readers[i], m.readers[j] = m.readers[j], m.readers[i] }

// Push is required by heap.Interface, but is never called.
func (m *readerHeap) Push(any) {}

func (m *readerHeap) Pop() any {
	m.readers = m.readers[:len(m.readers)-1]
	return nil
}
