package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// With partition_policy FREEZE, only the side of a network partition that runs a process may restart it. All
// other sides freeze the process, which means that they do not start it. If the process is down when the
// partition begins, all sides freeze it, because any of them may be starting it. Nodes copy the Frozen records
// from each other, so that a Master that missed the partition also obeys them.

// Frozen records that a lost node may run a process, so the cluster must not start it.
type Frozen struct {
	Namespec process.Namespec `json:"namespec"`
	Node     string           `json:"node"`
	// Nick is the display name of the lost node, for peers that have never been in contact with it.
	Nick string `json:"nick"`
	// Ran is true if the process was up on the lost node. Otherwise the node may have started it since.
	Ran bool `json:"ran,omitempty"`
	// Since is when the process was frozen, in seconds since the Unix epoch.
	Since float64 `json:"since"`
}

func (f *Frozen) reason() string {
	if f.Ran {
		return "frozen: " + f.Nick + " is lost, and may still run it"
	}
	return "frozen: " + f.Nick + " is lost, and may have started it"
}

// freezeProcessesOf creates Frozen records for the processes that a lost node may be running. It must be called
// before loseProcesses.
func (c *Core) freezeProcessesOf(n *node) {
	for _, app := range c.apps {
		for _, p := range app.procs {
			if f, mayRun := c.frozenBy(p, n); mayRun && c.isStillFrozen(f) {
				f.Since = c.wallNow()
				c.self.modes.Frozen = append(slices.Clip(c.self.modes.Frozen), f)
				if p.ticket != nil {
					p.ticket.OverridesFreeze = false // The user did not know of this loss.
				}
			}
		}
	}
	c.reviewFrozen()
}

// frozenBy returns the Frozen record that the loss of n would create for p, without the timestamp. The result
// mayRun is true if p has partition_policy FREEZE and n may be running it.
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

// distinctFrozen removes duplicate records from list in place, ignoring their nicks and timestamps.
func distinctFrozen(list []Frozen) []Frozen {
	seen := map[Frozen]bool{}
	return slices.DeleteFunc(list, func(f Frozen) bool {
		key := Frozen{Namespec: f.Namespec, Node: f.Node, Ran: f.Ran}
		again := seen[key]
		seen[key] = true
		return again
	})
}

// isStillFrozen reports whether a Frozen record still applies. A record ends when its node returns, leaves or
// is revoked, or when a user starts the process. If the process was down when the node was lost, any start ends
// the record, because the other sides of the partition have frozen the process too.
func (c *Core) isStillFrozen(f Frozen) bool {
	isConnected := func(n *node) bool { return n.state == InstanceChecked || n.state == InstanceRunning }
	if n := c.byID[f.Node]; n != nil && (n == c.self || isConnected(n) || n.isRevoked || c.hasLeft(n)) {
		return false
	}
	p := c.find(f.Namespec)
	return p != nil && p.rules.Partition == rules.Freeze &&
		!slices.ContainsFunc(p.upNodes(), func(n *node) bool {
			return isConnected(n) && (!f.Ran || !p.infos[n].ByCluster)
		})
}

// reviewFrozen merges the Frozen records of all nodes and drops those that have ended. The local node obeys a
// record about an unknown node but does not republish it, because the record would otherwise outlive the
// removal of that node.
func (c *Core) reviewFrozen() {
	c.reviewRestoredFrozen()
	all := slices.DeleteFunc(slices.Clone(c.self.modes.Frozen), c.namesUnknownNode)
	all = append(all, matching(c.restoredFrozen, c.namesUnknownNode)...)
	for _, n := range c.nodes {
		if n != c.self {
			all = append(all, n.modes.Frozen...)
		}
	}
	if len(all)+len(c.frozen) == 0 {
		return
	}
	all = slices.DeleteFunc(distinctFrozen(all), func(f Frozen) bool { return !c.isStillFrozen(f) })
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
	}
	c.frozen = all
	c.self.modes.Frozen = slices.DeleteFunc(slices.Clone(all), c.namesUnknownNode)
}

func (c *Core) namesUnknownNode(f Frozen) bool { return c.byID[f.Node] == nil }

// postponeFrozenStart keeps the start of a frozen process pending until the lost node returns. If the process
// is required, the rest of the start sequence is dropped, but the application is not stopped.
func (c *Core) postponeFrozenStart(t *ticket) {
	p := t.proc
	if p.frozen.Ran {
		c.log(Warn, "process %s is %s", p.ns, p.frozen.reason())
	} else {
		c.forceState(p, process.Fatal, p.frozen.reason())
	}
	c.recordPendingStart(p.ns)
	c.haltSequenceAt(t)
}
