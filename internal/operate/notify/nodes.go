package notify

import (
	"slices"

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

// isCutOff reports whether this node has lost most of its cluster.
func (n nodes) isCutOff() bool { return n.countLost() > len(n.running()) }
