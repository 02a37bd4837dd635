package cluster

import (
	"github.com/supvisors/supvisors/internal/cluster/settings"
)

// The driver encrypts the secrets of apps on their way to the peers. If it cannot, it withholds them. Each node then
// keeps the secrets that it has stored earlier, takes only their removals, and does not wait for those of its peers.

// LocalSecrecy replaces Config.WithholdsSecrets when the node joins a cluster.
type LocalSecrecy struct{ WithholdsSecrets bool }

func (LocalSecrecy) event() {}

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
