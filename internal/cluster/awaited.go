package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/rules"
)

// AwaitedNodes returns the identifiers of the absent nodes that the local node waits for in SYNCHRONIZATION.
func (v *View) AwaitedNodes(cfg *Config) []string {
	awaited := []string{}
	if v.Self.Modes.State != Synchronization {
		return awaited
	}
	for _, n := range v.Instances {
		isExcused := slices.Contains(v.Self.Modes.Left, n.Identifier) || n.NickOwner != ""
		if n != v.Self && n.State != InstanceRunning && !isExcused && v.isWantedAtStart(cfg, n) {
			awaited = append(awaited, n.Identifier)
		}
	}
	return awaited
}

// isWantedAtStart reports whether a starting cluster needs a node. One of the synchro_options is enough, so the option
// that needs the fewest nodes decides.
func (v *View) isWantedAtStart(cfg *Config, n *InstanceView) bool {
	isNode := func(id Identity) bool { return id.Identifier == n.Identifier }
	switch {
	case cfg.Sync[rules.SyncCore]:
		return slices.ContainsFunc(cfg.Core, func(name string) bool { return slices.Contains(v.Resolve(name), n) })
	case cfg.Sync[rules.SyncStrict]:
		return slices.ContainsFunc(cfg.Instances, isNode) || slices.ContainsFunc(cfg.Members, isNode)
	}
	return true
}
