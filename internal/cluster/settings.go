package cluster

import (
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/cluster/settings"
)

// Every node holds all settings. The node that receives a user's request publishes the new record. Each node then
// writes it to disk and publishes an acknowledgment. A node that sees an acknowledgment of a record that it lacks
// fetches the full Report of that peer, so a record also spreads if its writer is lost.

const (
	// fetchDelay is how long a node waits for a record whose acknowledgment has arrived first.
	fetchDelay = time.Second / 5
	// fetchRetry is the time between two attempts to fetch missing records.
	fetchRetry = 2 * time.Second
)

// distrustReason explains why a node that cannot authenticate its peers ignores their settings.
const distrustReason = "it has users, but the cluster has no secret: set cluster_secret on all nodes"

// settingsState holds the settings of the local node.
type settingsState struct {
	current settings.Set
	// needsSave is true if the settings or the lineage have changed since the last SaveSettings effect.
	needsSave bool
	// saving is the file that the driver is writing, or nil.
	saving *settings.File
	// hasSaveFailed is true if the last write has failed. It is repeated at the next tick.
	hasSaveFailed bool
	// fetchAt is when to look for peers that have records which the local node lacks, or zero.
	fetchAt time.Time
}

// nodeSettings is what one node has published about its settings.
type nodeSettings struct {
	// isSupported is false if the node runs a release without replicas.
	isSupported bool
	lineage     settings.Lineage
	// stored holds the stamps of the records that the node has on disk.
	stored     settings.Set
	storeError string
}

// loadSettings initializes the settings from the file of the previous run.
func (c *Core) loadSettings(file settings.File) {
	c.settings.current = settings.NewSet(file.Records)
	c.self.settings = nodeSettings{
		isSupported: true,
		lineage:     file.Lineage,
		stored:      settings.NewSet(mapSlice(file.Records, settings.Record.Stamp)),
	}
}

// isConnected reports whether the local node currently receives the updates of a node, which may be itself.
func (c *Core) isConnected(n *node) bool {
	return n == c.self || n.state == InstanceRunning || n.state == InstanceChecked
}

// sharesLineage reports whether the settings of a node belong to the same cluster as the local ones.
func (c *Core) sharesLineage(n *node) bool {
	return n.settings.lineage.ID == c.self.settings.lineage.ID
}

func (c *Core) applyPeerSettings(n *node, r *ReplicaReport) {
	n.settings.isSupported = true
	if r.Lineage != nil {
		n.settings = nodeSettings{isSupported: true, lineage: *r.Lineage}
		c.replicas.touchAll()
	}
	if c.sharesLineage(n) {
		isNewPort := func(r settings.Record) bool { return r.Kind == settings.Port && c.lacksSetting(r) }
		if slices.ContainsFunc(r.Settings, isNewPort) {
			c.replicas.touchAll() // The range may overlap that of another application.
		}
		c.mergeSettings(matching(r.Settings, c.acceptsFromPeer))
	}
	if r.Stored == nil {
		return
	}
	c.applyAcknowledgment(n, r.Stored)
	if c.settings.fetchAt.IsZero() && c.sharesLineage(n) && slices.ContainsFunc(r.Stored.Stamps, c.lacksSetting) {
		c.settings.fetchAt = c.now.Add(fetchDelay)
	}
}

// acceptsFromPeer reports whether the local node takes a record from a peer. If any host can pose as a peer, the
// node takes nothing that would otherwise need a login.
func (c *Core) acceptsFromPeer(r settings.Record) bool {
	if c.cfg.WithholdsSecrets && r.HasSecret() {
		return false
	}
	return !c.distrustsPeers || r.Kind == settings.Port
}

func (c *Core) lacksSetting(stamp settings.Record) bool {
	return c.acceptsFromPeer(stamp) && !c.settings.current.Covers(stamp)
}

func (c *Core) applyAcknowledgment(n *node, ack *StoredSettings) {
	stored, changed := n.settings.stored.Merge(ack.Stamps)
	n.settings.stored = stored
	c.replicas.touchApplications(changed)
	if n.settings.storeError != ack.Error {
		n.settings.storeError = ack.Error
		c.replicas.touchAll()
		c.touchNode(n)
	}
}

func (c *Core) mergeSettings(records []settings.Record) {
	merged, changed := c.settings.current.Merge(records)
	c.settings.current = merged
	c.settings.needsSave = c.settings.needsSave || len(changed) > 0
	c.replicas.touchApplications(changed)
}

// refusesSettings reports whether the local node has peers that it cannot authenticate; see distrustReason.
func (c *Core) refusesSettings() bool { return c.distrustsPeers && len(c.nodes) > 1 }

// checkSettingsWritable returns an error if a user's change of the settings could not reach the cluster.
func (c *Core) checkSettingsWritable() error {
	master := c.masterNode()
	switch {
	case c.refusesSettings():
		return fault(Failed, "%s cannot share the change, because %s", c.self.id.Nick, distrustReason)
	case master != nil && !master.settings.isSupported:
		return fault(NotApplicable, "%s", oldMasterReason(master))
	case c.state().isClosing():
		return fault(BadState, "the cluster is in the state %s", c.state())
	case master == nil && !c.isStandalone() && (c.self.settings.lineage.ID == "" || !c.replicas.hasHadMaster):
		// A node that has just booted does not know which nodes are up and what they run, so it cannot see the result.
		return fault(BadState, "the cluster has no Master yet: try again when it has formed")
	}
	return nil
}

// writeSettings completes the records in place and publishes them. They win over all records that the node knows.
func (c *Core) writeSettings(by caller.Caller, records []settings.Record) {
	if len(records) == 0 {
		return
	}
	c.ensureLineage()
	clock := max(c.settings.current.Clock()+1, int64(c.wallNow()*1e6))
	for i := range records {
		records[i].By = by
		records[i].Clock = clock + int64(i)
		records[i].Node = c.cfg.Self
	}
	c.publishSettings(slices.Clone(records))
}

// amendSetting publishes a changed copy of a record. The copy wins only over the original, so a user's later change
// still holds even if it has not arrived yet.
func (c *Core) amendSetting(r settings.Record) {
	r.By = caller.Caller{}
	r.Clock++
	r.Node = c.cfg.Self
	c.ensureLineage()
	c.publishSettings([]settings.Record{r})
}

func (c *Core) publishSettings(records []settings.Record) {
	c.mergeSettings(records)
	c.share(Delta{Replicas: &ReplicaReport{Settings: records}})
}

// saveSettings asks the driver to write the settings, unless they are unchanged or a write is in progress.
func (c *Core) saveSettings() {
	s := &c.settings
	if !s.needsSave || s.saving != nil || c.self.settings.lineage.ID == "" {
		return
	}
	s.needsSave = false
	s.hasSaveFailed = false
	s.saving = &settings.File{Lineage: c.self.settings.lineage, Records: s.current.All()}
	c.emit(SaveSettings{File: *s.saving})
}

// handleSettingsSaved acknowledges the records that are now on disk, or publishes why they are not.
func (c *Core) handleSettingsSaved(ev SettingsSaved) {
	file := c.settings.saving
	c.settings.saving = nil
	own := &c.self.settings
	if file == nil || file.Lineage.ID != own.lineage.ID {
		return
	}
	c.settings.hasSaveFailed = ev.Error != ""
	ack := &StoredSettings{Error: ev.Error}
	if ev.Error == "" {
		isNew := func(r settings.Record) bool { return !own.stored.Covers(r) }
		ack.Stamps = mapSlice(matching(file.Records, isNew), settings.Record.Stamp)
		if c.refusesSettings() {
			ack.Error = distrustReason
		}
	}
	if len(ack.Stamps) > 0 || ack.Error != own.storeError {
		c.applyAcknowledgment(c.self, ack)
		c.share(Delta{Replicas: &ReplicaReport{Stored: ack}})
	}
}

// retrySave repeats a write of the settings that has failed.
func (c *Core) retrySave() {
	if c.settings.hasSaveFailed {
		c.settings.needsSave = true
		c.saveSettings()
	}
}

// setDistrust applies a LocalDistrust event. The next acknowledgment shows the peers whether the node takes settings.
func (c *Core) setDistrust(on bool) {
	if on != c.distrustsPeers && c.self.settings.lineage.ID != "" {
		c.settings.needsSave = true
		c.settings.fetchAt = c.now
	}
	c.distrustsPeers = on
}

// fetchSettings requests the full Reports of enough peers to get all records that the local node lacks.
func (c *Core) fetchSettings() {
	s := &c.settings
	if s.fetchAt.IsZero() || s.fetchAt.After(c.now) {
		return
	}
	s.fetchAt = noDeadline
	expected := s.current
	for _, n := range c.nodes {
		if n == c.self || !c.isConnected(n) || !c.sharesLineage(n) {
			continue
		}
		missing := matching(n.settings.stored.MissingIn(expected), c.acceptsFromPeer)
		if len(missing) > 0 {
			expected, _ = expected.Merge(missing)
			s.fetchAt = c.now.Add(fetchRetry)
			c.emit(Resync{Identifier: n.id.Identifier})
		}
	}
}

// lacksSettingsOf reports whether a connected peer has later settings of an application than the local node.
func (c *Core) lacksSettingsOf(application string) bool {
	return !c.distrustsPeers && slices.ContainsFunc(c.nodes, func(n *node) bool {
		return c.isConnected(n) && c.sharesLineage(n) &&
			!c.settings.current.CoversApplication(n.settings.stored, application, c.unsharedKinds()...)
	})
}

// hasSettingsOf reports whether a node has caught up on the settings of an application. A node that cannot write
// its file counts as caught up, because it has the settings in memory and a full disk must not prevent a failover.
func (c *Core) hasSettingsOf(n *node, application string) bool {
	return n == c.self || c.sharesLineage(n) && (n.settings.storeError != "" ||
		n.settings.stored.CoversApplication(c.settings.current, application, c.unsharedKinds()...))
}

// nodesWithout returns the nodes that are up and do not have all the given records on disk. Nodes of an earlier
// release do not count: they run no replicas, and they fetch the settings after their upgrade.
func (c *Core) nodesWithout(records []settings.Record) []*node {
	return matching(c.nodes, func(n *node) bool {
		// A node from elsewhere adopts the settings only when it is admitted.
		isMember := n.state == InstanceRunning || c.isConnected(n) && c.sharesLineage(n)
		isMissing := func(r settings.Record) bool { return !c.sharesLineage(n) || !n.settings.stored.Covers(r) }
		return isMember && n.settings.isSupported && slices.ContainsFunc(records, isMissing)
	})
}
