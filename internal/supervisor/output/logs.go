package output

import (
	"container/heap"
	"context"

	"github.com/supvisors/supvisors/internal/supervisor/logfile"
)

const (
	// maxBuffered limits the bytes that are buffered for all logs together during a merge.
	maxBuffered = 16 << 20
	// maxBatch limits the bytes that are buffered for one log, and the bytes of the newest lines that are kept in memory.
	maxBatch = 2 << 20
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
	// Scope is nil if the reader may see all processes.
	Scope *Scope
}

// Each yields the matching lines, oldest first. Lines without a time come first, ordered by process name.
// yield must not keep the pointer.
func (l *Logs) Each(ctx context.Context, q Query, yield func(*Line) error) error {
	sources := l.files(&q)
	if q.Limit >= 0 {
		return l.yieldNewest(ctx, sources, q, yield)
	}
	return l.yieldAll(ctx, sources, q, yield)
}

// errorLine returns a placeholder for lines that cannot be read. It has no process name, because no process
// wrote it.
func (l *Logs) errorLine(err error) *Line {
	return &Line{Node: l.Node, Text: "(lines are missing: " + err.Error() + ")"}
}

// sizeOf estimates the memory of lines in bytes.
func sizeOf(lines ...Line) (size int) {
	for i := range lines {
		size += len(lines[i].Text) + lineOverhead
	}
	return size
}

// yieldAll merges the logs and yields all matching lines.
func (l *Logs) yieldAll(ctx context.Context, sources []*file, q Query, yield func(*Line) error) error {
	var readers []*reader
	for i, s := range sources {
		h, err := s.open()
		if err != nil {
			readers = append(readers, &reader{buffered: []Line{*l.errorLine(err)}, isDone: true})
		} else if h != nil {
			readers = append(readers, l.newReaderAt(i, s, h, startPosition(h, l.Marks.Read(s.paths...), q.Since), &q))
		}
	}
	return yieldMerged(ctx, readers, yield)
}

// yieldMerged yields the lines of all readers, oldest first.
func yieldMerged(ctx context.Context, readers []*reader, yield func(*Line) error) error {
	budget := min(maxBuffered/max(len(readers), 1), maxBatch)
	m := &readerHeap{}
	for _, r := range readers {
		if first, err := r.peek(ctx, budget); err != nil {
			return err
		} else if first != nil {
			m.readers = append(m.readers, r)
		}
	}
	heap.Init(m)
	var line Line // Inside the loop, it would be allocated for each line.
	for len(m.readers) > 0 && ctx.Err() == nil {
		r := m.readers[0]
		line = r.buffered[0]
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
