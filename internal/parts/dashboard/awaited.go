package dashboard

import (
	"slices"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/rules"
)

// awaitedNodes returns the identifiers of the absent nodes that the local node waits for in SYNCHRONIZATION.
func awaitedNodes(v *cluster.View, cfg *cluster.Config) []string {
	awaited := []string{}
	if v.Self.Modes.State != cluster.Synchronization {
		return awaited
	}
	for _, n := range v.Instances {
		isExcused := slices.Contains(v.Self.Modes.Left, n.Identifier) || n.NickOwner != ""
		if n != v.Self && n.State != cluster.InstanceRunning && !isExcused && isWantedAtStart(v, cfg, n) {
			awaited = append(awaited, n.Identifier)
		}
	}
	return awaited
}

// isWantedAtStart reports whether a starting cluster waits for a node. Only the synchro_options STRICT and CORE limit
// the wait to some of the nodes.
func isWantedAtStart(v *cluster.View, cfg *cluster.Config, n *cluster.InstanceView) bool {
	isStrict, needsCore := cfg.Sync[rules.SyncStrict], cfg.Sync[rules.SyncCore]
	if cfg.Sync[rules.SyncList] || !isStrict && !needsCore {
		return true
	}
	isNode := func(id cluster.Identity) bool { return id.Identifier == n.Identifier }
	namesNode := func(name string) bool { return slices.Contains(v.Resolve(name), n) }
	return slices.ContainsFunc(cfg.Members, isNode) ||
		isStrict && slices.ContainsFunc(cfg.Instances, isNode) ||
		needsCore && slices.ContainsFunc(cfg.Core, namesNode)
}
