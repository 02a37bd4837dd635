package rollout

import (
	"slices"
	"strings"
)

const noScopeWarning = "warning: an earlier version of supvisors has led this roll-out, and does not start new or " +
	"failed processes of running applications; upgrade the Master and the other nodes, then roll out again"

// ProgressLines describes the progress of the roll-out for users. Every line is unique, so a client that polls
// can print just the lines that it has not printed yet.
func (r *Rollout) Lines() []string {
	title := r.Subject.Title(r.To)
	lines := []string{title + " goes to " + strings.Join(r.Nodes, ", ")}
	for i, node := range r.Nodes[:r.Turn] {
		lines = append(lines, node+": changing")
		for _, note := range r.Notes {
			if note.Node == node && note.Stage == InTurn {
				lines = append(lines, node+": "+note.Text)
			}
		}
		if i < r.Good {
			lines = append(lines, node+": good")
		}
	}
	for _, note := range r.Notes {
		if line := note.Node + ": " + note.Text; note.Stage != InTurn && !slices.Contains(lines, line) {
			lines = append(lines, line)
		}
	}
	if r.Text != "" {
		lines = append(lines, r.Cause())
	}
	for _, node := range slices.Backward(r.Nodes[:r.Turn]) {
		if r.Phase < Settling && r.isRollbackDue(node) {
			lines = append(lines, node+": going back")
		}
	}
	switch r.Phase {
	case Done:
		if !r.HasScope {
			lines = append(lines, noScopeWarning)
		}
		if r.Confirmed && r.Judged == 0 {
			lines = append(lines, "warning: no node has restarted or judged a process, so "+title+
				" was not seen to work")
		}
		lines = append(lines, title+" is in use")
		if len(r.Failing) > 0 {
			lines[len(lines)-1] += ", but some processes that should run do not:\n" + strings.Join(r.Failing, "\n")
		}
	case Back:
		lines = append(lines, title+" is withdrawn")
		if r.From.Number > 0 {
			lines[len(lines)-1] += "; " + r.Subject.Title(r.From) + " is in use"
		}
	case Failed:
		lines = append(lines, title+" is withdrawn, but not all nodes could go back:\n"+r.Stuck)
	}
	return lines
}

// Cause returns Reason, prefixed with the name of the failed node if there is one.
func (r *Rollout) Cause() string {
	if r.Culprit == "" {
		return r.Text
	}
	return r.Culprit + ": " + r.Text
}

// Node returns the node that is currently changing its version, or else the node that caused the rollback.
func (r *Rollout) Node() string {
	if r.Phase == Changing && r.Good < r.Turn {
		return r.Nodes[r.Good]
	}
	return r.Culprit
}
