package progress

import (
	"cmp"
	"time"
)

// NoticeableWait is the minimum duration of a wait that a roll-out reports in its progress.
const NoticeableWait = 2 * time.Second

// Kind classifies a note. The values are stored and sent, so they must not change. Readers treat a value that they do
// not know like KindMessage.
type Kind string

// These are the values of Kind.
const (
	KindMessage     Kind = "message"      // The note is a warning, a result or any other text for the user.
	KindState       Kind = "state"        // The node has begun or passed its turn, or is rolling back.
	KindActions     Kind = "actions"      // The note lists what the node has written, started and checked.
	KindWait        Kind = "wait"         // The note says what the node is waiting for.
	KindFailedCheck Kind = "failed_check" // The note is a wait that quotes the response to a failed health check.
)

// Facts is the typed part of a note. It is the zero value in a note that an earlier release has stored.
type Facts struct {
	Kind Kind `json:"kind,omitempty" xmlrpc:"kind"`
	// Process names the process that a wait concerns. It is empty if the wait concerns the whole node.
	Process string `json:"process,omitempty" xmlrpc:"process,omitempty"`
	// Actions is set only for KindActions. It is empty if the node had nothing to do.
	Actions []Action `json:"actions,omitempty" xmlrpc:"actions,omitempty"`
	// Display replaces the text on a terminal, if the text uses terms that are kept only for scripts.
	Display string `json:"display,omitempty" xmlrpc:"display,omitempty"`
}

// A Note is one line of the progress of a roll-out. Its text continues on further lines if it quotes a program.
type Note struct {
	// Node is empty if the note concerns the whole roll-out, or has not left its node yet.
	Node string `json:"node" xmlrpc:"node"`
	Text string `json:"text" xmlrpc:"text"`
	Facts
}

// New returns a note without a node.
func New(kind Kind, text string) Note { return Note{Text: text, Facts: Facts{Kind: kind}} }

// Message returns a note of KindMessage.
func Message(text string) Note { return New(KindMessage, text) }

// Messages returns a note of KindMessage for each text.
func Messages(texts ...string) (notes []Note) {
	for _, text := range texts {
		notes = append(notes, Message(text))
	}
	return notes
}

// On returns a copy of the note that belongs to a node.
func (n Note) On(node string) Note {
	n.Node = node
	return n
}

// DisplayedAs returns a copy of the note with another wording for terminals.
func (n Note) DisplayedAs(text string) Note {
	n.Display = text
	return n
}

// DisplayText returns the text for a terminal, without the node.
func (n Note) DisplayText() string { return cmp.Or(n.Display, n.Text) }

// Line returns the line that scripts read.
func (n Note) Line() string {
	if n.Node == "" {
		return n.Text
	}
	return n.Node + ": " + n.Text
}

// Lines returns the line of each note.
func Lines(notes []Note) (lines []string) {
	for _, n := range notes {
		lines = append(lines, n.Line())
	}
	return lines
}
