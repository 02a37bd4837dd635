package rollout

import "cmp"

// Older daemons drop the timestamps of a roll-out, and order states by their IDs. This file keeps a cluster with such
// daemons in agreement when the two orders differ.

// rankingID returns the greatest ID of a complete roll-out that this state includes or has won against.
func (r *Rollout) rankingID() ID {
	if r.Outranked.compare(r.completeID()) > 0 {
		return r.Outranked
	}
	return r.completeID()
}

// compareWithoutClocks orders two states like an older daemon, except that a state which has won by its timestamp also
// wins against a copy of the loser that has no timestamp.
func (r *Rollout) compareWithoutClocks(o *Rollout) int {
	return cmp.Or(r.rankingID().compare(o.rankingID()), o.completeID().compare(r.completeID()))
}

// recordOutranked updates Outranked after r has won against another state.
func (r *Rollout) recordOutranked(loser *Rollout) {
	if loser.rankingID().compare(r.rankingID()) > 0 {
		r.Outranked = loser.rankingID()
	}
}

// hasPeerWithoutClock reports whether a live node of this cluster orders states by their IDs.
func (c *Core) hasPeerWithoutClock() bool {
	for node := range c.up {
		if update, isKnown := c.updates[node]; isKnown && !update.KnowsClock && !c.foreign[node] {
			return true
		}
	}
	return false
}

// reissueForOlderPeers gives new serials to each state that an older peer would reject, although it has won. That ends
// a running roll-out, because tasks and reports refer to its ID. Any node does this, since the Master may be older.
func (c *Core) reissueForOlderPeers() {
	for _, subject := range c.subjects() {
		r := *c.rollouts[subject]
		if r.rankingID() == r.completeID() || !c.hasPeerWithoutClock() {
			continue
		}
		r.ID.Serial = r.lastSerial() + 1
		if r.Phase >= Committing {
			r.Phase = Done
			r.Stage = InTurn
		} else {
			r.FromID.Serial = r.ID.Serial
			r.ID.Serial++
			r.startRollback(r.FailedNode, cmp.Or(r.Reason, "nodes with another version have returned: deploy again"))
			r.markRolledBack()
		}
		c.merge(r)
	}
}
