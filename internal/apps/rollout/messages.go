package rollout

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
)

// This file keeps messages small. A node sends its full state when it meets a peer, and then only the subjects that
// have changed. The receiver rebuilds the full state, so the rest of the Core never sees a partial update.

// A Message is an Update on its way to one node. The driver reports its fate with Core.Delivered.
type Message struct {
	To     string
	Update Update
	state  sentState
}

// sentState is what a peer knows about this node once it has accepted the update with the number seq.
type sentState struct {
	seq int
	// rollouts can be compared by pointer, because the Core replaces a roll-out to change it.
	rollouts map[Subject]*Rollout
	reports  map[Subject]Report
}

// IsPartial reports whether the update omits the subjects that have not changed.
func (n *Update) IsPartial() bool { return n.Base != 0 }

// MessageFor builds the next message for a node. It is partial if that node has accepted the previous one.
func (c *Core) MessageFor(node string) Message {
	base := c.delivered[node]
	delete(c.delivered, node)
	if !c.hasReported(node) || c.hasDroppedSubject(base) {
		base = sentState{}
	}
	update := c.updateSince(base, node)
	state := sentState{seq: update.Seq, rollouts: maps.Clone(c.rollouts), reports: maps.Clone(update.Reports)}
	maps.DeleteFunc(update.Reports, func(subject Subject, report Report) bool {
		known, isKnown := base.reports[subject]
		return isKnown && reflect.DeepEqual(known, report)
	})
	return Message{To: node, Update: update, state: state}
}

// Delivered records that the receiver has accepted a message. Without this call, the next message has the full state.
func (c *Core) Delivered(m Message) { c.delivered[m.To] = m.state }

// hasDroppedSubject reports whether the node has given up a roll-out since base, which no partial update can express.
func (c *Core) hasDroppedSubject(base sentState) bool {
	for subject := range base.rollouts {
		if c.rollouts[subject] == nil {
			return true
		}
	}
	return false
}

// UpdateFor builds an update with the full state for the given node.
func (c *Core) UpdateFor(node string) Update { return c.updateSince(sentState{}, node) }

// updateSince builds an update with all reports, and with the roll-outs that have changed since base.
func (c *Core) updateSince(base sentState, node string) Update {
	c.sent++
	n := Update{
		From:         c.cfg.Self,
		Run:          c.run,
		Seq:          c.sent,
		Base:         base.seq,
		WantsReply:   !c.received[node] || c.awaitsWitness(node),
		IsSynced:     c.isSynced,
		Reports:      make(map[Subject]Report, len(c.inventories)),
		Identity:     c.identity,
		Behind:       map[Subject]string{},
		Waits:        maps.Clone(c.waits),
		Soaks:        maps.Clone(c.soaks),
		Soaking:      slices.Clone(c.soaking),
		FailedSpares: maps.Clone(c.failedSpares),
		update07:     newUpdate07(),
	}
	for _, subject := range c.subjects() {
		if r := c.rollouts[subject]; r != base.rollouts[subject] {
			n.Rollouts = append(n.Rollouts, *r)
		}
	}
	for subject, inventory := range c.inventories {
		n.Reports[subject] = c.reportOf(c.cfg.Self, subject)
		if inventory.Behind != "" {
			n.Behind[subject] = inventory.Behind
		}
	}
	return n
}

// complete adds the subjects that a partial update omits. It returns false unless known is the update's base.
func (n *Update) complete(known Update) bool {
	if known.Run != n.Run || known.Seq != n.Base {
		return false
	}
	n.Rollouts = replaceRollouts(known.Rollouts, n.Rollouts)
	reports := make(map[Subject]Report, len(known.Reports))
	maps.Copy(reports, known.Reports)
	maps.Copy(reports, n.Reports)
	n.Reports = reports
	n.Base = 0
	return true
}

// replaceRollouts returns all with the changed roll-outs in place of those of the same subjects. Roll-outs of other
// subjects are added. It modifies neither slice.
func replaceRollouts(all, changed []Rollout) []Rollout {
	if len(changed) == 0 {
		return all
	}
	result := slices.Clone(all)
	for _, r := range changed {
		if at := indexOf(all, r.Subject); at >= 0 {
			result[at] = r
		} else {
			result = append(result, r)
		}
	}
	if len(result) > len(all) {
		slices.SortFunc(result, func(a, b Rollout) int { return cmp.Compare(a.Subject, b.Subject) })
	}
	return result
}

func indexOf(all []Rollout, subject Subject) int {
	for i := range all {
		if all[i].Subject == subject {
			return i
		}
	}
	return -1
}

// propagateStep schedules the updates after a roll-out has changed. before is nil if its subject is new. A roll-out has
// a few phases, but several steps for each node, so a step within a phase must not cost a message to and from each.
func (c *Core) propagateStep(before, r *Rollout) {
	switch {
	case before == nil || before.ID != r.ID || before.Phase != r.Phase:
		c.propagate()
	case c.master == c.cfg.Self && r.differsOnlyInTurns(before):
		concerned := r.Nodes[min(before.countTurns(), r.StartedNodes):r.StartedNodes]
		for _, node := range slices.Sorted(maps.Keys(c.up)) {
			if node == r.Source || slices.Contains(concerned, node) {
				c.notify(node)
			} else if !slices.Contains(c.out.NotifyLater, node) {
				c.out.NotifyLater = append(c.out.NotifyLater, node)
			}
		}
	case !c.isKnownToMaster(r):
		c.propagate()
	}
}

// differsOnlyInTurns reports whether nothing has happened since before, except that nodes have begun or passed their
// turns. For the other nodes, that only changes the progress that they show.
func (r *Rollout) differsOnlyInTurns(before *Rollout) bool {
	advanced := *before
	advanced.StartedNodes = r.StartedNodes
	advanced.HealthyNodes = r.HealthyNodes
	advanced.NodesAhead = r.NodesAhead
	advanced.Notes = r.Notes
	advanced.Checked = r.Checked
	return r.Phase == Changing && reflect.DeepEqual(&advanced, r) &&
		reflect.DeepEqual(before.ReplicaPlans(), r.ReplicaPlans())
}

// isKnownToMaster reports whether another node is the Master, and has sent this very state.
func (c *Core) isKnownToMaster(r *Rollout) bool {
	theirs := c.updates[c.master].Rollouts
	at := indexOf(theirs, r.Subject)
	return at >= 0 && reflect.DeepEqual(&theirs[at], r)
}
