package notify

import (
	"slices"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/cluster"
)

// nodes answers questions about the nodes of a cluster by their nicks. A standalone daemon is a cluster of one.
type nodes struct {
	self string
	// master is "" during an election.
	master string
	// view is empty on a standalone daemon.
	view *cluster.View
}

func (p *Part) nodes() nodes {
	view := p.topology.View()
	if view == nil {
		self := p.deps.History.Node()
		return nodes{self: self, master: self, view: &cluster.View{}}
	}
	return nodesOf(view)
}

// nodesOf returns the nodes of a view, which must know its own node.
func nodesOf(view *cluster.View) nodes {
	all := nodes{self: view.Self.Nick, view: view}
	if master := view.Master(); master != nil {
		all.master = master.Nick
	}
	return all
}

// find returns the node with that nick, or nil.
func (n nodes) find(nick string) *cluster.InstanceView {
	if found := n.view.InstancesWithNick(nick); len(found) > 0 {
		return found[0]
	}
	return nil
}

// nickOf returns the nick for an identifier, or "".
func (n nodes) nickOf(identifier string) string {
	if i := n.view.Instance(identifier); i != nil {
		return i.Nick
	}
	return ""
}

func (n nodes) isRunning(nick string) bool {
	i := n.find(nick)
	return nick == n.self || i != nil && i.State == cluster.InstanceRunning
}

// running returns the nicks of the running nodes in order, but with the Master first. It includes this node.
func (n nodes) running() []string {
	nicks := []string{n.self}
	for _, i := range n.view.Instances {
		if i.State == cluster.InstanceRunning && i.Nick != n.self {
			nicks = append(nicks, i.Nick)
		}
	}
	slices.Sort(nicks)
	if at := slices.Index(nicks, n.master); at > 0 {
		nicks = slices.Insert(slices.Delete(nicks, at, at+1), 0, n.master)
	}
	return nicks
}

// countLost returns the number of nodes that are down although no user has stopped them.
func (n nodes) countLost() (count int) {
	for _, i := range n.view.Instances {
		if i.State != cluster.InstanceRunning && i.DownReason.IsUnplanned() {
			count++
		}
	}
	return count
}

// hasLostMost reports whether this node has lost most of its cluster.
func (n nodes) hasLostMost() bool { return n.countLost() > len(n.running()) }

// isOutsider reports whether this node was removed or excluded from its cluster.
func (n nodes) isOutsider() bool {
	return n.view.Self != nil && (!n.view.Self.Availability.IsMember() || n.view.IsSuspended())
}

// findAbsent returns the peers that this node misses although no user has stopped them. The peers of a node that is
// cut off are lost one by one, so after the first loss a silent peer counts too. A peer that has never responded counts
// only while this node is alone, because supvisors_list may name hosts that do not exist yet.
func (n nodes) findAbsent() (absent []*cluster.InstanceView) {
	hasLostPeer, isAlone := n.countLost() > 0, len(n.running()) == 1
	for _, i := range n.view.Instances {
		var isAbsent bool
		switch {
		case i.Nick == n.self || i.DownReason.IsPlanned():
		case i.State == cluster.InstanceRunning:
			isAbsent = i.IsSuspected && hasLostPeer
		default:
			isAbsent = i.DownReason.IsUnplanned() || isAlone
		}
		if isAbsent {
			absent = append(absent, i)
		}
	}
	return absent
}

// countSides returns how many nodes this one reaches, including itself, and how many it misses.
func (n nodes) countSides() (reached, missed int) {
	reached = len(n.running())
	for _, i := range n.findAbsent() {
		missed++
		if i.State == cluster.InstanceRunning {
			reached--
		}
	}
	return reached, missed
}

// isIsolated reports whether this member misses at least half of its cluster, as the survivor of two hosts does.
func (n nodes) isIsolated() bool {
	reached, missed := n.countSides()
	return missed >= reached && !n.isOutsider()
}

// isCutOff reports whether this member misses more than half of its cluster, so that the fault is probably its own.
func (n nodes) isCutOff() bool {
	reached, missed := n.countSides()
	return missed > reached && !n.isOutsider()
}

// limitToKnown adapts the problems to what this node can know. A removed or excluded node omits the problems that it
// infers from the absence of its former peers. An isolated node describes the programs of its peers as out of
// reach instead of down.
func (n nodes) limitToKnown(problems []doctor.Problem) []doctor.Problem {
	if n.isOutsider() {
		return slices.DeleteFunc(slices.Clone(problems), doctor.Problem.RestsOnAbsence)
	}
	if !n.isIsolated() {
		return problems
	}
	var absent []string
	for _, i := range n.findAbsent() {
		absent = append(absent, i.Nick)
	}
	slices.Sort(absent)
	known := make([]doctor.Problem, len(problems))
	for i, p := range problems {
		known[i] = doctor.AsOutOfReach(p, n.view, absent)
	}
	return known
}
