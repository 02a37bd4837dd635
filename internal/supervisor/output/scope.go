package output

import (
	"path/filepath"
	"slices"
	"sort"

	"github.com/supvisors/supvisors/internal/supervisor/logfile"
)

// A Scope restricts Logs for a reader who may see only some processes. If another process has written to one of the
// reader's files, the reader gets only the lines that are known to come from its own processes.
type Scope struct {
	// OtherPaths has the files to which processes outside the scope write.
	OtherPaths []string
	// FormerNames has the processes in the scope that the node has run earlier.
	FormerNames []string
}

// IsMixed reports whether the log at path may hold output from outside the Scope, which must not be nil. The reader must
// not get the raw content of such a log.
func (l *Logs) IsMixed(path string) bool {
	f := &file{Source: Source{Path: path}, paths: []string{path}, authors: l.listAuthors()}
	l.findMixed([]*file{f})
	return f.isMixed
}

// findMixed sets isMixed for the files that have a writer outside the Scope, or have had one.
func (l *Logs) findMixed(files []*file) {
	otherPaths, otherInodes := map[string]bool{}, map[inode]bool{}
	for _, path := range l.Scope.OtherPaths {
		otherPaths[filepath.Clean(path)] = true
	}
	for path := range otherPaths {
		if key, ok := inodeOf(path); ok {
			otherInodes[key] = true
		}
	}
	for _, f := range files {
		key, _ := inodeOf(f.Path)
		// The path counts too, because a rotation may replace the file between the two calls of inodeOf.
		f.isMixed = logfile.IsPersistent(f.Path) &&
			(otherPaths[filepath.Clean(f.Path)] || otherInodes[key] || l.hasOtherAuthor(f))
	}
}

// hasOtherAuthor reports whether the marks of a log name a process outside the Scope, which may have been removed since.
func (l *Logs) hasOtherAuthor(f *file) bool {
	history, _ := f.open() // A log that cannot be opened reveals nothing.
	isOther := func(a logfile.Author) bool { return a != 0 && !a.IsSeveral() && !f.knows(a) }
	hasOther := func(m logfile.Mark) bool { return m.HasAuthor(isOther) }
	for id, marks := range l.Marks.Read(f.paths...) {
		if history != nil && history.Index(id) >= 0 && slices.ContainsFunc(marks, hasOther) {
			return true
		}
	}
	return false
}

// knows reports whether the author is one of the processes that the reader may see.
func (f *file) knows(author logfile.Author) bool { return f.authors[author.Process()] != "" }

// isInScope reports whether the marks ascribe every byte of a line to a process that the reader may see. A line has
// several authors if a process has ended its output without a newline. If the result is true, the marks of the last piece
// are loaded.
func (f *lineFilter) isInScope(l *logfile.Line) bool {
	return !slices.ContainsFunc(l.Pieces(), func(p logfile.Piece) bool { return !f.isPieceInScope(p) })
}

func (f *lineFilter) isPieceInScope(p logfile.Piece) bool {
	f.loadMarks(p.File)
	for at := p.Offset + max(p.Length-1, 0); at >= p.Offset; {
		next := sort.Search(len(f.marks), func(i int) bool { return f.marks[i].Offset > at })
		if next == 0 {
			return false
		}
		mark := &f.marks[next-1]
		run := f.runAt(mark, at)
		if !mark.Covers(at) || !f.log.knows(run.Author) {
			return false
		}
		at = min(run.Offset, at) - 1
	}
	return true
}
