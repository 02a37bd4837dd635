package enroll

import (
	"context"
	"errors"
	"io"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/node/certs"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
)

// This file makes a removal final: the node's certificate is revoked, and the node drops the gossip secret.
//
// A node that leaves revokes itself. An absent node is revoked by the member that removes it, and learns of that when it
// returns, because members mark their refusal with removedHeader. The node accepts that notice only in the response to
// its own request, from a server with a valid certificate of the cluster.

// removedHeader marks the response 410 to a node that a removal has revoked.
const removedHeader = "Supvisors-Removed"

// errRemovalNotice is the error of a request whose response has removedHeader.
var errRemovalNotice = errors.Join(certs.ErrRemoved, certs.ErrRevoked)

// maxRemovedRequest limits the request of a removed node, in bytes. It needs room only for the CA key.
const maxRemovedRequest = 16 << 10

const (
	// firstConfirmPause is how long a revoked node waits before it contacts the members. They then close their connections
	// to it, so the member that has asked it to leave must have the response by then.
	firstConfirmPause = 3 * time.Second
	// maxConfirmPause limits the pause, which doubles after each attempt.
	maxConfirmPause = 5 * time.Minute
)

// IsRemovedForGood reports whether this node knows that a removal has revoked it.
func (m *Manager) IsRemovedForGood() bool { return m.Shared().IsRemovedForGood(m.Node.Key()) }

// RevokeRemoved makes the removal of another node final. If isAtOnce is false, the node is revoked only when
// it shows that it knows of its removal. running is as for Revoke.
func (m *Manager) RevokeRemoved(ctx context.Context, name string, isAtOnce bool, running map[string]bool) error {
	err := m.update(func(s certs.Shared) (certs.Shared, error) {
		if m.IsRemoved() { // Two nodes that are removed at the same time must not revoke each other.
			return s, errors.New("this node was removed too: repeat the command on a member")
		}
		return s.WithFinalRemoval(name), m.ExclusionReason()
	})
	if err != nil {
		return err
	}
	if isAtOnce {
		return m.Revoke(ctx, name, running)
	}
	m.syncBriefly(ctx, m.selectPeers(running))
	return nil
}

// revokeIfInformed revokes a node whose removal is final, if the state that this node has sent shows that it knows of the
// removal. A node with the CA key must first hand that over and delete it, for which release 0.7 needs its certificate.
func (m *Manager) revokeIfInformed(key string, sent *certs.Shared) {
	if sent == nil || !sent.Nodes[key].Removed || sent.Nodes[key].Authority {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if member := m.Shared().Nodes[key]; member.IsFinal && !m.IsRemoved() {
		m.store(m.Shared().Revoke(key, member))
		m.announce()
	}
}

// RevokeSelf makes the removal of this node final, after it has left. It does nothing if no member remains, because the
// node then has the only copy of the cluster's state. The members learn of the revocation from ConfirmRemoval.
func (m *Manager) RevokeSelf() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.isRetired() {
		m.storeFinalRemoval(m.Shared())
	}
}

// storeFinalRemoval stores s with the final removal of this node. That single write commits the removal: a daemon that
// dies afterwards completes the other steps at its next start. The caller must hold m.mu.
func (m *Manager) storeFinalRemoval(s certs.Shared) {
	self := m.self()
	self.Authority = false // Revoke sets it for a node that is listed as a holder.
	m.store(s.WithOwnRemoval(m.Node.Key(), self))
	m.CheckKeyFile()
}

// learnsOfFinalRemoval reports whether a merge, which has turned before into merged, makes the removal of this node
// final. If the two sides of a split have removed each other, the last nodes stay.
func (m *Manager) learnsOfFinalRemoval(before, merged certs.Shared) bool {
	key := m.Node.Key()
	isNews := merged.Nodes[key].IsFinal && !before.Nodes[key].IsFinal
	for _, member := range merged.Nodes {
		if isNews && !member.Removed {
			return true
		}
	}
	return merged.IsRemovedForGood(key)
}

// noteRefusal records what the error of a request says about this node: that it was revoked, or removed for good.
func (m *Manager) noteRefusal(err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	switch {
	case m.IsRemovedForGood():
	case errors.Is(err, certs.ErrRemoved):
		m.storeFinalRemoval(m.Shared())
		m.requestLeave()
	case errors.Is(err, certs.ErrRevoked) && !m.Node.Revoked(m.Node.Key()):
		m.log.Error(certs.ErrRevoked.Error())
		m.store(m.Shared().Revoke(m.Node.Key(), m.self()))
	}
}

// serveRevoked refuses the request of a revoked node, and says whether that node was removed for good. Such a node may
// still ask who has the CA key, and hand the key over if no member has it.
func (m *Manager) serveRevoked(w http.ResponseWriter, r *http.Request) {
	cert := r.TLS.PeerCertificates[0]
	if m.Shared().IsRemovedForGood(certs.KeyOf(cert)) {
		var request message
		data, err := io.ReadAll(io.LimitReader(r.Body, maxRemovedRequest))
		if err == nil && request.read(data) == nil && request.HolderRequest != nil {
			var offer holderRequest
			if len(m.Shared().Holders()) == 0 {
				offer.Key = request.HolderRequest.Key
			}
			m.serveHolderRequest(w, offer, cert.Subject.CommonName)
			return
		}
		w.Header().Set(removedHeader, "true")
	}
	http.Error(w, certs.ErrRevoked.Error(), http.StatusGone)
}

// runRemovalChecks waits until this node is revoked, and then calls ConfirmRemoval until that succeeds or ctx ends.
func (m *Manager) runRemovalChecks(ctx context.Context) {
	if !m.Node.Revoked(m.Node.Key()) {
		select {
		case <-m.selfRevoked:
		case <-ctx.Done():
		}
	}
	for pause := firstConfirmPause; wakeup.Sleep(ctx, pause) && !m.ConfirmRemoval(ctx); {
		pause = min(2*pause, maxConfirmPause)
	}
}

// ConfirmRemoval contacts the members from a revoked node, and reports whether this node is removed for good and a
// member has revoked it. A node that has revoked itself sends that revocation. Any other node learns here whether it
// was removed, which it does not from a member with release 0.7.
func (m *Manager) ConfirmRemoval(ctx context.Context) bool {
	var request message
	if s, key := m.Shared(), m.Node.Key(); s.IsRemovedForGood(key) {
		request.Shared = &certs.Shared{Secrets: s.Secrets, Revoked: map[string]certs.Member{key: s.Revoked[key]}}
	}
	var isRefused atomic.Bool
	m.syncEach(ctx, m.Remaining(), func(ctx context.Context, member certs.Member) (err error) {
		// A member that takes the revocation closes the connection, so only a second request shows the result.
		for range 2 {
			_, err = post(ctx, m.Node.Client(), member.Address, Path, request)
			if errors.Is(err, certs.ErrRevoked) {
				m.noteRefusal(err)
				isRefused.Store(true)
				return nil
			}
		}
		return err
	})
	return isRefused.Load() && m.IsRemovedForGood()
}

// ReachesMember reports whether a remaining member is running.
func (m *Manager) ReachesMember() bool {
	return slices.ContainsFunc(m.runningPeers(), func(member certs.Member) bool { return !member.Removed })
}
