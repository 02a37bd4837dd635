package cluster

import (
	"slices"
	"time"
)

// StartupWait is the longest time for which a starting node waits for the other members of its cluster.
const StartupWait = 10 * time.Second

// discoveryWait returns how long a starting node waits for the nodes outside supvisors_list at most.
func (cfg *Config) discoveryWait() time.Duration {
	switch {
	case !cfg.Discovery:
		return 0
	case cfg.hasStoredMembers():
		return StartupWait
	}
	return tickPeriod
}

// awaitsDiscovery reports whether a starting node still waits for nodes outside supvisors_list. With a stored list
// of members, the wait ends early when all of them are present, or when a peer has finished its own wait.
func (c *Core) awaitsDiscovery(present []*node) bool {
	if c.now.Sub(c.start) >= c.cfg.discoveryWait() {
		return false
	}
	if !c.cfg.hasStoredMembers() {
		return true
	}
	isAbsent := func(n *node) bool { return n.isStoredMember && !c.hasLeft(n) && !slices.Contains(present, n) }
	isElecting := func(n *node) bool { return n.modes.State == Election }
	return slices.ContainsFunc(c.nodes, isAbsent) && !slices.ContainsFunc(present, isElecting)
}
