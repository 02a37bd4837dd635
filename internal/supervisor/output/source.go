package output

import (
	"context"
	"errors"
	"io/fs"
	"math"
	"slices"
	"sort"
	"time"

	"github.com/supvisors/supvisors/internal/supervisor/logfile"
)

// Source is the log of one stream of a process.
type Source struct {
	Name, Stream, Path string
	Formatted          bool // its lines have their time with them (log_format)
}

// open looks at which files there are; nil for a log that there is not.
func (s Source) open() (*logfile.History, error) {
	if !logfile.Kept(s.Path) {
		return nil, nil
	}
	h, err := logfile.OpenHistory(s.Path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err == nil && s.Formatted {
		h.Formatted()
	}
	return h, err
}

// finder makes the lines of a source what is shown, and leaves out those that are not wanted.
type finder struct {
	Source
	node string
	all  *logfile.Marks
	q    *Query
	b    bounds

	file  uint64 // of the line before
	marks []logfile.Mark
	cut   int64 // where that begins in the file which is newer than the query
	last  *logfile.Mark
	time  string // of last
}

func (l *Logs) finder(s Source, q *Query) finder {
	return finder{Source: s, node: l.Node, all: l.Marks, q: q, b: q.bounds()}
}

// turnTo reads the marks of a file. It is open by now, so that all that is read of it has marks.
func (f *finder) turnTo(file uint64) {
	f.file, f.marks, f.cut = file, f.all.Read(f.Path)[file], math.MaxInt64
	if i := slices.IndexFunc(f.marks, func(m logfile.Mark) bool { return m.Time.After(f.q.Until) }); i >= 0 &&
		!f.q.Until.IsZero() {
		f.cut = f.marks[i].Offset
	}
}

// line returns a line as it is shown, and whether it is wanted. Without a mark before its end, nobody knows its time. Of one that does not match there is
// nothing but perhaps its time.
func (f *finder) line(l logfile.Line) (line Line, wanted bool) {
	line = Line{Node: f.node, Name: f.Name, Stream: f.Stream}
	if f.Formatted {
		if e, ok := logfile.ParseEntry(l.Text); ok {
			line.Time = at(e.Time)
			line.PID = e.PID
			line.Text = e.Text
			return line, f.q.wants(&line, f.b)
		}
	}
	if l.File != f.file {
		f.turnTo(l.File)
	}
	end := l.Offset + int64(len(l.Text)) // a line is as new as its end, here as in a Follower
	if i := sort.Search(len(f.marks), func(i int) bool { return f.marks[i].Offset > end }); i > 0 {
		if m := &f.marks[i-1]; m != f.last {
			f.last, f.time = m, at(m.Time)
		}
		line.Time = f.time
		line.PID = f.last.PID
	}
	if f.q.Begun != nil && l.Offset < f.cut && (l.Open || end >= f.cut) {
		line.Text = string(l.Text[:min(int64(len(l.Text)), f.cut-l.Offset)])
		if f.q.Begun(&line) {
			return line, false
		}
	}
	if !f.b.have(line.Time) || !f.q.matches(l.Text) {
		return line, false
	}
	line.Text = string(l.Text)
	return line, true
}

// reader goes through the wanted lines of a source, some at a time. Between them it has no file open, and no marks.
type reader struct {
	Source
	number int // of the source
	logs   *Logs
	q      *Query
	lines  *logfile.Reader
	held   []Line // read, and not yet taken
	over   bool
}

// read returns a reader that begins where there may be lines that are wanted; nil for a log that there is not.
func (l *Logs) read(number int, s Source, q *Query) (*reader, error) {
	h, err := s.open()
	if h == nil {
		return nil, err
	}
	return &reader{
		Source: s,
		number: number,
		logs:   l,
		q:      q,
		lines:  h.Reader(place(h, l.Marks.Read(s.Path), q.Since)),
	}, nil
}

// place returns one before which no line is as new as a time.
func place(h *logfile.History, all map[uint64][]logfile.Mark, since time.Time) logfile.Place {
	if since.IsZero() {
		return logfile.Place{}
	}
	// A file is left out if all of its lines are older: those behind its last mark as well.
	begins := func(id uint64) bool {
		marks := all[id]
		return len(marks) > 0 && marks[0].Offset == 0 && !marks[0].Time.After(since)
	}
	files, first := h.Files(), logfile.Place{}
	for i := len(files) - 1; i >= 0; i-- { // from the oldest on
		if i > 0 && files[i].Changed.Before(since.Add(-time.Second)) { // file systems are less exact than marks
			continue
		}
		if first.File == 0 {
			first.File = files[i].ID
		}
		marks := all[files[i].ID]
		if len(marks) == 0 || marks[len(marks)-1].Time.Before(since) && i > 0 && begins(files[i-1].ID) {
			continue
		}
		at := logfile.Place{File: files[i].ID}
		if j := sort.Search(len(marks), func(j int) bool { return !marks[j].Time.Before(since) }); j > 0 {
			at.Offset = marks[j-1].Offset
		}
		return lineAt(h, at)
	}
	return first
}

// lineAt returns where the line begins that goes on at a place, or the one before.
func lineAt(h *logfile.History, at logfile.Place) logfile.Place {
	for l, err := range h.LinesBack(logfile.Span{To: at}) {
		if err == nil && l.File == at.File {
			return l.Place
		}
		break
	}
	return at
}

// next returns the next line without taking it; nil at the end.
func (r *reader) next(ctx context.Context, room int) (*Line, error) {
	for len(r.held) == 0 && !r.over {
		if err := r.fill(ctx, room); err != nil {
			return nil, err
		}
	}
	if len(r.held) == 0 {
		return nil, nil
	}
	return &r.held[0], nil
}

// fill reads some lines.
func (r *reader) fill(ctx context.Context, room int) error {
	f := r.logs.finder(r.Source, r.q)
	r.held = nil
	r.over = true
	seen := 0
	for l, err := range r.lines.Lines() {
		if err != nil {
			r.held = append(r.held, *r.logs.missing(err))
			continue
		}
		seen++
		if seen%1024 == 0 && ctx.Err() != nil {
			return ctx.Err()
		}
		if room <= 0 {
			r.over = false
			break
		}
		if line, wanted := f.line(l); wanted {
			r.held = append(r.held, line)
			room -= len(line.Text) + lineSize
		}
	}
	if r.number >= maxKept {
		r.lines.Forget()
	}
	return nil
}
