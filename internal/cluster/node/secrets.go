package node

import (
	"slices"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/settings"
)

// WithholdsSecrets reports whether the secrets of apps must not travel between this node and its peers.
func (n *Node) WithholdsSecrets() bool {
	return !n.cfg.Core.IsStandalone && !n.cfg.Gossip.Keyring.CanSeal()
}

// sealSecrets returns a report as the peers may see it. The report may be nil, and is not modified.
func (n *Node) sealSecrets(report *cluster.ReplicaReport) *cluster.ReplicaReport {
	if report == nil {
		return nil
	}
	sealed := *report
	sealed.Ingress = n.sealIngressKey(report.Ingress)
	if n.WithholdsSecrets() {
		sealed.Settings = slices.DeleteFunc(slices.Clone(report.Settings), settings.Record.HasSecret)
	} else {
		sealed.Settings = settings.EncodeSecrets(report.Settings, n.cfg.Gossip.Keyring)
	}
	return &sealed
}

// openSecrets decrypts the secrets in the report of a peer, which may be nil. It drops those that are not authentic.
// The core fetches them again, because it sees their acknowledgments.
func (n *Node) openSecrets(peer string, report *cluster.ReplicaReport) {
	if report == nil {
		return
	}
	n.openIngressKey(peer, report.Ingress)
	var err error
	report.Settings, err = settings.DecodeSecrets(report.Settings, n.cfg.Gossip.Keyring)
	if err != nil {
		n.cfg.Logger.Error("a secret from a peer cannot be read: check that both nodes have the same "+
			"cluster secret", "peer", peer, "error", err)
	}
}
