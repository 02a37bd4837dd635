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

// These phrases are parts of faults that have no code of their own. Scripts read those faults, so the daemon adds no
// advice to them. The client recognizes a phrase, and prints the advice itself.
const (
	NoSuchAppPhrase   = "no app has that name"
	NotDeployedPhrase = "is not a deployed app"
	NoFleetPhrase     = "set fleet=true in [supervisord]"
)

// SharedPortLine is the line of ops.why for replicas without the option port that fail because something is in use.
const SharedPortLine = "the replicas on a node share any fixed port; set the option port, and write %(port)d in the command"
