package cluster

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// Fact is something that has happened in the cluster, as this node knows it. Readers take it from here and compare no Views.
type Fact struct {
	Number   uint64 // counts the facts of this run
	At       time.Time
	Kind     FactKind
	Node     Identity         // that it is about; none when there is no Master any more, and for a state or a conflict
	State    InstanceState    // of a PartChanged
	Absence  Absence          // of a PartChanged
	Standing Standing         // of a StandingChanged
	Cluster  State            // of a StateChanged
	Before   State            // of a StateChanged: the one before
	Term     uint64           // of a MasterChanged
	Process  process.Namespec // of a conflict, a ProcessChanged or a ProcessForced; news about an application has only the Group
	On       []Identity       // the nodes where the process of a ConflictBegan is up
	Was, Is  *ProcessInfo     // of a ProcessChanged, on the Node in its State: nil before the node knew the process, and when it does not any more
	Forced   *Forced          // of a ProcessForced
}

// FactKind is the kind of a Fact.
type FactKind int

// The kinds.
const (
	PartChanged     FactKind = iota // a node takes part from now on, or does not any more
	StandingChanged                 // its user wants it to take another part
	NodeForgotten
	MasterChanged
	StateChanged // of the cluster
	ConflictBegan
	ConflictEnded
	ApplicationAdded
	ApplicationRemoved
	ProcessChanged // what a node tells of it, other than that it was never started
	ProcessForced  // the cluster shows a state that no node has told
)

// String returns the fact in a sentence.
func (f Fact) String() string {
	switch f.Kind {
	case StandingChanged:
		return f.Node.Nick + " is " + f.Standing.String()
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
	if f.Absence.Kind == Present {
		return f.Node.Nick + " is " + f.State.String()
	}
	return f.Node.Nick + " " + f.Absence.String()
}

// A View has the latest facts: as many as that, and all that are younger than that. A reader that missed some Views finds them there.
const (
	maxFacts = 200
	factTime = 30 * time.Second
)

// record adds to the facts. Views share the list, so no entry is ever overwritten.
func (c *Core) record(f Fact) {
	c.recorded++
	f.Number = c.recorded
	f.At = c.now
	c.facts = append(c.facts, f)
}

// dropFacts lets go of the oldest ones.
func (c *Core) dropFacts() {
	if old := len(c.facts) - maxFacts; old >= maxFacts && c.now.Sub(c.facts[old].At) > factTime {
		c.facts = slices.Clone(c.facts[old:])
	}
}

// recordProcess adds what a node tells of a process. That it was never started is no news.
func (c *Core) recordProcess(p *proc, n *node, was, is *ProcessInfo) {
	if was == nil && is.State == process.Stopped || was != nil && is != nil && *was == *is {
		return
	}
	c.record(Fact{Kind: ProcessChanged, Node: n.id, State: n.state, Process: p.ns, Was: was, Is: is})
}

// recordForced adds that the cluster gives a process a state, or another reason for it.
func (c *Core) recordForced(p *proc, was *Forced) {
	if p.forced != nil && (was == nil || was.Since != p.forced.Since || was.Reason != p.forced.Reason) {
		c.record(Fact{Kind: ProcessForced, Process: p.ns, Forced: p.forced})
	}
}

// partOf is the fact that tells which part a node takes.
func (c *Core) partOf(n *node) Fact { return Fact{Node: n.id, State: n.state, Absence: n.absence} }

// recordModes adds what a Step has changed of the cluster.
func (c *Core) recordModes() {
	m := &c.self.modes
	if m.Master != c.toldMaster {
		f := Fact{Kind: MasterChanged, Term: m.Term}
		if n := c.masterNode(); n != nil {
			f.Node = n.id
		}
		c.record(f)
	}
	if m.State != c.toldState {
		c.record(Fact{Kind: StateChanged, Cluster: m.State, Before: c.toldState})
	}
	c.toldMaster = m.Master
	c.toldState = m.State
}

// recordConflict adds that a process has come into a conflict or out of it.
func (c *Core) recordConflict(p *proc) {
	is := p.conflicting() || p.duplicates != nil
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
	c.record(f)
}

// News returns the facts that a reader has not read yet, oldest first. read is the number of its last one, and is moved on.
func (v *View) News(read *uint64) []Fact {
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
