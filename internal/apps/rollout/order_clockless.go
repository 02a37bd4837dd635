package rollout

import "cmp"

// A roll-out that an older release has stored may have no timestamps. This file orders such states by their IDs. No
// node can supply the timestamps later, because each would invent different ones.

// rankingID returns the greatest ID of a complete roll-out that this state includes or has won against.
func (r *Rollout) rankingID() ID {
	if r.Outranked.compare(r.completeID()) > 0 {
		return r.Outranked
	}
	return r.completeID()
}

// compareWithoutClocks orders two states by their IDs, except that a state which has won by its timestamp also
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
