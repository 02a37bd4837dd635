package rolloutview

import (
	"cmp"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/ops/progress"
)

// Progress is one state of a roll-out, as the daemon reports it.
type Progress struct {
	// Phase is empty after the end.
	Phase ops.RolloutPhase
	Nodes []Node
	// NewLines holds the progress lines that no earlier Progress has had.
	NewLines []string
	// Notes holds the typed form of all progress lines so far.
	Notes []progress.Note
}

// Node is an element of the member "progress" of a roll-out.
type Node struct {
	Name, State string
}

// A View accumulates the progress of one roll-out. It is not safe for concurrent use.
type View struct {
	// CanRedraw is true if the caller displays Status. Otherwise, Update returns a line for every change.
	CanRedraw  bool
	HasColours bool

	phase ops.RolloutPhase
	rows  []*row
}

// row holds what the table shows about one node.
type row struct {
	Node
	// actions holds a note for each step of the node, which lists what the step has started.
	actions []progress.Note
	// wait is the node's latest "waiting for" note. earlierWait keeps an earlier failed health check visible while
	// the node reports on another process. That check may still be failing: nodes do not report when a wait ends.
	wait, earlierWait progress.Note
}

// Update records a new state, and returns the texts that must stay on the screen. A text may have several lines, and
// is not sanitized.
func (v *View) Update(p Progress) (texts []string) {
	// A daemon that has just restarted may not know the roll-out yet. The table then keeps its last state.
	if len(p.Nodes) > 0 {
		v.updateRows(p)
	}
	notes := map[string]progress.Note{}
	for _, note := range p.Notes {
		notes[note.Line()] = note
	}
	for _, line := range p.NewLines {
		note := notes[line]
		if note.Kind == "" { // An earlier release has stored the line without its facts.
			note = progress.Message(line)
		}
		r := v.findRow(note.Node)
		isInTable := r != nil && r.addNote(note)
		if !isInTable || !v.CanRedraw {
			note.Text = describeNote(note)
			texts = append(texts, note.Line())
		}
	}
	return texts
}

// describeNote returns the text of a note for a terminal. It omits the checked processes, unless the node has done
// nothing else.
func describeNote(note progress.Note) string {
	var parts []string
	for _, action := range note.Actions {
		if action.Verb != progress.Checked || len(note.Actions) == 1 {
			parts = append(parts, action.String())
		}
	}
	return cmp.Or(note.Display, strings.Join(parts, "; "), note.Text)
}

func (v *View) updateRows(p Progress) {
	hasNewPhase := p.Phase != "" && p.Phase != v.phase
	if hasNewPhase {
		v.phase = p.Phase
	}
	rows := make([]*row, len(p.Nodes))
	for i, node := range p.Nodes {
		r := v.findRow(node.Name)
		if r == nil {
			r = &row{}
		}
		if hasNewPhase || r.State != node.State {
			r.endWaits()
		}
		r.Node = node
		rows[i] = r
	}
	v.rows = rows
}

func (v *View) findRow(name string) *row {
	if i := slices.IndexFunc(v.rows, func(r *row) bool { return r.Name == name }); i >= 0 {
		return v.rows[i]
	}
	return nil
}

// addNote records a note, and reports whether the table shows notes of its kind.
func (r *row) addNote(note progress.Note) bool {
	switch note.Kind {
	case progress.KindState:
		r.endWaits()
	case progress.KindActions:
		r.endWaits()
		r.actions = append(r.actions, note)
	case progress.KindWait, progress.KindFailedCheck:
		if r.wait.Kind == progress.KindFailedCheck && note.Process != r.wait.Process {
			r.earlierWait = r.wait
		}
		if note.Process == "" || note.Process == r.earlierWait.Process {
			r.earlierWait = progress.Note{}
		}
		r.wait = note
	default:
		return false
	}
	return true
}

func (r *row) endWaits() { r.wait, r.earlierWait = progress.Note{}, progress.Note{} }
