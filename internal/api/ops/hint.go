package ops

import "strings"

// hintSeparator is part of the protocol. Supervisor's faults and results have only a code and one string, which must
// therefore carry both Supervisor's text and our explanation.
const hintSeparator = "; "

// WithHint appends an explanation to Supervisor's text of a fault or a result.
func WithHint(text, hint string) string { return text + hintSeparator + hint }

// CutHint reverses WithHint. The hint is empty if there is none. It may quote the output of a program.
func CutHint(encoded string) (text, hint string) {
	text, hint, _ = strings.Cut(encoded, hintSeparator)
	return text, hint
}
