package node

import "github.com/supvisors/supvisors/internal/cluster"

// SetIngress publishes the key and the domains of this node's ingress. It never blocks.
func (n *Node) SetIngress(report cluster.IngressReport) {
	n.inbox.put(cluster.LocalIngress{Report: report})
}

// HopAddress returns the HOST:PORT at which the ingress reaches a peer, whose host name it may be unable to resolve.
// After an upgrade in place, the saved address applies until gossip has found the peer again. It never blocks.
func (n *Node) HopAddress(identifier string) string {
	if saved := n.cfg.Saved; saved != nil && n.member(identifier).Addr == "" {
		for _, peer := range saved.Peers {
			if peer.Name == identifier {
				return peer.Addr
			}
		}
	}
	return n.dialAddress(identifier)
}

// ingressKeyLabel binds a sealed key to its purpose and its node.
func ingressKeyLabel(identifier string) []byte { return []byte("ingress key of " + identifier) }

// sealIngressKey returns a report as the peers may see it. The report may be nil, and is not modified.
func (n *Node) sealIngressKey(report *cluster.IngressReport) *cluster.IngressReport {
	if report == nil || len(report.PublicKey) == 0 {
		return report
	}
	sealed := *report
	sealed.PublicKey = nil
	if !n.WithholdsSecrets() {
		sealed.PublicKey = n.cfg.Gossip.Keyring.Seal(report.PublicKey, ingressKeyLabel(n.cfg.Core.Self))
	}
	return &sealed
}

// openIngressKey decrypts the key in the report of a peer, which may be nil. It drops a key that is not authentic.
func (n *Node) openIngressKey(peer string, report *cluster.IngressReport) {
	if report == nil || len(report.PublicKey) == 0 {
		return
	}
	sealed := report.PublicKey
	report.PublicKey = nil
	if n.WithholdsSecrets() {
		return
	}
	key, err := n.cfg.Gossip.Keyring.Open(sealed, ingressKeyLabel(peer))
	if err != nil {
		n.cfg.Logger.Error("ingress key from a peer cannot be read, because decryption failed: check that both "+
			"nodes have the same cluster secret", "peer", peer, "error", err)
		return
	}
	report.PublicKey = key
}
