package cluster

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// Fact is an entry in the recent history of the cluster, as the local node observed it. Consumers read Facts to
// learn about changes instead of comparing Views.
type Fact struct {
	// Number counts the facts of this run of the node, starting at 1.
	Number uint64
	At     time.Time
	Kind   FactKind
	// Node is the node concerned. It is zero if the fact is not about a node, or if a MasterChanged leaves no
	// Master.
	Node Identity
	// State is the state of Node. It is set for ParticipationChanged and ProcessChanged.
	State InstanceState
	// DownReason is set for ParticipationChanged.
	DownReason DownReason
	// Availability is set for AvailabilityChanged.
	Availability Availability
	// Cluster is the new cluster state of a StateChanged fact.
	Cluster State
	// Before is the previous cluster state of a StateChanged fact.
	Before State
	// Term is the election term of a MasterChanged fact.
	Term uint64
	// Process is the process concerned. For a fact about an application, only Process.Group is set.
	Process process.Namespec
	// On lists the nodes that run the process of a ConflictBegan fact.
	On []Identity
	// Was and Is are the old and new status in a ProcessChanged fact. Was is nil if the process was added to
	// the node, and Is is nil if it was removed.
	Was, Is *ProcessInfo
	// Forced is the forced state of a ProcessForced fact.
	Forced *Forced
}

// FactKind is the kind of a Fact.
type FactKind int

// The values of FactKind.
const (
	ParticipationChanged FactKind = iota // A node has joined the cluster or gone down.
	AvailabilityChanged                  // A user has changed the availability of a node.
	NodeForgotten
	MasterChanged
	StateChanged // The cluster state has changed.
	ConflictBegan
	ConflictEnded
	ApplicationAdded
	ApplicationRemoved
	ProcessChanged // A node has reported a new status of a process.
	ProcessForced  // The cluster has overridden the displayed state of a process.
)

// String returns the fact in a sentence.
func (f Fact) String() string {
	switch f.Kind {
	case AvailabilityChanged:
		return f.Node.Nick + " is " + f.Availability.String()
	case NodeForgotten:
		return f.Node.Nick + " has left the cluster for good"
	case MasterChanged:
		if f.Node.Identifier == "" {
			return "there is no Master"
		}
		return f.Node.Nick + " is the Master"
	case StateChanged:
		return "the cluster is in " + f.Cluster.String()
	case ConflictBegan:
		nicks := make([]string, len(f.On))
		for i, n := range f.On {
			nicks[i] = n.Nick
		}
		return fmt.Sprintf("%s is up more than once: on %s", f.Process, strings.Join(nicks, " and "))
	case ConflictEnded:
		return f.Process.String() + " is not in conflict any more"
	case ApplicationAdded:
		return f.Process.Group + " is configured"
	case ApplicationRemoved:
		return f.Process.Group + " is not configured any more"
	case ProcessForced:
		return fmt.Sprintf("%s is %s: %s", f.Process, f.Forced.State, f.Forced.Reason)
	case ProcessChanged:
		if f.Is == nil {
			return fmt.Sprintf("%s is not configured on %s any more", f.Process, f.Node.Nick)
		}
		return fmt.Sprintf("%s is %s on %s", f.Process, f.Is.State, f.Node.Nick)
	}
	if f.DownReason.Kind == Present {
		return f.Node.Nick + " is " + f.State.String()
	}
	return f.Node.Nick + " " + f.DownReason.String()
}

// A View contains the facts that are younger than factRetention, so that a consumer that skips some Views can catch up.
// It contains at least minFacts. Only a burst since the previous tick can take it far beyond maxFacts.
const (
	minFacts      = 200
	maxFacts      = 10_000
	factRetention = 30 * time.Second
)

// recordFact appends a fact to the history. Views share the slice, so existing entries are never overwritten.
func (c *Core) recordFact(f Fact) {
	c.factCount++
	f.Number = c.factCount
	f.At = c.now
	c.facts = append(c.facts, f)
}

// dropFacts discards the facts that a View no longer has to contain, once there are enough to be worth a copy.
func (c *Core) dropFacts() {
	old := 0
	for kept := len(c.facts); kept > minFacts; kept-- {
		if age := c.now.Sub(c.facts[old].At); age < tickPeriod || (age <= factRetention && kept <= maxFacts) {
			break
		}
		old++
	}
	if old >= minFacts {
		c.facts = slices.Clone(c.facts[old:])
	}
}

// recordProcess records a change in the status of a process on a node. A new process in the state STOPPED is
// not recorded.
func (c *Core) recordProcess(p *proc, n *node, was, is *ProcessInfo) {
	isNewAndStopped := was == nil && is.State == process.Stopped
	isUnchanged := was != nil && is != nil && *was == *is
	if isNewAndStopped || isUnchanged {
		return
	}
	c.recordFact(Fact{Kind: ProcessChanged, Node: n.id, State: n.state, Process: p.ns, Was: was, Is: is})
}

// recordForced records a ProcessForced fact if the forced state of a process is new or has a new reason.
func (c *Core) recordForced(p *proc, was *Forced) {
	if p.forced != nil && (was == nil || was.Since != p.forced.Since || was.Reason != p.forced.Reason) {
		c.recordFact(Fact{Kind: ProcessForced, Process: p.ns, Forced: p.forced})
	}
}

// participationFact returns a ParticipationChanged fact with the current state of a node.
func (c *Core) participationFact(n *node) Fact {
	return Fact{Node: n.id, State: n.state, DownReason: n.downReason}
}

// recordModes records a fact if the Master or the cluster state has changed since the last call.
func (c *Core) recordModes() {
	m := &c.self.modes
	if m.Master != c.recordedMaster {
		f := Fact{Kind: MasterChanged, Term: m.Term}
		if n := c.masterNode(); n != nil {
			f.Node = n.id
		}
		c.recordFact(f)
	}
	if m.State != c.recordedState {
		c.recordFact(Fact{Kind: StateChanged, Cluster: m.State, Before: c.recordedState})
	}
	c.recordedMaster = m.Master
	c.recordedState = m.State
}

// recordConflict records a fact if a conflict of the process has begun or ended.
func (c *Core) recordConflict(p *proc) {
	is := p.isInConflict() || p.duplicates != nil
	if is == p.conflict {
		return
	}
	p.conflict = is
	f := Fact{Kind: ConflictEnded, Process: p.ns}
	if is {
		f.Kind = ConflictBegan
		copies := p.duplicates
		if copies == nil {
			copies = p.running
		}
		for _, n := range copies {
			f.On = append(f.On, n.id)
		}
	}
	c.recordFact(f)
}

// UnreadFacts returns the facts with a Number above *read, oldest first, and advances *read to the last of
// them.
func (v *View) UnreadFacts(read *uint64) []Fact {
	i := len(v.Facts)
	for i > 0 && v.Facts[i-1].Number > *read {
		i--
	}
	news := v.Facts[i:]
	if len(news) > 0 {
		*read = news[len(news)-1].Number
	}
	return news
}
