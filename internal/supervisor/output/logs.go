package output

import (
	"container/heap"
	"context"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/supervisor/logfile"
)

const (
	// maxHeld is how much of all logs is held in memory while they are merged, in bytes.
	maxHeld = 16 << 20
	// lineSize is what a line takes beside its text.
	lineSize = 150
	// maxKept is how many logs go on within a compressed file. Others read it from its beginning each time.
	maxKept = 256
)

// Logs are those of a node.
type Logs struct {
	Node    string
	Marks   *logfile.Marks
	Sources []Source
}

// Each yields the lines that are wanted, oldest first. Lines without a time come before all others, by the names of their processes.
func (l *Logs) Each(ctx context.Context, q Query, yield func(*Line) error) error {
	sources := slices.DeleteFunc(slices.Clone(l.Sources), func(s Source) bool {
		return !q.Names.Has(s.Name) || q.Stream != "" && q.Stream != s.Stream || s.Path == ""
	})
	if q.Most >= 0 {
		return l.newest(ctx, sources, q, yield)
	}
	return l.all(ctx, sources, q, yield)
}

// newest goes through each log from its end, as far as it may have one of the newest lines.
func (l *Logs) newest(ctx context.Context, sources []Source, q Query, yield func(*Line) error) error {
	if q.Most == 0 && q.Begun == nil {
		return nil
	}
	var found []Line // sorted, oldest first
	for _, s := range sources {
		own, failures, err := l.newestOf(ctx, s, &q, found)
		if err != nil {
			return err
		}
		for _, failure := range failures {
			if err := yield(l.missing(failure)); err != nil {
				return err
			}
		}
		found = append(found, own...)
		slices.SortStableFunc(found, byTime)
		found = found[max(0, len(found)-q.Most):]
	}
	for i := range found {
		if err := yield(&found[i]); err != nil {
			return err
		}
	}
	return nil
}

// newestOf returns the lines of a log that may be among the newest ones, and why some cannot be read.
func (l *Logs) newestOf(
	ctx context.Context, s Source, q *Query, found []Line,
) (own []Line, failures []error, err error) {
	h, err := s.open()
	if err != nil {
		return nil, []error{err}, nil
	}
	if h == nil {
		return nil, nil, nil
	}
	f := l.finder(s, q)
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
		one, wanted := f.line(line)
		if f.b.until != "" && one.Time > f.b.until {
			continue
		}
		if one.Time < f.b.since || len(own) == q.Most || len(found) == q.Most && one.Time < found[0].Time {
			break
		}
		if wanted {
			own = append(own, one)
		}
	}
	slices.Reverse(own)
	return own, failures, nil
}

// missing tells in place of lines why they cannot be read. No process has written it, so that it has no name.
func (l *Logs) missing(err error) *Line {
	return &Line{Node: l.Node, Text: "(lines are missing: " + err.Error() + ")"}
}

func byTime(a, b Line) int { return strings.Compare(a.Time, b.Time) }

// all merges the logs from their beginning.
func (l *Logs) all(ctx context.Context, sources []Source, q Query, yield func(*Line) error) error {
	room := maxHeld / max(len(sources), 1)
	m := &merge{}
	for i, s := range sources {
		r, err := l.read(i, s, &q)
		if err != nil {
			r = &reader{held: []Line{*l.missing(err)}, over: true}
		}
		if r == nil {
			continue
		}
		if first, err := r.next(ctx, room); err != nil {
			return err
		} else if first != nil {
			m.readers = append(m.readers, r)
		}
	}
	heap.Init(m)
	for len(m.readers) > 0 && ctx.Err() == nil {
		r := m.readers[0]
		line := r.held[0]
		r.held = r.held[1:]
		if next, err := r.next(ctx, room); err != nil {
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

// merge is a heap of readers by the times of their next lines.
type merge struct{ readers []*reader }

func (m *merge) Len() int { return len(m.readers) }

func (m *merge) Less(i, j int) bool {
	a, b := m.readers[i], m.readers[j]
	if a.held[0].Time != b.held[0].Time {
		return a.held[0].Time < b.held[0].Time
	}
	return a.number < b.number
}

func (m *merge) Swap(i, j int) { m.readers[i], m.readers[j] = m.readers[j], m.readers[i] }

func (m *merge) Push(any) {} // none comes later

func (m *merge) Pop() any {
	m.readers = m.readers[:len(m.readers)-1]
	return nil
}
