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

// freezer decides which processes are frozen. Its results are proc.frozen and the field Frozen of the local Modes.
type freezer struct {
	*nodeTable
	cfg  *Config
	core freezerCore

	// active is the union of the records of all nodes that applied at the last review, without duplicates. A process
	// that has such a record points to it in proc.frozen, and prefers one that has Ran set.
	active []Frozen
	// restored holds the records from the previous run that are not shared with the peers yet.
	restored []Frozen
	// stored is the list that was last written to disk. A SaveFrozen effect shares it, so it is never modified.
	stored []Frozen
	// hasRule is true once any process has had partition_policy FREEZE.
	hasRule bool
}

// notePolicy must be called whenever a process gets its rules.
func (f *freezer) notePolicy(policy rules.PartitionPolicy) {
	f.hasRule = f.hasRule || policy == rules.Freeze
}

// freezeProcessesOf creates Frozen records for the processes that a lost node may be running. It must be called
// before loseProcesses.
func (f *freezer) freezeProcessesOf(n *node) {
	for _, app := range f.core.applications() {
		for _, p := range app.procs {
			if r, mayRun := f.frozenBy(p, n); mayRun && f.isStillFrozen(r) {
				r.Since = f.core.wallNow()
				f.self.modes.Frozen = append(slices.Clip(f.self.modes.Frozen), r)
				if p.ticket != nil {
					p.ticket.OverridesFreeze = false // The user did not know of this loss.
				}
			}
		}
	}
	f.review()
}

// frozenBy returns the Frozen record that the loss of n would create for p, without the timestamp. The result
// mayRun is true if p has partition_policy FREEZE and n may be running it.
func (f *freezer) frozenBy(p *proc, n *node) (r Frozen, mayRun bool) {
	if p.rules.Partition != rules.Freeze || p.infos[n] == nil {
		return Frozen{}, false
	}
	allowed := p.rules.Identifiers
	if p.app.rules.Distribution != rules.AllInstances {
		allowed = p.app.rules.Identifiers
	}
	r = Frozen{Namespec: p.ns, Node: n.id.Identifier, Nick: n.id.Nick, Ran: slices.Contains(p.running, n)}
	return r, r.Ran || slices.Contains(f.allowedNodes(allowed), n)
}

// distinctFrozen removes duplicate records from list in place, ignoring their nicks and timestamps.
func distinctFrozen(list []Frozen) []Frozen {
	seen := map[Frozen]bool{}
	return slices.DeleteFunc(list, func(r Frozen) bool {
		key := Frozen{Namespec: r.Namespec, Node: r.Node, Ran: r.Ran}
		again := seen[key]
		seen[key] = true
		return again
	})
}

// isStillFrozen reports whether a Frozen record still applies. A record ends when its node returns, leaves or
// is revoked, or when a user starts the process. If the process was down when the node was lost, any start ends
// the record, because the other sides of the partition have frozen the process too.
func (f *freezer) isStillFrozen(r Frozen) bool {
	isConnected := func(n *node) bool { return n.state == InstanceChecked || n.state == InstanceRunning }
	if n := f.byID[r.Node]; n != nil && (n == f.self || isConnected(n) || n.isRevoked || f.hasLeft(n)) {
		return false
	}
	p := f.core.find(r.Namespec)
	return p != nil && p.rules.Partition == rules.Freeze &&
		!slices.ContainsFunc(p.upNodes(), func(n *node) bool {
			return isConnected(n) && (!r.Ran || !p.infos[n].ByCluster)
		})
}

// review merges the Frozen records of all nodes and drops those that have ended. The local node obeys a
// record about an unknown node but does not republish it, because the record would otherwise outlive the
// removal of that node.
func (f *freezer) review() {
	f.reviewRestored()
	all := slices.DeleteFunc(slices.Clone(f.self.modes.Frozen), f.namesUnknownNode)
	all = append(all, matching(f.restored, f.namesUnknownNode)...)
	for _, n := range f.nodes {
		if n != f.self {
			all = append(all, n.modes.Frozen...)
		}
	}
	if len(all)+len(f.active) == 0 {
		return
	}
	all = slices.DeleteFunc(distinctFrozen(all), func(r Frozen) bool { return !f.isStillFrozen(r) })
	if !slices.Equal(all, f.active) {
		for _, r := range slices.Concat(all, f.active) {
			if p := f.core.find(r.Namespec); p != nil {
				p.frozen = nil
				f.core.touchProcess(p)
			}
		}
	}
	for _, r := range all {
		p := f.core.find(r.Namespec)
		if p.frozen == nil || (r.Ran && !p.frozen.Ran) {
			p.frozen = &r
		}
	}
	f.active = all
	f.self.modes.Frozen = slices.DeleteFunc(slices.Clone(all), f.namesUnknownNode)
}

func (f *freezer) namesUnknownNode(r Frozen) bool { return f.byID[r.Node] == nil }
