package child

import (
	"bytes"
	"math"
	"strings"
	"unicode/utf8"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/secret"
)

// What is kept of the output of a run, to be told when it has ended badly.
const (
	tailLines = 50       // the last lines, of both streams
	tailLine  = 2000     // bytes of one; "…" stands for the rest of it
	tailBytes = 16 << 10 // of all together: when they are longer, there are fewer
	tailPiece = 8 << 10  // bytes at the end of a piece that usually have them all
)

// tail holds the last lines that a child has written, in the order in which they were read. Without output it holds nothing.
type tail struct {
	Text []byte    // whole lines, each with its end: those that are wanted, and maybe some before
	Open [3][]byte // by Stream: the last line as far as it goes
	// Secrets are the values of secret_env that the child has got. The method lines masks them.
	Secrets []secret.String
}

// SavedTail is a tail as the next image of the daemon finds it.
type SavedTail struct {
	Text []byte    `json:"text,omitempty"`
	Open [3][]byte `json:"open"`
	// Secrets has the real values, because the next image must mask them too.
	Secrets []string `json:"secrets,omitempty"`
}

// save returns the tail for the next image of the daemon.
func (t *tail) save() *SavedTail {
	saved := &SavedTail{Text: t.Text, Open: t.Open}
	for _, value := range t.Secrets {
		saved.Secrets = append(saved.Secrets, value.Reveal())
	}
	return saved
}

// restore is the inverse of save.
func (s *SavedTail) restore() tail {
	t := tail{Text: s.Text, Open: s.Open}
	for _, value := range s.Secrets {
		t.Secrets = append(t.Secrets, secret.String(value))
	}
	return t
}

// secretsIn returns the values that the variables of secret_env have in the environment of a child.
func secretsIn(env []string, spec *process.Spec) (values []secret.String) {
	for _, s := range spec.Secrets {
		for _, variable := range env {
			if value, ok := strings.CutPrefix(variable, s.Name+"="); ok {
				values = append(values, secret.String(value))
			}
		}
	}
	return values
}

// take adds a piece of output. Of a long one only the end is looked at.
func (t *tail) take(s Stream, data []byte) {
	first, rest, ended := bytes.Cut(data, []byte{'\n'})
	t.Open[s] = appendLine(t.Open[s], first)
	if !ended {
		return
	}
	end := bytes.LastIndexByte(rest, '\n') + 1
	if !t.replace(rest[:end]) {
		last := lastLines(rest[:end], tailLines, math.MaxInt)
		if len(last) < end { // nothing before them is wanted
			t.Text = t.Text[:0]
		} else {
			t.add(t.Open[s])
		}
		for line := range bytes.Lines(last) {
			t.add(line[:len(line)-1])
		}
	}
	t.Open[s] = appendLine(t.Open[s][:0], rest[end:])
}

// replace takes the end of whole lines as it is, if that is all that is wanted and no line needs a change. It spares who writes a lot most of the work.
func (t *tail) replace(lines []byte) bool {
	if len(lines) < tailPiece {
		return false
	}
	lines = lines[len(lines)-tailPiece:]
	lines = lines[bytes.IndexByte(lines, '\n')+1:]
	for from := 0; from+tailLine/2 <= len(lines); from += tailLine / 2 { // a line that is too long has one of these parts
		if bytes.IndexByte(lines[from:from+tailLine/2], '\n') < 0 {
			return false
		}
	}
	if bytes.Count(lines, []byte{'\n'}) < tailLines || bytes.IndexByte(lines, '\r') >= 0 {
		return false
	}
	t.Text = append(t.Text[:0], lines...)
	return true
}

// appendLine continues a line, up to one byte more than is kept: that tells that it goes on.
func appendLine(line, more []byte) []byte {
	return append(line, more[:min(len(more), tailLine+1-len(line))]...)
}

// add appends a whole line. Those at the beginning make room for it.
func (t *tail) add(line []byte) {
	line, more := bytes.TrimSuffix(line, []byte{'\r'}), ""
	if len(line) > tailLine {
		n := tailLine
		for n > tailLine-utf8.UTFMax && !utf8.RuneStart(line[n]) {
			n--
		}
		line = line[:n]
		more = "…"
	}
	need := len(line) + len(more) + 1
	if len(t.Text)+need > cap(t.Text) {
		wanted := lastLines(t.Text, tailLines-1, tailBytes-need)
		size := max(cap(t.Text), 512)
		for size/5*4 < len(wanted)+need { // the rest is for lines to come, so that these are not moved for each
			size *= 2
		}
		if size > cap(t.Text) {
			t.Text = make([]byte, len(wanted), size)
		}
		t.Text = t.Text[:copy(t.Text[:cap(t.Text)], wanted)]
	}
	t.Text = append(append(append(t.Text, line...), more...), '\n')
}

// lastLines returns the whole lines at the end of text: at most so many, and of so many bytes.
func lastLines(text []byte, most, size int) []byte {
	from := len(text)
	for ; most > 0 && from > 0; most-- {
		begin := bytes.LastIndexByte(text[:from-1], '\n') + 1
		if len(text)-begin > size {
			break
		}
		from = begin
	}
	return text[from:]
}

// lines returns the last lines, those without an end behind the others. It masks the values of secret_env.
func (t *tail) lines() []string {
	all := tail{Text: bytes.Clone(t.Text)}
	for _, line := range t.Open {
		if len(line) > 0 {
			all.add(line)
		}
	}
	lines := []string{}
	hider := secret.NewHider(t.Secrets)
	for line := range bytes.Lines(lastLines(all.Text, tailLines, tailBytes)) {
		lines = append(lines, hider.Hide(string(line[:len(line)-1])))
	}
	return lines
}
