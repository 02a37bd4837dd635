package enroll

import (
	"context"
	"crypto/tls"
	"fmt"
	"maps"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/node/certs"
)

// claimTimeout is how long peers may keep seeing a stopped node as running. If they reject a host's claim to
// that node's key for longer, the host is considered a copy.
const claimTimeout = 15 * time.Second

// runClaims claims this node's name and address at startup, and again whenever the shared state has a different
// entry for its key. It returns when ctx ends.
func (m *Manager) runClaims(ctx context.Context) {
	for {
		if err := m.claimIdentity(ctx); err != nil {
			m.log.Debug("cannot claim the identity of this node (its name and address) in the cluster", "error", err)
		}
		select {
		case <-m.claimWanted:
		case <-ctx.Done():
			return
		}
	}
}

// claimIdentity records this node's current name and address in the shared state. The state may list the key
// under another name or address if the host was renamed, moved, restored from old state, or cloned. If another
// host with this key is running at the listed address, that host keeps the entry.
func (m *Manager) claimIdentity(ctx context.Context) error {
	m.claimMu.Lock()
	defer m.claimMu.Unlock()
	if err := m.ExclusionReason(); err != nil {
		return err
	}
	known := m.Shared().Nodes[m.Node.Key()]
	if known.HasSameEndpoint(m.self()) {
		return nil
	}
	// In the state that older releases have stored, a copy may have overwritten the entry of its original. The original,
	// whose name is in the certificate, takes such an unchecked entry back without probing the other host.
	if known.Checked || m.Node.IsIssuedFor(known) || !m.Node.IsIssuedFor(m.self()) {
		isRunning, err := m.isKeyInUseAt(ctx, known.Address)
		switch {
		case err != nil:
			return err
		case isRunning && known.Identifier == m.self().Identifier:
			// Both hosts have the same name. Gossip resolves that by making one of them wait.
			return nil
		case isRunning:
			return m.markAsCopy(known)
		}
	}
	err := m.update(func(s certs.Shared) (certs.Shared, error) {
		self := m.self()
		self.Change = s.Nodes[m.Node.Key()].Change + 1
		self.Checked = true
		self.Removed = s.Nodes[m.Node.Key()].Removed
		return s.With(m.Node.Key(), self), nil
	})
	m.announce()
	return err
}

// isKeyInUseAt reports whether another host that has this node's key responds at address.
func (m *Manager) isKeyInUseAt(ctx context.Context, address string) (bool, error) {
	var same atomic.Bool
	settings := m.Node.Client()
	verify := settings.VerifyConnection
	settings.VerifyConnection = func(c tls.ConnectionState) error {
		same.Store(certs.KeyOf(c.PeerCertificates[0]) == m.Node.Key())
		return verify(c)
	}
	data, err := post(ctx, settings, address, Path, message{Run: m.runID})
	if !same.Load() {
		return false, nil
	}
	m.noteRefusal(err)
	var response message
	if err == nil {
		err = response.read(data)
	}
	return err == nil && response.Run != m.runID, err
}

// resolveRejectedClaim handles the case that peers reject this node's claim because they still see the previous
// owner of its key. It marks this host as a copy if that owner is running, or if the rejection lasts for
// claimTimeout.
func (m *Manager) resolveRejectedClaim(ctx context.Context, known certs.Member) error {
	m.claimMu.Lock()
	defer m.claimMu.Unlock()
	if err := m.ExclusionReason(); err != nil {
		return err
	}
	isRunning, err := m.isKeyInUseAt(ctx, known.Address)
	if err != nil {
		return err
	}
	// A much older timestamp belongs to an earlier conflict, so the timeout starts again.
	if time.Since(m.rejectedSince) > 4*claimTimeout {
		m.rejectedSince = time.Now()
	}
	if isRunning || time.Since(m.rejectedSince) >= claimTimeout {
		return m.markAsCopy(known)
	}
	return fmt.Errorf("the node %s is still active in the cluster, and has the same key as this host", known.Nick)
}

// withoutCopies filters a peer's shared state. It drops the entries that would give the key of a running node
// to a host with another identifier. The caller must hold m.mu.
func (m *Manager) withoutCopies(other certs.Shared) certs.Shared {
	nodes := maps.Clone(other.Nodes)
	maps.DeleteFunc(nodes, func(key string, member certs.Member) bool {
		known, exists := m.Shared().Nodes[key]
		return exists && key != m.Node.Key() && member.Identifier != known.Identifier &&
			(known.Checked || !member.Checked) && m.isRunning(known.Identifier)
	})
	other.Nodes = nodes
	return other
}
