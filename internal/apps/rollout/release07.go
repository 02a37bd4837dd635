package rollout

import "slices"

// This file holds what only release 0.7 needs. That release takes a peer that omits a flag for the oldest release.

// update07 holds the fields of an Update that only release 0.7 uses.
type update07 struct {
	// That release sends its apps in Apps. It sends the other roll-outs in OwnRollouts if the receiver may belong to
	// another cluster. It treats the three lists of a received update alike.
	OwnRollouts []Rollout `json:"own_rollouts,omitempty"`
	Apps        []Rollout `json:"apps,omitempty"`
	// Without KnowsStages and KnowsRounds, it commits a roll-out that the sender has not confirmed.
	KnowsStages bool `json:"knows_stages,omitempty"`
	KnowsRounds bool `json:"knows_rounds,omitempty"`
	// Without KnowsClock, it renumbers roll-outs, and may roll one back.
	KnowsClock bool `json:"knows_clock,omitempty"`
	// Without KnowsPartial, it sends its full state in each update.
	KnowsPartial bool `json:"knows_partial,omitempty"`
	// Without KnowsSoaking, it omits Times.Starts and Times.Soak.
	KnowsSoaking bool `json:"knows_soaking,omitempty"`
}

func newUpdate07() update07 {
	return update07{KnowsStages: true, KnowsRounds: true, KnowsClock: true, KnowsPartial: true, KnowsSoaking: true}
}

// convertFrom07 moves all roll-outs of a received update to Rollouts.
func (n *Update) convertFrom07() {
	n.Rollouts = slices.Concat(n.Rollouts, n.OwnRollouts, n.Apps)
	n.update07 = update07{}
}

// request07 holds the field of a Request that only release 0.7 reads. Stored roll-outs have it too.
type request07 struct {
	// Without HasScope, a Master with that release repeats the preflight check, and users get a false warning.
	HasScope bool `json:"has_scope,omitempty"`
}

// MarkScopeFor07 tells the nodes with release 0.7 that Scope, Tolerated and Autostart are filled in.
func (o *Request) MarkScopeFor07() { o.HasScope = true }
