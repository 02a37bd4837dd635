package doctor

import (
	"slices"
	"strings"
	"time"
)

// Lines returns a problem as the commands doctor, apps and why print it: a headline, the indented hint, and an
// indented line for each further fact. nodePrefix precedes the subject, and may be empty. The lines contain output of
// programs, so the caller must make them safe for a terminal.
func (e Entry) Lines(nodePrefix string) []string {
	subject := nodePrefix
	if e.Name != "" {
		subject += e.Name + ": "
	}
	lines := []string{string(e.Severity) + " (" + string(e.Check) + ") " + subject + e.Problem.Problem}
	add := func(label, text string) {
		if text != "" {
			lines = append(lines, "    "+label+text)
		}
	}
	add("", e.Hint)
	if e.Since != 0 {
		add("since: ", time.Unix(e.Since, 0).Format(time.DateTime))
	}
	add("impact: ", e.Impact)
	for _, line := range e.Evidence {
		add("| ", line)
	}
	if c := e.Change; c != nil {
		add("last change: ", c.Summary+" ("+time.Unix(c.Time, 0).Format(time.DateTime)+")")
	}
	add("next: ", e.Command)
	return lines
}

// LinesWithNode is like Lines, and names the node unless the problem concerns the whole cluster.
func (e Entry) LinesWithNode() []string {
	if e.ConcernsCluster() || e.Node == "" {
		return e.Lines("")
	}
	return e.Lines(e.Node + " ")
}

// Repeats reports whether a line of another report says nothing that the problem does not say.
func (p Problem) Repeats(line string) bool {
	return line == p.Problem || line == p.Problem+": "+p.Hint || slices.Contains(p.Evidence, line)
}

// UnknownLine returns the line that names the nodes whose findings are not known.
func UnknownLine(nicks []string) string {
	return "unknown: there may be further problems on " + strings.Join(nicks, ", ")
}
