package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/cluster/settings"
)

// The driver encrypts the secrets of apps on their way to the peers. If it cannot, it withholds them. Each node then
// keeps the secrets that it has stored earlier, takes only their removals, and does not wait for those of its peers.

// LocalSecrecy replaces Config.WithholdsSecrets when the node joins a cluster.
type LocalSecrecy struct{ WithholdsSecrets bool }

func (LocalSecrecy) event() {}

// LocalErasure makes a node that has left its cluster forget the secrets, also on its disk. It records no removals, so the
// node gets the secrets back if it joins again.
type LocalErasure struct {
	// Except lists the applications that keep the secrets of their programs.
	Except []string
}

func (LocalErasure) event() {}

// eraseSecrets applies a LocalErasure event.
func (s *settingsStore) eraseSecrets(except []string) {
	var erased []string
	kept := matching(s.current.All(), func(r settings.Record) bool {
		isKept := !r.HasSecret() || slices.Contains(except, r.Application) && r.Name != settings.OwnCertificate
		if !isKept {
			erased = append(erased, r.Application)
		}
		return isKept
	})
	s.current = settings.NewSet(kept)
	s.self.settings.stored = settings.NewSet(matching(s.self.settings.stored.All(), s.current.Covers))
	s.replicas.touchApplications(erased)
	s.needsSave = s.needsSave || s.hasSaveFailed || len(erased) > 0
	s.save()
}

// DescribeUnsavedSettings says why the local settings are not on disk yet, or returns "" if they are.
func (c *Core) DescribeUnsavedSettings() string {
	if c.settings.saving != nil {
		return "the disk has not confirmed the write yet"
	}
	if c.settings.hasSaveFailed {
		return c.self.settings.storeError
	}
	return ""
}

// LacksSecrets reports whether a connected peer has a change of a program's secrets that has not reached the local node.
// Peers from other clusters do not count once there is a Master, because their secrets may be set aside.
func (c *Core) LacksSecrets() bool {
	s := &c.settings
	master := s.masterNode()
	isLacking := func(stamp settings.Record) bool {
		return stamp.Kind == settings.Secret && stamp.Application != settings.Certificates && s.lacksSetting(stamp)
	}
	return slices.ContainsFunc(s.nodes, func(n *node) bool {
		isOfCluster := master == nil || s.sharesLineage(n) || n.settings.lineage.ID == master.settings.lineage.ID
		return n != s.self && s.isConnected(n) && isOfCluster &&
			(slices.ContainsFunc(n.settings.stored.All(), isLacking) || slices.ContainsFunc(n.settings.inMemory.All(), isLacking))
	})
}

// unsharedKinds returns the kinds of settings on which the nodes need not agree.
func (s *settingsStore) unsharedKinds() []settings.Kind {
	if s.cfg.WithholdsSecrets {
		return []settings.Kind{settings.Secret}
	}
	return nil
}

// checkNewSecrets returns an error if the cluster cannot take all the secrets among the records.
func (s *settingsStore) checkNewSecrets(records []settings.Record) error {
	secrets := matching(records, settings.Record.HasSecret)
	if len(secrets) > 0 && s.cfg.WithholdsSecrets {
		return fault(Failed, "the cluster stores no secrets, because any host could read them from its nodes: "+
			"set the same cluster_secret on all nodes, or give them certificates for TLS")
	}
	if err := s.current.CheckSecretFits(secrets...); err != nil {
		return fault(Failed, "%s", err)
	}
	return nil
}
