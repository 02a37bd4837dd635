package deploy

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/supvisors/supvisors/internal/api/ops/progress"
)

const (
	// logsFolder is the subfolder of a release's state that holds the output of prepare and prepare_once, as
	// NUMBER.OPTION.log.
	logsFolder = "logs"
	// maxRetainedLogs is how many command logs a node retains for each release name.
	maxRetainedLogs = 20
	// maxLogHead is how many bytes from the start of the output a log file keeps. The file also keeps the last
	// maxTail bytes.
	maxLogHead = 768 << 10
	// maxTail is the maximum size of a tail buffer, in bytes.
	maxTail = 256 << 10
	// maxLine is the length at which a line of output is broken, in bytes before escaping.
	maxLine = 4 << 10
)

// tail holds the last lines of some output.
type tail struct {
	lines   []string
	size    int
	dropped int // dropped counts the older lines that were discarded.
}

func (t *tail) add(line string) {
	const overhead = 16 // The string header counts, so that empty lines are bounded too.
	t.lines = append(t.lines, line)
	t.size += len(line) + overhead
	for t.size > maxTail {
		t.size -= len(t.lines[0]) + overhead
		t.lines[0] = ""
		t.lines = t.lines[1:]
		t.dropped++
	}
}

// since returns the lines after the first n of the output, with a remark in place of those that were dropped.
func (t *tail) since(n int) []string {
	if n < t.dropped {
		return append([]string{fmt.Sprintf("[%d lines are left out]", t.dropped-n)}, t.lines...)
	}
	return slices.Clone(t.lines[min(n-t.dropped, len(t.lines)):])
}

// lineSplitter turns the output of a command into lines that are safe to print. A carriage return also ends a line,
// because progress bars write nothing else.
type lineSplitter struct {
	emit    func(lines []string)
	partial []byte
	afterCR bool
}

func (s *lineSplitter) write(data []byte) {
	var lines []string
	for _, b := range data {
		switch {
		case b == '\n' && s.afterCR, b == '\r' && len(s.partial) == 0:
		case b == '\n', b == '\r':
			lines = append(lines, s.take())
		case len(s.partial) >= maxLine && utf8.RuneStart(b), len(s.partial) >= maxLine+utf8.UTFMax:
			lines = append(lines, s.take())
			fallthrough
		default:
			s.partial = append(s.partial, b)
		}
		s.afterCR = b == '\r'
	}
	if len(lines) > 0 {
		s.emit(lines)
	}
}

// flush emits a last line that has no line end.
func (s *lineSplitter) flush() {
	if len(s.partial) > 0 {
		s.emit([]string{s.take()})
	}
}

func (s *lineSplitter) take() string {
	line := progress.EscapeControls(string(bytes.ToValidUTF8(s.partial, []byte("?"))))
	s.partial = s.partial[:0]
	return line
}

// outputLog writes the output of one command to a file of bounded size. It makes the file with the first line.
type outputLog struct {
	path    string
	file    *os.File
	written int
	rest    tail  // rest buffers the output beyond maxLogHead until close.
	err     error // err is the first error. Nothing is written after an error.
}

func (l *outputLog) add(lines []string) {
	var head []string
	for _, line := range lines {
		if l.written >= maxLogHead {
			l.rest.add(line)
			continue
		}
		head = append(head, line)
		l.written += len(line) + 1
	}
	l.write(head)
}

func (l *outputLog) write(lines []string) {
	if len(lines) == 0 || l.err != nil {
		return
	}
	if l.file == nil {
		l.file, l.err = createLog(l.path)
	}
	if l.err == nil {
		_, l.err = l.file.WriteString(strings.Join(lines, "\n") + "\n")
	}
}

// close writes the end of the output, and returns the first error of the log.
func (l *outputLog) close() error {
	l.write(l.rest.since(0))
	if l.file == nil {
		return l.err
	}
	return errors.Join(l.err, l.file.Close())
}

// createLog creates a log, and removes the oldest ones in its folder.
func createLog(path string) (*os.File, error) {
	dir := filepath.Dir(path)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	// Errors are ignored here, because the cleanup runs again when the next log is created.
	entries, _ := os.ReadDir(dir)
	slices.SortFunc(entries, func(a, b os.DirEntry) int { return cmp.Compare(logNumber(b), logNumber(a)) })
	for _, old := range entries[min(len(entries), maxRetainedLogs-1):] {
		_ = os.Remove(filepath.Join(dir, old.Name()))
	}
	return os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
}

// logNumber returns the number of the release that a log belongs to.
func logNumber(e os.DirEntry) int {
	text, _, _ := strings.Cut(e.Name(), ".")
	number, _ := strconv.Atoi(text) // A file with another name counts as the oldest.
	return number
}
