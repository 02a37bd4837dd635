package output

import (
	"context"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/supervisor/logfile"
)

// A tail is the end of one log, with the lines that may be among the newest of all logs.
type tail struct {
	log     *file
	history *logfile.History
	// start is the position of the oldest matching line, and count is the number of matching lines from there on.
	start logfile.Position
	count int
}

// A newestSearch finds the newest matching lines of several logs. It reads each log backwards only as far as necessary.
// It keeps the lines while they fit into maxBatch. From then on it only counts them, and they must be read again.
type newestSearch struct {
	logs *Logs
	q    *Query

	tails []tail
	// total is the number of lines in all tails.
	total int
	// floor is a time before which no line can be among the newest.
	floor string
	// lines holds the best candidates so far, oldest first. It is nil once isTooLarge is true.
	lines      []Line
	isTooLarge bool
	// failures holds a notice for each unreadable file.
	failures []Line
}

// yieldNewest yields the newest matching lines. Its memory does not grow with q.Limit.
func (l *Logs) yieldNewest(ctx context.Context, sources []*file, q Query, yield func(*Line) error) error {
	if q.Limit == 0 && q.OnPartial == nil {
		return nil
	}
	s := &newestSearch{logs: l, q: &q}
	for _, log := range sources {
		if err := s.scan(ctx, log); err != nil {
			return err
		}
	}
	if q.OnCount != nil {
		q.OnCount(min(s.total, q.Limit))
	}
	for _, line := range slices.Concat(s.failures, s.lines) {
		if err := yield(&line); err != nil {
			return err
		}
	}
	if s.isTooLarge {
		return s.reread(ctx, yield)
	}
	return nil
}

// scan adds the tail of a log to the search.
func (s *newestSearch) scan(ctx context.Context, log *file) error {
	h, err := log.open()
	if err != nil {
		s.failures = append(s.failures, *s.logs.errorLine(err))
	}
	if h == nil {
		return nil
	}
	t, f := tail{log: log, history: h}, s.logs.newFilter(log, h, s.q)
	var lines []Line
	seen, size, oldest := 0, sizeOf(s.lines...), ""
	for raw, err := range h.LinesBack(logfile.Span{}) {
		seen++
		if seen%1024 == 0 && ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil {
			s.failures = append(s.failures, *s.logs.errorLine(err))
			continue
		}
		line, wanted := f.convert(raw)
		if f.b.until != "" && line.Time > f.b.until {
			continue
		}
		if f.latest < f.b.since || f.latest < s.floor || t.count == s.q.Limit {
			break
		}
		if !wanted {
			continue
		}
		t.start, oldest = raw.Position, line.Time
		t.count++
		if !s.isTooLarge {
			lines = append(lines, line)
			size += sizeOf(line)
		}
		if size > maxBatch {
			s.isTooLarge, s.lines, lines = true, nil, nil
		}
	}
	if t.count > 0 {
		slices.Reverse(lines)
		s.add(t, lines, oldest)
	}
	return nil
}

// add records a tail that is not empty, its lines as far as they are kept, and the time of its first line.
func (s *newestSearch) add(t tail, lines []Line, oldest string) {
	s.tails = append(s.tails, t)
	s.total += t.count
	s.lines = append(s.lines, lines...)
	slices.SortStableFunc(s.lines, func(a, b Line) int { return strings.Compare(a.Time, b.Time) })
	s.lines = s.lines[max(0, len(s.lines)-s.q.Limit):]
	if len(s.lines) == s.q.Limit {
		s.floor = s.lines[0].Time
	} else if t.count == s.q.Limit {
		s.floor = max(s.floor, oldest)
	}
}

// reread merges the tails from the disk, and yields their newest lines. It omits lines that were written after the scan.
func (s *newestSearch) reread(ctx context.Context, yield func(*Line) error) error {
	var readers []*reader
	for i, t := range s.tails {
		r := s.logs.newReaderAt(i, t.log, t.history, t.start, s.q)
		r.remaining = t.count
		readers = append(readers, r)
	}
	surplus := s.total - s.q.Limit
	return yieldMerged(ctx, readers, func(line *Line) error {
		switch {
		case line.IsNotice() && slices.Contains(s.failures, *line):
			return nil
		case !line.IsNotice() && surplus > 0:
			surplus--
			return nil
		}
		return yield(line)
	})
}
