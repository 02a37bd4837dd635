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
func (k *Manager) Checksum() string {
	return k.history.record(k.shared.Load()).checksum
}

// syncIfDifferent calls syncPeer unless the peer has the same state already. Each join makes all nodes contact several
// peers, and sending the whole list each time would cost the square of the nodes.
func (k *Manager) syncIfDifferent(ctx context.Context, peer certs.Member) error {
	if k.isIdentityCurrent() && k.agreesWith(ctx, peer.Identifier) {
		return nil
	}
	return k.syncPeer(ctx, peer)
}

// isIdentityCurrent reports whether this node needs neither a new entry in the shared state nor a new certificate.
func (k *Manager) isIdentityCurrent() bool {
	return k.Shared().Nodes[k.Node.Key()].HasSameEndpoint(k.self()) && !k.isRenewalDue()
}

// agreesWith reports whether a peer confirms that it has the same shared state.
func (k *Manager) agreesWith(ctx context.Context, identifier string) bool {
	if k.FetchChecksum == nil || !k.isRunning(identifier) {
		return false
	}
	timeout := compareTimeout
	if IsLarge(k.Shared()) {
		// A new node responds slowly because all members contact it. After a timeout, this node would send the whole
		// list and slow the new node down further.
		timeout = callTimeout
	}
	ctx, cancel := transit.WithTimeout(ctx, timeout)
	defer cancel()
	theirs, err := k.FetchChecksum(ctx, identifier)
	return err == nil && theirs == k.Checksum()
}
