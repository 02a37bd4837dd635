package cluster

import (
	"maps"
	"reflect"
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// ModesChange describes Modes by their difference from the previous Modes of the same node. Every node sends its
// changes to every peer, so with complete Modes the traffic of an election would grow with the cube of the number of
// nodes.
type ModesChange struct {
	// Status has the fields of the new Modes that are neither lists nor maps. It is nil if none of them has changed.
	Status *Modes `json:"status,omitempty"`
	// Instances has the new and the changed entries of Modes.Instances, and Forgotten the keys of the removed entries.
	Instances map[string]InstanceState `json:"instances,omitempty"`
	Forgotten []string                 `json:"forgotten,omitempty"`

	// The remaining fields describe the lists of the same names.
	Lost          ListChange[process.Namespec] `json:"lost,omitempty"`
	PendingStarts ListChange[process.Namespec] `json:"pending_starts,omitempty"`
	Tickets       ListChange[SharedTicket]     `json:"tickets,omitempty"`
	PendingStops  ListChange[process.Namespec] `json:"pending_stops,omitempty"`
	Jobs          ListChange[string]           `json:"jobs,omitempty"`
	Done          ListChange[Done]             `json:"done,omitempty"`
	ReplacedSteps ListChange[process.Namespec] `json:"replaced_steps,omitempty"`
	StepClaims    ListChange[StepClaim]        `json:"step_claims,omitempty"`
	StepGrants    ListChange[StepClaim]        `json:"step_grants,omitempty"`
	Updating      ListChange[string]           `json:"updating,omitempty"`
	Left          ListChange[string]           `json:"left,omitempty"`
	Deaf          ListChange[string]           `json:"deaf,omitempty"`
	Frozen        ListChange[Frozen]           `json:"frozen,omitempty"`
	Voters        ListChange[string]           `json:"voters,omitempty"`
}

// diffModes returns the change that turns a into b.
func diffModes(a, b *Modes) *ModesChange {
	change := &ModesChange{
		Lost:          diffLists(a.Lost, b.Lost),
		PendingStarts: diffLists(a.PendingStarts, b.PendingStarts),
		Tickets:       diffListsByKey(a.Tickets, b.Tickets, SharedTicket.name),
		PendingStops:  diffLists(a.PendingStops, b.PendingStops),
		Jobs:          diffLists(a.Jobs, b.Jobs),
		Done:          diffLists(a.Done, b.Done),
		ReplacedSteps: diffLists(a.ReplacedSteps, b.ReplacedSteps),
		StepClaims:    diffLists(a.StepClaims, b.StepClaims),
		StepGrants:    diffLists(a.StepGrants, b.StepGrants),
		Updating:      diffLists(a.Updating, b.Updating),
		Left:          diffLists(a.Left, b.Left),
		Deaf:          diffLists(a.Deaf, b.Deaf),
		Frozen:        diffLists(a.Frozen, b.Frozen),
		Voters:        diffLists(a.Voters, b.Voters),
	}
	if !a.hasStatusOf(b) {
		change.Status = new(Modes)
		change.Status.copyStatus(b)
	}
	if isSameMap(a.Instances, b.Instances) {
		return change
	}
	change.Instances = map[string]InstanceState{}
	for id, state := range b.Instances {
		if old, isKnown := a.Instances[id]; !isKnown || old != state {
			change.Instances[id] = state
		}
	}
	for id := range a.Instances {
		if _, isKept := b.Instances[id]; !isKept {
			change.Forgotten = append(change.Forgotten, id)
		}
	}
	slices.Sort(change.Forgotten)
	return change
}

// applyExceptInstances returns m with the new status and lists. The result ok is false if the change does not fit m.
func (c *ModesChange) applyExceptInstances(m Modes) (_ Modes, ok bool) {
	if c.Status != nil {
		m.copyStatus(c.Status)
	}
	ok = c.Lost.applyTo(&m.Lost) &&
		c.PendingStarts.applyTo(&m.PendingStarts) &&
		c.Tickets.applyTo(&m.Tickets) &&
		c.PendingStops.applyTo(&m.PendingStops) &&
		c.Jobs.applyTo(&m.Jobs) &&
		c.Done.applyTo(&m.Done) &&
		c.ReplacedSteps.applyTo(&m.ReplacedSteps) &&
		c.StepClaims.applyTo(&m.StepClaims) &&
		c.StepGrants.applyTo(&m.StepGrants) &&
		c.Updating.applyTo(&m.Updating) &&
		c.Left.applyTo(&m.Left) &&
		c.Deaf.applyTo(&m.Deaf) &&
		c.Frozen.applyTo(&m.Frozen) &&
		c.Voters.applyTo(&m.Voters)
	return m, ok
}

// apply returns the Modes that the change describes. The result ok is false if the change does not fit old.
func (c *ModesChange) apply(old Modes) (m Modes, ok bool) {
	m, ok = c.applyExceptInstances(old)
	if len(c.Instances)+len(c.Forgotten) > 0 {
		m.Instances = make(map[string]InstanceState, len(old.Instances))
		maps.Copy(m.Instances, old.Instances)
		maps.Copy(m.Instances, c.Instances)
		for _, id := range c.Forgotten {
			delete(m.Instances, id)
		}
	}
	return m, ok
}

// ModesAfter applies the Delta to old and returns the result. The result ok is false if the Delta does not
// concern the Modes, or does not fit old.
func (d *Delta) ModesAfter(old Modes) (m Modes, ok bool) {
	switch {
	case d.ModesChange != nil:
		return d.ModesChange.apply(old)
	case d.Modes != nil:
		return *d.Modes, true
	}
	return old, false
}

// copyStatus copies the fields that are neither lists nor maps.
func (m *Modes) copyStatus(from *Modes) {
	m.State = from.State
	m.Degraded = from.Degraded
	m.Discovery = from.Discovery
	m.Master = from.Master
	m.Starting = from.Starting
	m.Stopping = from.Stopping
	m.Term = from.Term
	m.Protocol = from.Protocol
	m.HasOperated = from.HasOperated
	m.HoldsStopOfAll = from.HoldsStopOfAll
	m.FollowsKill = from.FollowsKill
}

// hasStatusOf compares the fields that copyStatus copies.
func (m *Modes) hasStatusOf(other *Modes) bool {
	return m.State == other.State &&
		m.Degraded == other.Degraded &&
		m.Discovery == other.Discovery &&
		m.Master == other.Master &&
		m.Starting == other.Starting &&
		m.Stopping == other.Stopping &&
		m.Term == other.Term &&
		m.Protocol == other.Protocol &&
		m.HasOperated == other.HasOperated &&
		m.HoldsStopOfAll == other.HoldsStopOfAll &&
		m.FollowsKill == other.FollowsKill
}

// hasObservationsOf compares the fields that every node updates when any node or process changes.
func (m *Modes) hasObservationsOf(other *Modes) bool {
	hasSameInstances := isSameMap(m.Instances, other.Instances) || maps.Equal(m.Instances, other.Instances)
	return hasSameInstances && slices.Equal(m.Lost, other.Lost) && slices.Equal(m.Done, other.Done)
}

// hasDecisionsOf compares all fields that hasObservationsOf does not.
func (m *Modes) hasDecisionsOf(other *Modes) bool {
	return m.hasStatusOf(other) &&
		slices.Equal(m.PendingStarts, other.PendingStarts) &&
		slices.Equal(m.Tickets, other.Tickets) &&
		slices.Equal(m.PendingStops, other.PendingStops) &&
		slices.Equal(m.Jobs, other.Jobs) &&
		slices.Equal(m.ReplacedSteps, other.ReplacedSteps) &&
		slices.Equal(m.StepClaims, other.StepClaims) &&
		slices.Equal(m.StepGrants, other.StepGrants) &&
		slices.Equal(m.Updating, other.Updating) &&
		slices.Equal(m.Left, other.Left) &&
		slices.Equal(m.Deaf, other.Deaf) &&
		slices.Equal(m.Frozen, other.Frozen) &&
		slices.Equal(m.Voters, other.Voters)
}

// isSameMap reports whether a and b are the same map object, which is a cheap way to know that their contents
// are equal.
func isSameMap(a, b map[string]InstanceState) bool {
	return reflect.ValueOf(a).Pointer() == reflect.ValueOf(b).Pointer()
}
