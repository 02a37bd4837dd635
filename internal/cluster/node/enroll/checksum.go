package enroll

import (
	"context"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/node/certs"
	"github.com/supvisors/supvisors/internal/lib/transit"
)

// compareTimeout limits the request for a peer's checksum in a small cluster.
const compareTimeout = 2 * time.Second

// Checksum returns the SHA-256 of the shared state. Nodes with the same checksum have nothing to exchange.
func (m *Manager) Checksum() string {
	return m.history.record(m.shared.Load()).checksum
}

// syncIfDifferent calls syncPeer unless the peer has the same state already. Each join makes all nodes contact several
// peers, and sending the whole list each time would cost the square of the nodes.
func (m *Manager) syncIfDifferent(ctx context.Context, peer certs.Member) error {
	if m.isIdentityCurrent() && m.agreesWith(ctx, peer.Identifier) {
		return nil
	}
	return m.syncPeer(ctx, peer)
}

// isIdentityCurrent reports whether this node needs neither a new entry in the shared state nor a new certificate.
func (m *Manager) isIdentityCurrent() bool {
	return m.Shared().Nodes[m.Node.Key()].HasSameEndpoint(m.self()) && !m.isRenewalDue()
}

// agreesWith reports whether a peer confirms that it has the same shared state.
func (m *Manager) agreesWith(ctx context.Context, identifier string) bool {
	if m.FetchChecksum == nil || !m.isRunning(identifier) {
		return false
	}
	timeout := compareTimeout
	if IsLarge(m.Shared()) {
		// A new node responds slowly because all members contact it. After a timeout, this node would send the whole
		// list and slow the new node down further.
		timeout = callTimeout
	}
	ctx, cancel := transit.WithTimeout(ctx, timeout)
	defer cancel()
	theirs, err := m.FetchChecksum(ctx, identifier)
	return err == nil && theirs == m.Checksum()
}
