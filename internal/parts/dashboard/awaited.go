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

// isWantedAtStart reports whether a starting cluster needs a node. One of the synchro_options is enough, so the option
// that needs the fewest nodes decides.
func isWantedAtStart(v *cluster.View, cfg *cluster.Config, n *cluster.InstanceView) bool {
	isNode := func(id cluster.Identity) bool { return id.Identifier == n.Identifier }
	switch {
	case cfg.Sync[rules.SyncCore]:
		return slices.ContainsFunc(cfg.Core, func(name string) bool { return slices.Contains(v.Resolve(name), n) })
	case cfg.Sync[rules.SyncStrict]:
		return slices.ContainsFunc(cfg.Instances, isNode) || slices.ContainsFunc(cfg.Members, isNode)
	}
	return true
}
