package output

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"math"
	"slices"
	"sort"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
)

// Source is the log of one stream of a process.
type Source struct {
	Name, Stream, Path string
	// Formatted reports that each line contains its own timestamp (option log_format).
	Formatted bool
	// App is empty outside an app.
	App string
	// NotBefore, if not empty, is a time in TimeFormat. Logs.Each omits older lines, and lines without a time.
	NotBefore string
}

// SourcesOf returns the logs of a process.
func SourcesOf(info *process.Info, spec *process.Spec) []Source {
	name := info.Namespec().String()
	stdout := Source{Name: name, Stream: "stdout", Path: info.StdoutLog, Formatted: spec.Stdout.Format != process.FormatRaw}
	stderr := Source{Name: name, Stream: "stderr", Path: info.StderrLog, Formatted: spec.Stderr.Format != process.FormatRaw}
	stdout.App, stderr.App = spec.App.Name, spec.App.Name
	// The stdout of an event listener carries the listener protocol, not log output.
	if spec.Listener {
		return []Source{stderr}
	}
	return []Source{stdout, stderr}
}

// open returns the history of the log, or nil if the log does not exist or cannot be read back.
func (s Source) open() (*logfile.History, error) {
	if !logfile.IsPersistent(s.Path) {
		return nil, nil
	}
	h, err := logfile.OpenHistory(s.Path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err == nil && s.Formatted {
		h.SetFormatted()
	}
	return h, err
}

// lineFilter converts the raw lines of a source to Lines and applies the query.
type lineFilter struct {
	log     *file
	history *logfile.History
	node    string
	index   *logfile.TimeIndex
	q       *Query
	b       bounds
	entries logfile.EntryParser

	// file is the ID of the file that contained the previous line.
	file  uint64
	marks []logfile.Mark
	// runs caches the result of Runs for markOfRuns.
	runs       logfile.Runs
	markOfRuns *logfile.Mark
	// changed is the modification time of that file.
	changed time.Time
	// beganLater is true if that file began after Query.Until, because the next older file was modified after that time.
	beganLater bool
	// cutoff is the offset in that file of the first output after Query.Until.
	cutoff int64
	// lineTime formats the times of lines, and boundTime the results of latestBefore.
	lineTime, boundTime timeFormatter
	// latest is the latest time at which the previous line can have been written. It is the time of that line, unless
	// no mark covers the line.
	latest string
}

func (l *Logs) newFilter(log *file, h *logfile.History, q *Query) lineFilter {
	return lineFilter{log: log, history: h, node: l.Node, index: l.Marks, q: q, b: q.bounds()}
}

// latestBefore returns the latest time at which the output before the i-th mark can have been written. The index after
// the last mark stands for the end of the file.
func (f *lineFilter) latestBefore(i int) time.Time {
	if i == len(f.marks) {
		return f.changed
	}
	return cmp.Or(f.marks[i].Changed, f.marks[i].Time)
}

// loadMarks reads the time marks of a file, unless it has just done so. The file was opened before, so the marks cover
// all data that will be read.
func (f *lineFilter) loadMarks(file uint64) {
	if file == f.file {
		return
	}
	f.file = file
	f.marks = f.index.Read(f.log.paths...)[file]
	files, at := f.history.Files(), f.history.Index(file)
	f.changed = files[at].Changed
	f.beganLater = !f.q.Until.IsZero() && at+1 < len(files) && files[at+1].Changed.After(f.q.Until)
	f.cutoff = math.MaxInt64
	if i := slices.IndexFunc(f.marks, func(m logfile.Mark) bool { return m.Time.After(f.q.Until) }); i >= 0 &&
		!f.q.Until.IsZero() {
		f.cutoff = f.marks[i].Offset
	}
}

// runAt returns the run of a mark that has the byte at an offset.
func (f *lineFilter) runAt(mark *logfile.Mark, offset int64) logfile.Run {
	if !mark.HasRuns() {
		return logfile.Run{Offset: mark.Offset, Author: mark.Author}
	}
	if f.markOfRuns != mark {
		f.markOfRuns, f.runs = mark, mark.Runs()
	}
	return f.runs.At(offset)
}

// convert returns a log line as a Line and reports whether it matches the query. The time is empty if no mark
// precedes the end of the line. For a line that does not match, only the time is meaningful.
//
// A line that no mark covers has no known author, and matches if it may have been written within the period. Such lines
// remain when the daemon is killed, and when logrotate copies or compresses a file.
func (f *lineFilter) convert(l logfile.Line) (line Line, wanted bool) {
	line = Line{Node: f.node, Name: f.log.Name, Stream: f.log.Stream}
	if f.log.Formatted {
		if e, ok := f.entries.Parse(l.Text); ok {
			line.Time = f.lineTime.format(e.Time)
			f.latest = line.Time
			line.PID = e.PID
			line.Text = e.Text
			isSelected := !f.log.isMixed
			if e.Name != "" {
				isSelected = f.log.attribute(&line, logfile.AuthorOf(e.Name, e.Stream), f.q)
			}
			return line, isSelected && line.Time >= f.log.NotBefore && f.q.wants(&line, f.b)
		}
	}
	// A line gets the time of its last byte, as it does in a Follower.
	last := l.LastPiece()
	f.loadMarks(last.File)
	end := last.Offset + last.Length
	next := sort.Search(len(f.marks), func(i int) bool { return f.marks[i].Offset > end })
	var mark *logfile.Mark
	if next > 0 {
		mark = &f.marks[next-1]
		line.Time = f.lineTime.format(mark.Time)
	}
	if mark != nil && mark.Covers(last.Offset) {
		f.latest = line.Time
		line.PID = mark.PID
		if !f.log.attribute(&line, f.runAt(mark, end).Author, f.q) {
			return line, false
		}
	} else {
		f.latest = max(line.Time, f.boundTime.format(f.latestBefore(next)))
	}
	if f.log.isMixed && !f.isInScope(&l) {
		return line, false
	}
	if f.q.OnPartial != nil {
		if text, isPartial := f.textAtUntil(&l); isPartial {
			partial := line
			partial.Text = string(text)
			if f.q.OnPartial(&partial) {
				return line, false
			}
		}
	}
	// The bounds of a line in a formatted log are too wide to be of use, because the lines around it have no marks.
	isInRange := f.b.contains(line.Time) || !f.log.Formatted && !f.beganLater && f.b.overlaps(line.Time, f.latest)
	if line.Time < f.log.NotBefore || !isInRange || !f.q.matches(l.Text) {
		return line, false
	}
	line.Text = string(l.Text)
	return line, true
}

// textAtUntil returns what had been written of a line at Query.Until, if the line had begun but not ended by then.
// It leaves the marks of the last piece loaded.
func (f *lineFilter) textAtUntil(l *logfile.Line) (text []byte, isPartial bool) {
	length, wasEnded := int64(0), true
	for _, p := range l.Pieces() {
		f.loadMarks(p.File)
		if wasEnded {
			length += min(max(f.cutoff-p.Offset, 0), p.Length)
			wasEnded = p.Offset+p.Length < f.cutoff
		}
	}
	return l.Text[:min(int(length), len(l.Text))], length > 0 && (l.IsPartial || !wasEnded)
}

// reader reads the matching lines of a source in batches. Between batches, it holds no open file and no marks.
type reader struct {
	log     *file
	history *logfile.History
	// number is the index of the source, which breaks ties between equal times.
	number int
	logs   *Logs
	q      *Query
	lines  *logfile.Reader
	// buffered holds the lines that have been read but not yet yielded.
	buffered []Line
	// batch is the array of buffered from its start, which the next batch reuses.
	batch []Line
	// remaining is how many more matching lines may be read.
	remaining int
	isDone    bool
}

// newReaderAt returns a reader for the matching lines of a log from a position on.
func (l *Logs) newReaderAt(number int, log *file, h *logfile.History, at logfile.Position, q *Query) *reader {
	return &reader{log: log, history: h, number: number, logs: l, q: q, lines: h.Reader(at), remaining: math.MaxInt}
}

// startPosition returns a position before which all lines are older than since.
func startPosition(h *logfile.History, all map[uint64][]logfile.Mark, since time.Time) logfile.Position {
	if since.IsZero() {
		return logfile.Position{}
	}
	// A file can be skipped only if all its lines are older, including those after its last mark. That is
	// certain if the next file starts with a mark that is not after since.
	begins := func(id uint64) bool {
		marks := all[id]
		return len(marks) > 0 && marks[0].Offset == 0 && !marks[0].Time.After(since)
	}
	files := h.Files()
	for i := len(files) - 1; i >= 0; i-- { // Start with the oldest file.
		// Allow a second of slack, because modification times are less precise than marks.
		if i > 0 && files[i].Changed.Before(since.Add(-time.Second)) {
			continue
		}
		marks := all[files[i].ID]
		if len(marks) == 0 {
			return lineStart(h, logfile.Position{File: files[i].ID})
		}
		if marks[len(marks)-1].Time.Before(since) && i > 0 && begins(files[i-1].ID) {
			continue
		}
		at := logfile.Position{File: files[i].ID}
		if j := sort.Search(len(marks), func(j int) bool { return !marks[j].Time.Before(since) }); j > 0 {
			at.Offset = marks[j-1].Offset
		}
		return lineStart(h, at)
	}
	return logfile.Position{}
}

// lineStart returns the start of the line that contains a position, which may be in an older file.
func lineStart(h *logfile.History, at logfile.Position) logfile.Position {
	for l, err := range h.LinesBack(logfile.Span{To: logfile.Position{File: at.File, Offset: at.Offset + 1}}) {
		if err == nil && (l.LastPiece().File == at.File || l.IsPartial) {
			return l.Position
		}
		break
	}
	return at
}

// peek returns the next line without consuming it, or nil at the end.
func (r *reader) peek(ctx context.Context, budget int) (*Line, error) {
	for len(r.buffered) == 0 && !r.isDone {
		if err := r.fill(ctx, budget); err != nil {
			return nil, err
		}
	}
	if len(r.buffered) == 0 {
		return nil, nil
	}
	return &r.buffered[0], nil
}

// fill reads the next batch of matching lines, up to about the given number of bytes.
func (r *reader) fill(ctx context.Context, budget int) error {
	f := r.logs.newFilter(r.log, r.history, r.q)
	r.buffered = r.batch[:0]
	r.isDone = true
	seen := 0
	for l, err := range r.lines.Lines() {
		if err != nil {
			r.buffered = append(r.buffered, *r.logs.errorLine(err))
			continue
		}
		seen++
		if seen%1024 == 0 && ctx.Err() != nil {
			return ctx.Err()
		}
		if budget <= 0 || r.remaining == 0 {
			r.isDone = r.remaining == 0
			break
		}
		if line, wanted := f.convert(l); wanted {
			r.buffered = append(r.buffered, line)
			r.remaining--
			budget -= sizeOf(line)
		}
	}
	r.batch = r.buffered
	if r.number >= maxDecompressors {
		r.lines.Release()
	}
	return nil
}
