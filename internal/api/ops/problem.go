package ops

import (
	"strings"
	"time"
)

// A Problem is an entry of the list of problems, in the form that the API returns. The type doctor.Problem describes
// its fields. Times are seconds since the Unix epoch.
type Problem struct {
	Severity      string   `xmlrpc:"severity"`
	Node          string   `xmlrpc:"node"`
	Name          string   `xmlrpc:"name"`
	Check         string   `xmlrpc:"check"`
	Problem       string   `xmlrpc:"problem"`
	Hint          string   `xmlrpc:"cure"`
	App           string   `xmlrpc:"app,omitempty"`
	Processes     []string `xmlrpc:"processes,omitempty"`
	Impact        string   `xmlrpc:"impact,omitempty"`
	Evidence      []string `xmlrpc:"evidence,omitempty"`
	Cause         string   `xmlrpc:"cause,omitempty"`
	Failures      int      `xmlrpc:"failures,omitempty"`
	Command       string   `xmlrpc:"command,omitempty"`
	Key           string   `xmlrpc:"key,omitempty"`
	Since         int64    `xmlrpc:"since,omitempty"`
	Change        *Suspect `xmlrpc:"change,omitempty"`
	IsClusterWide bool     `xmlrpc:"cluster_wide,omitempty"`
}

// A Suspect is the last change that may have caused a [Problem].
type Suspect struct {
	Kind    string `xmlrpc:"kind"`
	Time    int64  `xmlrpc:"time"`
	Summary string `xmlrpc:"summary"`
}

// Lines returns a problem as the commands doctor, apps and why print it: a headline, the indented hint, and an
// indented line for each further fact. nodePrefix precedes the subject, and may be empty. The lines contain output of
// programs, so the caller must make them safe for a terminal.
func (p Problem) Lines(nodePrefix string) []string {
	subject := nodePrefix
	if p.Name != "" {
		subject += p.Name + ": "
	}
	lines := []string{p.Severity + " (" + p.Check + ") " + subject + p.Problem}
	add := func(label, text string) {
		if text != "" {
			lines = append(lines, "    "+label+text)
		}
	}
	add("", p.Hint)
	if p.Since != 0 {
		add("since: ", time.Unix(p.Since, 0).Format(time.DateTime))
	}
	add("impact: ", p.Impact)
	for _, line := range p.Evidence {
		add("| ", line)
	}
	if c := p.Change; c != nil {
		add("last change: ", c.Summary+" ("+time.Unix(c.Time, 0).Format(time.DateTime)+")")
	}
	add("next: ", p.Command)
	return lines
}

// LinesWithNode is like Lines, and names the node unless the problem concerns the whole cluster.
func (p Problem) LinesWithNode() []string {
	if p.IsClusterWide || p.Node == "" {
		return p.Lines("")
	}
	return p.Lines(p.Node + " ")
}

// UnknownLine returns the line that names the nodes whose problems are not known.
func UnknownLine(nicks []string) string {
	return "unknown: there may be further problems on " + strings.Join(nicks, ", ")
}
