package ops

import "strings"

// SummaryLines returns Summary. If an older daemon has omitted it, SummaryLines returns the lines of Text that precede
// the causes, which include any problems. It returns nil if the daemon does not know the subject.
func (w Why[Record]) SummaryLines() []string {
	if w.Summary != nil || w.State == "" {
		return w.Summary
	}
	summary, _, _ := strings.Cut(w.Text, "\n\n")
	return strings.Split(summary, "\n")
}
