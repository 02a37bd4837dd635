package enroll

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/node/certs"
	"github.com/supvisors/supvisors/internal/lib/transit"
)

// RecordOrigin publishes who has made a join token, which [Manager.RequestJoinToken] has just returned.
func (m *Manager) RecordOrigin(ctx context.Context, token string, grant certs.Grant, origin certs.Origin) error {
	t, err := certs.ParseToken(token)
	if err != nil {
		return err
	}
	origin.Node = m.self().Nick
	origin.Created = time.Now().UnixMilli()
	m.mu.Lock()
	m.publishJoinRecords(certs.JoinRecords{t.ID(): {Until: grant.Until.UnixMilli(), Uses: grant.Uses, Origin: origin}})
	m.mu.Unlock()
	m.syncBriefly(ctx, m.runningPeers())
	return nil
}

// RevokeJoinTokens revokes the join tokens with these IDs. It returns those whose issuers have not confirmed that,
// because they are absent or not known yet.
func (m *Manager) RevokeJoinTokens(ctx context.Context, ids []string) (unconfirmed []string) {
	revoked := certs.JoinRecords{}
	for _, id := range ids {
		r := m.Shared().JoinTokens[id]
		r.Revoked = true
		revoked[id] = r
	}
	m.mu.Lock()
	m.publishJoinRecords(revoked)
	m.mu.Unlock()
	failed := m.syncBriefly(ctx, m.Others())
	s := m.Shared()
	return slices.DeleteFunc(slices.Clone(ids), func(id string) bool {
		issuer := s.JoinTokens[id].Issuer
		return issuer != "" && failed[s.Nodes[issuer].Identifier] == nil
	})
}

// HandleTokenChange revokes the join tokens whose parent tokens IsTokenRevoked now reports as revoked.
func (m *Manager) HandleTokenChange() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.publishJoinRecords(m.joinRevocations(m.Shared()))
}

// joinRevocations returns a revocation for each join token of s that a revoked token has made.
func (m *Manager) joinRevocations(s certs.Shared) certs.JoinRecords {
	revoked := certs.JoinRecords{}
	for id, r := range s.JoinTokens {
		if !r.Revoked && len(r.Origin.Lineage) > 0 && m.IsTokenRevoked != nil && m.IsTokenRevoked(r.Origin.Lineage[0]) {
			r.Revoked = true
			revoked[id] = r
		}
	}
	return revoked
}

// withCurrentJoinRecords drops the old records of s, and revokes those whose makers are revoked. A record may arrive
// after that revocation, from the other side of a partition.
func (m *Manager) withCurrentJoinRecords(s certs.Shared) certs.Shared {
	s, _ = s.WithJoinRecords(m.joinRevocations(s))
	return s.WithoutOldJoinRecords(time.Now())
}

// publishJoinRecords merges records into the shared state. The caller must hold m.mu.
func (m *Manager) publishJoinRecords(records certs.JoinRecords) {
	if s, changed := m.Shared().WithJoinRecords(records); changed {
		m.store(m.withCurrentJoinRecords(s))
		m.announce()
	}
}

// publishStoredTokens publishes the join tokens that an older release has stored on this node, or a restore has left.
func (m *Manager) publishStoredTokens() {
	m.mu.Lock()
	defer m.mu.Unlock()
	var stored tokensRecord
	if err := m.folder.Load(TokensFile, &stored); err != nil && !errors.Is(err, fs.ErrNotExist) {
		m.log.Warn("cannot read the join tokens", "error", err)
		return
	}
	m.publishJoinRecords(stored.Tokens.Records(m.Node.Key(), m.Shared().JoinTokens))
}

// validateToken returns an error unless the join token with this secret admits the host with this key. It asks the
// other members, because this node may have been absent when the token was revoked.
func (m *Manager) validateToken(ctx context.Context, secret, key string) error {
	validate := func(t certs.Tokens) error { return t.Validate(secret, key, time.Now()) }
	if err := m.withUnrevoked(secret, validate); err != nil {
		return err
	}
	m.syncBriefly(ctx, m.peersToAskAbout(certs.Token{Secret: secret}.ID()))
	return errors.Join(m.ExclusionReason(), m.checkUnrevoked(secret))
}

// withUnrevoked is like withTokens, but fails if the join token with this secret is revoked.
func (m *Manager) withUnrevoked(secret string, f func(certs.Tokens) error) error {
	return m.withTokens(func(t certs.Tokens) error {
		if err := m.checkUnrevoked(secret); err != nil {
			return err
		}
		return f(t)
	})
}

func (m *Manager) checkUnrevoked(secret string) error {
	if m.Shared().JoinTokens[certs.Token{Secret: secret}.ID()].Revoked {
		return certs.ErrTokenRevoked
	}
	return nil
}

// syncBriefly is like syncAll, for a client that waits.
func (m *Manager) syncBriefly(ctx context.Context, members []certs.Member) map[string]error {
	ctx, cancel := transit.WithTimeout(ctx, joinSyncTimeout)
	defer cancel()
	return m.syncEach(ctx, members, m.syncPeer)
}
