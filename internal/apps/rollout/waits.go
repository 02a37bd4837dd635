package rollout

import (
	"maps"
	"slices"

	"github.com/supvisors/supvisors/internal/api/ops/progress"
)

// maxWaits is how many notes about waits one node may add to a roll-out. All nodes store and send them.
const maxWaits = 30

// Waits holds the notes in which a node says what its tasks of one roll-out wait for. Unlike the notes of a Report,
// they reach the Master while the task runs. They decide nothing, so the node does not save them.
type Waits struct {
	Rollout ID `json:"rollout"`
	NoteList
}

// NoteWait reports what the subject's running task is waiting for. Users who follow the roll-out see the note. NoteWait
// ignores a text that this node has already reported.
func (c *Core) NoteWait(subject Subject, note progress.Note) {
	task, runs := c.tasks[subject]
	waits := c.waits[subject]
	if waits.Rollout != task.Rollout.ID {
		waits = Waits{Rollout: task.Rollout.ID}
	}
	if !runs || len(waits.Texts) >= maxWaits || slices.Contains(waits.Texts, note.Text) {
		return
	}
	waits.NoteList = waits.with(note)
	c.waits[subject] = waits
	c.notify(c.master)
}

// forgetEndedWaits drops the waits, soaks and failed spares of ended roll-outs, so that updates stay small.
func (c *Core) forgetEndedWaits() {
	hasEnded := func(subject Subject) bool { return c.rollouts[subject] == nil || c.rollouts[subject].Phase.Ended() }
	maps.DeleteFunc(c.waits, func(subject Subject, _ Waits) bool { return hasEnded(subject) })
	maps.DeleteFunc(c.soaks, func(subject Subject, _ ID) bool { return hasEnded(subject) })
	maps.DeleteFunc(c.failedSpares, func(subject Subject, _ FailedSpares) bool { return hasEnded(subject) })
}

// collectWaits adds the new waits of all nodes to the notes of a running roll-out. Only the Master calls it.
func (c *Core) collectWaits(r *Rollout) {
	if r.Phase.Ended() {
		return
	}
	r.addWaits(c.cfg.Self, c.waits[r.Subject])
	for _, node := range r.Nodes {
		r.addWaits(node, c.updates[node].Waits[r.Subject])
	}
}

func (r *Rollout) addWaits(node string, waits Waits) {
	if waits.Rollout != r.ID {
		return
	}
	for _, note := range waits.notes()[:min(len(waits.Texts), maxWaits)] {
		if !slices.ContainsFunc(r.Notes, func(n Note) bool { return n.Node == node && n.Text == note.Text }) {
			r.addNotes(node, note)
		}
	}
}
