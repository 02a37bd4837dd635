package cluster

import (
	"maps"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/process"
)

// savedReplicas is the state of replicas and settings in an upgrade in place. It omits the orders in flight, because
// repeating them does no harm.
type savedReplicas struct {
	// Nodes holds what each node has published, by identifier. It omits the nodes of earlier releases.
	Nodes    map[string]*ReplicaReport `json:"nodes"`
	Settings []settings.Record         `json:"settings,omitempty"`
	Plans    []ReplicaPlan             `json:"plans,omitempty"`
	Programs []savedProgram            `json:"programs,omitempty"`
	// Arriving is replicaState.arriving, by the namespec of the replica.
	Arriving map[string]ReplicaHistory `json:"arriving,omitempty"`
}

// savedProgram holds the fields of a program that cannot be derived from what the nodes publish.
type savedProgram struct {
	Name          process.Namespec       `json:"name"`
	Moving        map[int]ReplicaHistory `json:"moving,omitempty"`
	ReplacedCount *int                   `json:"replaced_count,omitempty"`
	StopsOfEnded  map[string]int64       `json:"stops_of_ended,omitempty"`
}

func (c *Core) saveReplicas() *savedReplicas {
	saved := &savedReplicas{
		Nodes:    map[string]*ReplicaReport{},
		Settings: settings.EncodeSecrets(c.settings.current.All(), settings.Plaintext{}),
		Arriving: map[string]ReplicaHistory{},
	}
	for _, n := range c.nodes {
		if n.settings.isSupported {
			saved.Nodes[n.id.Identifier] = c.replicaReport(n)
		}
	}
	saved.Plans = slices.SortedFunc(maps.Values(c.replicas.plans), func(a, b ReplicaPlan) int {
		return compareNames(a.Program, b.Program)
	})
	for _, p := range c.replicas.programs {
		saved.Programs = append(saved.Programs, savedProgram{
			Name:          p.name,
			Moving:        maps.Clone(p.moving),
			ReplacedCount: p.replacedCount,
			StopsOfEnded:  maps.Clone(p.stopsOfEnded),
		})
	}
	for name, history := range c.replicas.arriving {
		saved.Arriving[name.String()] = history
	}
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
	for _, s := range saved.Programs {
		if p := c.replicas.find(s.Name); p != nil {
			maps.Copy(p.moving, s.Moving)
			maps.Copy(p.stopsOfEnded, s.StopsOfEnded)
			p.replacedCount = s.ReplacedCount
		}
	}
	for name, history := range saved.Arriving {
		c.replicas.arriving[process.ParseNamespec(name)] = history
	}
	c.setReplicaPlans(saved.Plans)
	if c.self.settings.lineage.ID != "" {
		// The upgrade may have interrupted a write, or the wait for a peer's records.
		c.settings.needsSave = true
		c.settings.fetchAt = c.now
	}
	c.reviewPrograms()
	c.saveSettings()
}
