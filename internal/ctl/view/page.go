package view

import (
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/charmbracelet/x/ansi"

	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/internal/lib/shellword"
)

const (
	// gap separates the columns of a table, and is also one level of indentation.
	gap = "  "
	// minColumn is the least width in which a text is worth wrapping.
	minColumn = 20
)

// A Page writes lines that fit a terminal. Its methods escape control characters, so all text may be untrusted.
type Page struct {
	Out io.Writer
	// Width is the number of columns.
	Width int
	// Now is the time from which ages are counted.
	Now time.Time
	// Context is the saved login that suggested commands must name to reach the same cluster, or "".
	Context string
	// Source is the saved login from which the data comes, even if it is the current one, or "".
	Source string
}

// Text writes a paragraph after a prefix. Further lines are indented deeper than the first.
func (p Page) Text(prefix, text string) { p.wrap(prefix, prefix+gap, text) }

// clauses writes a paragraph like Text, but prefers to break it after a comma, so that a number keeps its unit.
func (p Page) clauses(prefix, text string) {
	line, indent := "", prefix
	for clause := range strings.SplitAfterSeq(text, ", ") {
		if line != "" && width(indent+line+strings.TrimSpace(clause)) > p.Width {
			p.Text(indent, strings.TrimSpace(line))
			line, indent = "", prefix+gap
		}
		line += clause
	}
	p.Text(indent, line)
}

// wrap writes a text with the prefix first on its first line, and rest on the others. It splits only a word that is
// longer than a line.
func (p Page) wrap(first, rest, text string) {
	var words []string
	room := max(p.Width-width(rest), 2)
	for word := range strings.SplitSeq(printable(text), " ") {
		words = append(words, strings.Split(ansi.Hardwrap(word, room, true), "\n")...)
	}
	for _, line := range console.WrapWords(first, rest, words, p.Width) {
		p.line(line)
	}
}

func (p Page) line(text string) { fmt.Fprintln(p.Out, strings.TrimRight(text, " ")) }

// Table writes rows with the same number of cells in aligned columns. The first cell is a name, which gets a line of
// its own if it is too long. The last cell is free text, which wraps.
func (p Page) Table(indent string, rows [][]string) {
	if len(rows) == 0 {
		return
	}
	last := len(rows[0]) - 1
	widths, room := make([]int, last), p.Width-len(indent)-last*len(gap)
	for i := last - 1; i >= 0; i-- {
		for _, row := range rows {
			if w := width(printable(row[i])); i > 0 || w <= min(room, p.Width/2) {
				widths[i] = max(widths[i], w)
			}
		}
		room -= widths[i]
	}
	for _, row := range rows {
		line := indent
		for i, cell := range row[:last] {
			cell = printable(cell)
			if width(cell) > widths[i] {
				p.Text(indent, cell)
				cell = ""
			}
			line += cell + strings.Repeat(" ", widths[i]-width(cell)) + gap
		}
		if room >= min(minColumn, width(printable(row[last]))) {
			p.wrap(line, strings.Repeat(" ", width(line)), row[last])
			continue
		}
		p.Text("", strings.TrimRight(line, " "))
		if row[last] != "" {
			p.Text(indent+gap, row[last])
		}
	}
}

// command writes a label and a command that can be pasted into a shell. A long command continues after a backslash.
func (p Page) command(label, command string) {
	command = InContext(command, p.Context)
	line := printable(label + " " + command)
	// A backslash does not continue a line within quotes, so the terminal must wrap such a command.
	for width(line) > max(p.Width, minColumn) && !strings.Contains(command, "'") {
		head, indent := ansi.Truncate(line, max(p.Width, minColumn)-1, ""), ""
		if space := strings.LastIndexByte(head, ' '); space > len(gap) {
			head, indent = head[:space+1], gap
		}
		p.line(head + `\`)
		line = indent + line[len(head):]
	}
	p.line(line)
}

// InContext adds the name of a saved login, which may be "", to a suggested command of supervisorctl.
func InContext(command, context string) string {
	if arguments, ok := strings.CutPrefix(command, client); ok && context != "" {
		return client + "--context " + shellword.Quote(context) + " " + arguments
	}
	return command
}

// client begins each suggested command of supervisorctl.
const client = "supervisorctl "

func printable(text string) string { return strings.ReplaceAll(console.Sanitize(text), "\t", " ") }

func width(text string) int { return ansi.StringWidth(text) }

// age says how long ago a Unix time was.
func (p Page) age(unix int64) string {
	switch d := p.Now.Sub(time.Unix(unix, 0)); {
	case d < time.Minute:
		return "just now"
	case d < 2*time.Hour:
		return fmt.Sprintf("%d min ago", d/time.Minute)
	case d < 48*time.Hour:
		return fmt.Sprintf("%d hours ago", d/time.Hour)
	default:
		return fmt.Sprintf("%d days ago", d/(24*time.Hour))
	}
}

// clock returns a Unix time as the local time of day, with the date unless that is today.
func (p Page) clock(unix int64) string {
	t := time.Unix(unix, 0).In(p.Now.Location())
	if t.Format(time.DateOnly) == p.Now.Format(time.DateOnly) {
		return t.Format("15:04")
	}
	return t.Format("Jan 2 15:04")
}

func count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}
