package cluster

import (
	"maps"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster/settings"
)

// savedReplicas is the state of replicas and settings in an upgrade in place. It omits the orders in flight, because
// repeating them does no harm.
type savedReplicas struct {
	// Nodes holds what each node has published, by identifier. It omits the nodes of earlier releases.
	Nodes    map[string]*ReplicaReport `json:"nodes"`
	Settings []settings.Record         `json:"settings,omitempty"`
	Plans    []ReplicaPlan             `json:"plans,omitempty"`
}

func (c *Core) saveReplicas() *savedReplicas {
	saved := &savedReplicas{
		Nodes:    map[string]*ReplicaReport{},
		Settings: settings.EncodeSecrets(c.settings.current.All(), settings.Plaintext{}),
	}
	for _, n := range c.nodes {
		if n.settings.isSupported {
			saved.Nodes[n.id.Identifier] = c.replicaReport(n)
		}
	}
	saved.Plans = slices.SortedFunc(maps.Values(c.replicas.plans), func(a, b ReplicaPlan) int {
		return compareNames(a.Program, b.Program)
	})
	return saved
}

// restoreReplicas continues from a saved state, which is nil if a release without replicas has saved the Core.
func (c *Core) restoreReplicas(saved *savedReplicas) {
	if saved == nil {
		// The earlier release ignored what its peers published, and the peers take this node for such a release.
		c.loadSettings(c.cfg.Settings)
		c.share(Delta{Replicas: c.replicaReport(c.self)})
		return
	}
	records, err := settings.DecodeSecrets(saved.Settings, settings.Plaintext{})
	if err != nil {
		c.log(Error, "a secret was lost in the upgrade: %s", err)
	}
	c.settings.current = settings.NewSet(records)
	for _, n := range c.nodes {
		c.replaceReplicaReport(n, saved.Nodes[n.id.Identifier])
	}
	c.setReplicaPlans(saved.Plans)
	c.settings.needsSave = c.self.settings.lineage.ID != ""
	c.reviewPrograms()
	c.saveSettings() // The upgrade may have interrupted a write.
}
