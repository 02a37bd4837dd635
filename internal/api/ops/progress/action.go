package progress

import (
	"fmt"
	"strings"
)

// Verb says what a node has done. The values are stored and sent, so they must not change.
type Verb string

// These are the values of Verb. Wrote applies to the targets of templates, and the others apply to processes.
const (
	Wrote     Verb = "wrote"
	Restarted Verb = "restarted"
	Started   Verb = "started"
	Checked   Verb = "checked"
)

// An Action lists the files or processes to which a node has done the same thing.
type Action struct {
	Verb  Verb     `json:"verb" xmlrpc:"verb"`
	Names []string `json:"names" xmlrpc:"names"`
	// Omitted counts the names that were left out to keep the note small.
	Omitted int `json:"omitted,omitempty" xmlrpc:"omitted,omitempty"`
}

// String returns a text such as "restarted web_0, web_1 and 3 more".
func (a Action) String() string {
	text := string(a.Verb) + " " + strings.Join(a.Names, ", ")
	if a.Omitted > 0 {
		text += fmt.Sprintf(" and %d more", a.Omitted)
	}
	return text
}

// noActionsText is the text of a summary without actions. Scripts read it, so it must not change.
const noActionsText = "no process was restarted or judged"

// IsEmptySummary reports whether a note says that a step of a node has done nothing.
func (n Note) IsEmptySummary() bool { return n.Kind == KindActions && len(n.Actions) == 0 }

// Summarize returns a note of KindActions. It leaves out the actions without names.
func Summarize(actions ...Action) Note {
	note := New(KindActions, noActionsText)
	var parts []string
	for _, a := range actions {
		if len(a.Names) == 0 {
			continue
		}
		note.Actions = append(note.Actions, a)
		if a.Verb == Checked {
			a.Verb = "judged" // Scripts expect this word.
		}
		parts = append(parts, a.String())
	}
	if len(parts) == 0 {
		return note.DisplayedAs("no process was restarted or checked")
	}
	note.Text = strings.Join(parts, "; ")
	return note
}
