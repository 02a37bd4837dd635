package rolloutview

import (
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/api/ops"
)

// Progress is one state of a roll-out, as the daemon reports it.
type Progress struct {
	// Phase and Nodes are empty if the daemon is too old to report them. Phase is also empty after the end.
	Phase ops.RolloutPhase
	Nodes []Node
	// NewLines holds the progress lines that no earlier Progress has had.
	NewLines []string
	// Cause is the line that says why the roll-out has failed, or "".
	Cause string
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
	// processes lists what the node has started.
	processes string
	// wait is the node's latest "waiting for" note. earlierWait keeps an earlier failed health check visible while
	// the node reports on another process. That check may still be failing: nodes do not report when a wait ends.
	wait, earlierWait string
}

// Update records a new state, and returns the texts that must stay on the screen. A text may have several lines, and
// is not sanitized.
func (v *View) Update(p Progress) (texts []string) {
	// A daemon that has just restarted may not know the roll-out yet. The table then keeps its last state.
	if len(p.Nodes) > 0 {
		v.updateRows(p)
	}
	for _, line := range p.NewLines {
		name, note, _ := strings.Cut(line, ": ")
		kind := classifyNote(note)
		r := v.findRow(name)
		if r != nil {
			r.addNote(kind, note)
		}
		switch {
		case kind == noteOther, line == p.Cause:
			texts = append(texts, reword(line))
		case r != nil && v.CanRedraw: // The table shows the note.
		case kind == noteState:
			texts = append(texts, name+": "+rewordState(note))
		case kind == noteProcesses:
			texts = append(texts, name+": "+shortenProcessList(note))
		default:
			texts = append(texts, reword(line))
		}
	}
	return texts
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

func (r *row) addNote(kind noteKind, note string) {
	switch kind {
	case noteState:
		r.endWaits()
	case noteProcesses:
		r.endWaits()
		r.processes = strings.TrimPrefix(r.processes+"; "+shortenProcessList(note), "; ")
	case noteWait, noteFailedCheck:
		name := awaitedProcess(note)
		if classifyNote(r.wait) == noteFailedCheck && name != awaitedProcess(r.wait) {
			r.earlierWait = r.wait
		}
		if name == "" || name == awaitedProcess(r.earlierWait) {
			r.earlierWait = ""
		}
		r.wait = note
	}
}

func (r *row) endWaits() { r.wait, r.earlierWait = "", "" }
