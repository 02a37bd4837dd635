package child

import (
	"bytes"
	"math"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/process"
)

// These constants limit the output that is retained for crash reports.
const (
	// tailLines is the maximum number of lines, for both streams together.
	tailLines = 50
	// tailLineBytes is the maximum length of a line. Longer lines are truncated and end with "…".
	tailLineBytes = 2000
	// tailBytes is the maximum size of all lines together. Older lines are dropped to meet it.
	tailBytes = 16 << 10
	// tailWindow is how many bytes at the end of a large chunk usually contain tailLines lines.
	tailWindow = 8 << 10
)

// tail holds the last lines that a child has written, in the order in which they were read. It allocates
// nothing until there is output.
type tail struct {
	// Text holds complete lines with their newlines. It may include more old lines than the limits allow.
	Text []byte
	// Open holds the incomplete last line of each Stream.
	Open [3][]byte
	// Secrets are the secret values that the child has got. The method lines masks them.
	Secrets []secret.String
	// environment is the environment with which the child was started. It is searched for passwords only when the
	// lines are needed, so that a start does not pay for the search. Its elements must not be modified.
	environment []string
	// heading is the line that preceded the stack frames at the beginning of Text, if there are any.
	heading []byte
}

// SavedTail holds the last output lines of a child during an in-place upgrade.
type SavedTail struct {
	Text []byte    `json:"text,omitempty"`
	Open [3][]byte `json:"open"`
	// Secrets holds the unmasked secret values, because the upgraded daemon must mask them too.
	Secrets []string `json:"secrets,omitempty"`
}

// save returns the state of the tail for an in-place upgrade.
func (t *tail) save() *SavedTail {
	saved := &SavedTail{Text: t.Text, Open: t.Open}
	for _, value := range t.findMaskedValues() {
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

// newTail returns an empty tail for the output of a command.
func newTail(cmd *Command, spec *process.Spec) tail {
	return tail{Secrets: secretsIn(cmd, spec), environment: cmd.Env}
}

// findMaskedValues returns the child's secrets, and the passwords in its environment.
func (t *tail) findMaskedValues() []secret.String {
	return secret.WithEmbeddedPasswords(slices.Concat(t.Secrets, secret.FindPasswords(t.environment)))
}

// secretsIn returns the values in the environment of a child that come from secret_env or are secrets of its app.
func secretsIn(cmd *Command, spec *process.Spec) (values []secret.String) {
	values = append(values, cmd.appSecrets...)
	for _, s := range spec.Secrets {
		for _, variable := range cmd.Env {
			if value, ok := strings.CutPrefix(variable, s.Name+"="); ok {
				values = append(values, secret.String(value))
			}
		}
	}
	return values
}

// consume adds a chunk of output. It examines only the end of a large chunk.
func (t *tail) consume(s Stream, data []byte) {
	first, rest, ended := bytes.Cut(data, []byte{'\n'})
	t.Open[s] = appendLine(t.Open[s], first)
	if !ended {
		return
	}
	end := bytes.LastIndexByte(rest, '\n') + 1
	if !t.tryReplace(t.Open[s], rest[:end]) {
		last := lastLines(rest[:end], tailLines, math.MaxInt)
		// This chunk alone has enough lines, so all older lines are dropped.
		if len(last) < end {
			t.keepHeading(last, t.Text, t.Open[s], rest[:end-len(last)])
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

// tryReplace is the fast path for heavy output. If the end of chunk has enough lines and none needs trimming,
// it replaces the whole tail with that end and returns true. The line first precedes the chunk.
func (t *tail) tryReplace(first, chunk []byte) bool {
	if len(chunk) < tailWindow {
		return false
	}
	lines := chunk[len(chunk)-tailWindow:]
	lines = lines[bytes.IndexByte(lines, '\n')+1:]
	// Any overlong line covers at least one of these half-length blocks, which then contains no newline.
	for from := 0; from+tailLineBytes/2 <= len(lines); from += tailLineBytes / 2 {
		if bytes.IndexByte(lines[from:from+tailLineBytes/2], '\n') < 0 {
			return false
		}
	}
	if bytes.Count(lines, []byte{'\n'}) < tailLines || bytes.IndexByte(lines, '\r') >= 0 {
		return false
	}
	t.keepHeading(lines, t.Text, first, chunk[:len(chunk)-len(lines)])
	t.Text = append(t.Text[:0], lines...)
	return true
}

// keepHeading saves the line that names the cause of a trace, if only frames of that trace are kept. dropped has the
// lines before kept, the oldest first.
func (t *tail) keepHeading(kept []byte, dropped ...[]byte) {
	if !startsWithFrame(kept) {
		return
	}
	for _, text := range slices.Backward(dropped) {
		for len(text) > 0 {
			begin := bytes.LastIndexByte(text[:len(text)-1], '\n') + 1
			if line := bytes.TrimRight(text[begin:], "\r\n"); len(line) > 0 && !startsWithFrame(line) {
				t.heading = appendLine(t.heading[:0], line)
				return
			}
			text = text[:begin]
		}
	}
}

// startsWithFrame reports whether text begins with a stack frame of Ruby, Java, JavaScript, .NET or PHP. The
// label that PHP and Laravel print between the cause and the frames counts as a frame.
func startsWithFrame(text []byte) bool {
	isNumbered := len(text) > 1 && text[0] == '#' && '0' <= text[1] && text[1] <= '9'
	if isNumbered || bytes.HasPrefix(text, []byte("Stack trace:")) || bytes.HasPrefix(text, []byte("[stacktrace]")) {
		return true
	}
	rest := bytes.TrimLeft(text, " \t")
	return len(rest) < len(text) && (bytes.HasPrefix(rest, []byte("from ")) || bytes.HasPrefix(rest, []byte("at ")))
}

// retainedText returns the lines that fit the limits. The heading of a longer trace replaces the first of them.
func (t *tail) retainedText() []byte {
	kept := lastLines(t.Text, tailLines, tailBytes)
	t.keepHeading(kept, t.Text[:len(t.Text)-len(kept)])
	if len(t.heading) == 0 || !startsWithFrame(kept) {
		return kept
	}
	var head tail
	head.add(t.heading)
	head.add([]byte("  …"))
	rest := lastLines(kept, tailLines-2, tailBytes-len(head.Text))
	for line := range bytes.Lines(kept[:len(kept)-len(rest)]) {
		if !startsWithFrame(line) { // That trace is over, and this line may begin a later one.
			return kept
		}
	}
	return append(head.Text, rest...)
}

// appendLine appends more to line, up to one byte past tailLineBytes. The extra byte marks the line as
// truncated.
func appendLine(line, more []byte) []byte {
	return append(line, more[:min(len(more), tailLineBytes+1-len(line))]...)
}

// add appends a complete line, and drops the oldest lines if it needs room.
func (t *tail) add(line []byte) {
	line, more := bytes.TrimSuffix(line, []byte{'\r'}), ""
	if len(line) > tailLineBytes {
		n := tailLineBytes
		for n > tailLineBytes-utf8.UTFMax && !utf8.RuneStart(line[n]) {
			n--
		}
		line = line[:n]
		more = "…"
	}
	need := len(line) + len(more) + 1
	if len(t.Text)+need > cap(t.Text) {
		wanted := lastLines(t.Text, tailLines-1, tailBytes-need)
		t.keepHeading(wanted, t.Text[:len(t.Text)-len(wanted)])
		size := max(cap(t.Text), 512)
		// A fifth of the buffer stays free, so that the lines need not be moved on every call.
		for size/5*4 < len(wanted)+need {
			size *= 2
		}
		if size > cap(t.Text) {
			t.Text = make([]byte, len(wanted), size)
		}
		t.Text = t.Text[:copy(t.Text[:cap(t.Text)], wanted)]
	}
	t.Text = append(append(append(t.Text, line...), more...), '\n')
}

// lastLines returns the complete lines at the end of text, limited to maxLines lines and size bytes.
func lastLines(text []byte, maxLines, size int) []byte {
	from := len(text)
	for ; maxLines > 0 && from > 0; maxLines-- {
		begin := bytes.LastIndexByte(text[:from-1], '\n') + 1
		if len(text)-begin > size {
			break
		}
		from = begin
	}
	return text[from:]
}

// lines returns the retained lines, with incomplete lines last. It masks secrets and passwords.
func (t *tail) lines() []string {
	all := tail{Text: bytes.Clone(t.Text), heading: bytes.Clone(t.heading)}
	for _, line := range t.Open {
		if len(line) > 0 {
			all.add(line)
		}
	}
	lines := []string{}
	if len(all.Text) == 0 {
		return lines
	}
	values := t.findMaskedValues()
	hider := secret.NewHider(values)
	for line := range bytes.Lines(all.retainedText()) {
		lines = append(lines, hider.Hide(maskTruncatedSecret(string(line[:len(line)-1]), values)))
	}
	return lines
}

// maskTruncatedSecret masks the beginning of a secret at the end of a truncated line, where a Hider cannot match it.
func maskTruncatedSecret(line string, values []secret.String) string {
	const minLength = 4 // Shorter matches are mostly coincidences.
	text, isTruncated := strings.CutSuffix(line, "…")
	if !isTruncated {
		return line
	}
	end := len(text)
	for _, value := range values {
		for part := range strings.Lines(value.Reveal()) {
			for i := max(0, len(text)-len(part)); i < end && i <= len(text)-minLength; i++ {
				if strings.HasPrefix(part, text[i:]) {
					end = i
				}
			}
		}
	}
	if end == len(text) {
		return line
	}
	return text[:end] + secret.Mask + "…"
}
