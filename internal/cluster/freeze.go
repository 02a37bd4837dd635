package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// Under the partition_policy FREEZE, only the part of a cluster that runs a process may start it again. Every other part freezes it. If the process is
// down when the network breaks, all parts freeze it, because a start may be under way in any of them. The nodes copy these records from each other, so
// a Master that has not seen the loss knows them too.

// Frozen records that a lost node may run a process, so the cluster must not start it.
type Frozen struct {
	Namespec process.Namespec `json:"namespec"`
	Node     string           `json:"node"`
	Nick     string           `json:"nick"`          // for peers that have never met the node
	Ran      bool             `json:"ran,omitempty"` // the process was up there; else the node could have started it since
	Since    float64          `json:"since"`         // seconds since the Epoch
}

func (f *Frozen) reason() string {
	if f.Ran {
		return "frozen: " + f.Nick + " is lost, and may still run it"
	}
	return "frozen: " + f.Nick + " is lost, and may have started it"
}

// freeze records the processes that a node may run after its loss. It must be called before its processes are taken away.
func (c *Core) freeze(n *node) {
	for _, app := range c.apps {
		for _, p := range app.procs {
			if f, mayRun := c.frozenBy(p, n); mayRun && c.stillFrozen(f) {
				f.Since = c.wallNow()
				c.self.modes.Frozen = append(slices.Clip(c.self.modes.Frozen), f)
				p.overtaken = c.hasJob(app)
			}
		}
	}
	c.reviewFrozen()
}

// frozenBy returns the record, without its time, that the loss of a node would leave for a process. It also reports
// whether the process is under FREEZE and the node may run it.
func (c *Core) frozenBy(p *proc, n *node) (f Frozen, mayRun bool) {
	if p.rules.Partition != rules.Freeze || p.infos[n] == nil {
		return Frozen{}, false
	}
	allowed := p.rules.Identifiers
	if p.app.rules.Distribution != rules.AllInstances {
		allowed = p.app.rules.Identifiers
	}
	f = Frozen{Namespec: p.ns, Node: n.id.Identifier, Nick: n.id.Nick, Ran: slices.Contains(p.running, n)}
	return f, f.Ran || slices.Contains(c.allowedNodes(allowed), n)
}

// distinctFrozen drops, in place, the records that repeat an earlier one.
func distinctFrozen(list []Frozen) []Frozen {
	seen := map[Frozen]bool{}
	return slices.DeleteFunc(list, func(f Frozen) bool {
		key := Frozen{Namespec: f.Namespec, Node: f.Node, Ran: f.Ran}
		again := seen[key]
		seen[key] = true
		return again
	})
}

// stillFrozen reports whether a record holds. It ends when the node is back or was removed, or when a user has started the process. If the process
// was down at the loss, any start ends it: the other parts have frozen the process too.
func (c *Core) stillFrozen(f Frozen) bool {
	heard := func(n *node) bool { return n.state == InstanceChecked || n.state == InstanceRunning }
	if n := c.byID[f.Node]; n != nil && (n == c.self || heard(n) || n.revoked || c.hasLeft(n)) {
		return false
	}
	p := c.find(f.Namespec)
	return p != nil && p.rules.Partition == rules.Freeze &&
		!slices.ContainsFunc(p.up(), func(n *node) bool { return heard(n) && (!f.Ran || !p.infos[n].ByCluster) })
}

// reviewFrozen merges the records of all nodes and drops those that have ended. This node obeys a record about a node that it does not know, but does not
// pass it on: else the record would outlive the removal of that node.
func (c *Core) reviewFrozen() {
	c.reviewRecalled()
	all := slices.DeleteFunc(slices.Clone(c.self.modes.Frozen), c.ofUnknownNode)
	all = append(all, matching(c.recalled, c.ofUnknownNode)...)
	for _, n := range c.nodes {
		if n != c.self {
			all = append(all, n.modes.Frozen...)
		}
	}
	if len(all)+len(c.frozen) == 0 {
		return
	}
	all = slices.DeleteFunc(distinctFrozen(all), func(f Frozen) bool { return !c.stillFrozen(f) })
	if !slices.Equal(all, c.frozen) {
		for _, f := range slices.Concat(all, c.frozen) {
			if p := c.find(f.Namespec); p != nil {
				p.frozen = nil
				c.touchProcess(p)
			}
		}
	}
	for _, f := range all {
		p := c.find(f.Namespec)
		if p.frozen == nil || f.Ran && !p.frozen.Ran {
			p.frozen = &f
		}
		p.overtaken = p.overtaken && c.hasJob(p.app)
	}
	c.frozen, c.self.modes.Frozen = all, slices.DeleteFunc(slices.Clone(all), c.ofUnknownNode)
}

func (c *Core) ofUnknownNode(f Frozen) bool { return c.byID[f.Node] == nil }

// heldBack reports whether a start must not happen because its process is frozen. A user may start it, but not by a request from before the loss.
func (cmd *command) heldBack() bool {
	return cmd.proc.frozen != nil && (cmd.cause.Why != ByRequest || cmd.proc.overtaken)
}

// postpone keeps the start of a frozen process for the time when the node is back. The rest of the sequence does not start without a required
// process, but the application is not stopped.
func (c *Core) postpone(j *job, p *proc) {
	if p.frozen.Ran {
		c.log(Warn, "process %s is %s", p.ns, p.frozen.reason())
	} else {
		c.force(p, process.Fatal, p.frozen.reason())
	}
	c.owe(p.ns)
	if p.holdsUpSequence() {
		j.planned = map[int][]*command{}
	}
}
