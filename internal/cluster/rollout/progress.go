package rollout

import (
	"fmt"
	"slices"
	"strings"
)

const noScopeWarning = "warning: an earlier version of supvisors has led this roll-out, and does not start new or " +
	"failed processes of running applications; upgrade the Master and the other nodes, then roll out again"

// ProgressLines describes the progress of the roll-out for users. Every line is unique, so a client that polls
// can print just the lines that it has not printed yet.
func (r *Rollout) ProgressLines() []string {
	if r.IsRemoval() {
		return r.removalLines()
	}
	title := r.Subject.Title(r.To)
	lines := []string{title + " goes to " + strings.Join(r.Nodes, ", ")}
	counts, warnings := r.DescribeReplicas()
	for _, line := range counts {
		lines = append(lines, "replicas of "+line)
	}
	for _, line := range warnings {
		lines = append(lines, "warning: "+line)
	}
	lines = append(lines, r.warningLines()...)
	for i, node := range r.Nodes[:r.StartedNodes] {
		if r.takesPart(node) {
			lines = append(lines, node+": changing")
		}
		for _, note := range r.Notes {
			if note.Node == node && note.Stage == InTurn {
				lines = append(lines, node+": "+note.Text)
			}
		}
		if i < r.HealthyNodes && r.takesPart(node) && !r.IsFinal {
			lines = append(lines, node+": good")
		}
	}
	for _, note := range r.Notes {
		if line := note.Node + ": " + note.Text; !slices.Contains(lines, line) {
			lines = append(lines, line)
		}
	}
	if r.Reason != "" {
		lines = append(lines, r.Cause())
	}
	for _, node := range slices.Backward(r.Nodes[:r.StartedNodes]) {
		if r.Phase < Committing && r.takesPart(node) && r.isRollbackDue(node) {
			lines = append(lines, node+": going back")
		}
	}
	switch r.Phase {
	case Done:
		if !r.HasScope {
			lines = append(lines, noScopeWarning)
		}
		if r.Confirmed && r.Checked == 0 && !r.IsFinal {
			lines = append(lines, "warning: no node has restarted or checked a process, so "+title+
				" is untested")
		}
		lines = append(lines, title+" is in use")
		if len(r.Failing) > 0 {
			lines[len(lines)-1] += ", but some processes that should run do not:\n" + strings.Join(r.Failing, "\n")
		}
	case RolledBack:
		lines = append(lines, title+" is withdrawn")
		if r.From.Number > 0 {
			lines[len(lines)-1] += "; " + r.Subject.Title(r.From) + " is in use"
		}
	case RollbackFailed:
		lines = append(lines, title+" is withdrawn, but not all nodes could roll back:\n"+r.RollbackErrors)
	}
	if r.IsRollback && r.IsWithdrawn() && r.Phase.Ended() {
		lines[len(lines)-1] += fmt.Sprintf("\nthe rollback has failed; rollback %s --force puts %s in use even if that "+
			"stops all processes that serve", r.rollbackArguments(), title)
	}
	return lines
}

// rollbackArguments returns the arguments of the rollback command that asks for the version To.
func (r *Rollout) rollbackArguments() string {
	if r.To.Number == 0 {
		return r.Subject.Name()
	}
	return fmt.Sprintf("%s %d", r.Subject.Name(), r.To.Number)
}

// warningLines returns the warnings of the preflight check, and one for each node that was left out later.
func (r *Rollout) warningLines() (lines []string) {
	for _, text := range r.Warnings {
		lines = append(lines, "warning: "+text)
	}
	for _, node := range r.leftOutAsLost() {
		lines = append(lines, "warning: "+node+" was lost and is left out; it catches up when it returns")
	}
	return append(lines, r.describeLostSpares()...)
}

// removalLines is ProgressLines for an undeploy.
func (r *Rollout) removalLines() []string {
	name := r.Subject.Name()
	lines := append([]string{"removing " + name + " from " + strings.Join(r.Nodes, ", ")}, r.warningLines()...)
	switch {
	case r.Phase != Done:
		return lines
	case len(r.Failing) > 0:
		return append(lines, name+" is not removed completely:\n"+strings.Join(r.Failing, "\n"))
	}
	return append(lines, name+" is removed; its folders shared and logs stay")
}

// Cause returns Reason, prefixed with the name of the failed node if there is one.
func (r *Rollout) Cause() string {
	if r.FailedNode == "" {
		return r.Reason
	}
	return r.FailedNode + ": " + r.Reason
}

// Node returns the node that is currently changing its version, or else the node that caused the rollback.
func (r *Rollout) Node() string {
	if r.Phase == Changing && r.HealthyNodes < r.StartedNodes {
		return r.Nodes[r.HealthyNodes]
	}
	return r.FailedNode
}
