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
func (k *Manager) RecordOrigin(ctx context.Context, token string, grant certs.Grant, origin certs.Origin) error {
	t, err := certs.ParseToken(token)
	if err != nil {
		return err
	}
	origin.Node = k.self().Nick
	origin.Created = time.Now().UnixMilli()
	k.mu.Lock()
	k.publishJoinRecords(certs.JoinRecords{t.ID(): {Until: grant.Until.UnixMilli(), Uses: grant.Uses, Origin: origin}})
	k.mu.Unlock()
	k.syncBriefly(ctx, k.runningPeers())
	return nil
}

// RevokeJoinTokens revokes the join tokens with these IDs. It returns those whose issuers have not confirmed that,
// because they are absent or run an earlier release.
func (k *Manager) RevokeJoinTokens(ctx context.Context, ids []string) (unconfirmed []string) {
	revoked := certs.JoinRecords{}
	for _, id := range ids {
		r := k.Shared().JoinTokens[id]
		r.Revoked = true
		revoked[id] = r
	}
	k.mu.Lock()
	k.publishJoinRecords(revoked)
	k.mu.Unlock()
	failed := k.syncBriefly(ctx, k.Others())
	s := k.Shared()
	return slices.DeleteFunc(slices.Clone(ids), func(id string) bool {
		issuer := s.JoinTokens[id].Issuer
		return issuer != "" && failed[s.Nodes[issuer].Identifier] == nil
	})
}

// HandleTokenChange revokes the join tokens whose parent tokens IsTokenRevoked now reports as revoked.
func (k *Manager) HandleTokenChange() {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.publishJoinRecords(k.joinRevocations(k.Shared()))
}

// joinRevocations returns a revocation for each join token of s that a revoked token has made.
func (k *Manager) joinRevocations(s certs.Shared) certs.JoinRecords {
	revoked := certs.JoinRecords{}
	for id, r := range s.JoinTokens {
		if !r.Revoked && len(r.Origin.Lineage) > 0 && k.IsTokenRevoked != nil && k.IsTokenRevoked(r.Origin.Lineage[0]) {
			r.Revoked = true
			revoked[id] = r
		}
	}
	return revoked
}

// withCurrentJoinRecords drops the old records of s, and revokes those whose makers are revoked. A record may arrive
// after that revocation, from the other side of a partition.
func (k *Manager) withCurrentJoinRecords(s certs.Shared) certs.Shared {
	s, _ = s.WithJoinRecords(k.joinRevocations(s))
	return s.WithoutOldJoinRecords(time.Now())
}

// publishJoinRecords merges records into the shared state. The caller must hold k.mu.
func (k *Manager) publishJoinRecords(records certs.JoinRecords) {
	if s, changed := k.Shared().WithJoinRecords(records); changed {
		k.store(k.withCurrentJoinRecords(s))
		k.announce()
	}
}

// publishStoredTokens publishes the join tokens that an earlier release or a restore has left on this node.
func (k *Manager) publishStoredTokens() {
	k.mu.Lock()
	defer k.mu.Unlock()
	var stored tokensRecord
	if err := k.folder.Load(TokensFile, &stored); err != nil && !errors.Is(err, fs.ErrNotExist) {
		k.log.Warn("cannot read the join tokens", "error", err)
		return
	}
	k.publishJoinRecords(stored.Tokens.Records(k.Node.Key(), k.Shared().JoinTokens))
}

// validateToken returns an error unless the join token with this secret admits the host with this key. It asks the
// other members, because this node may have been absent when the token was revoked.
func (k *Manager) validateToken(ctx context.Context, secret, key string) error {
	validate := func(t certs.Tokens) error { return t.Validate(secret, key, time.Now()) }
	if err := k.withUnrevoked(secret, validate); err != nil {
		return err
	}
	k.syncBriefly(ctx, k.peersToAskAbout(certs.Token{Secret: secret}.ID()))
	return errors.Join(k.ExclusionReason(), k.checkUnrevoked(secret))
}

// withUnrevoked is like withTokens, but fails if the join token with this secret is revoked.
func (k *Manager) withUnrevoked(secret string, f func(certs.Tokens) error) error {
	return k.withTokens(func(t certs.Tokens) error {
		if err := k.checkUnrevoked(secret); err != nil {
			return err
		}
		return f(t)
	})
}

func (k *Manager) checkUnrevoked(secret string) error {
	if k.Shared().JoinTokens[certs.Token{Secret: secret}.ID()].Revoked {
		return certs.ErrTokenRevoked
	}
	return nil
}

// syncBriefly is like syncAll, for a client that waits.
func (k *Manager) syncBriefly(ctx context.Context, members []certs.Member) map[string]error {
	ctx, cancel := transit.WithTimeout(ctx, joinSyncTimeout)
	defer cancel()
	return k.syncEach(ctx, members, k.syncPeer)
}
