package enroll

import (
	"cmp"
	"context"
	"maps"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/node/certs"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
)

// An exchange costs a TLS handshake and two copies of the list of members. A large cluster avoids those exchanges of
// a join that would bring nothing new, and otherwise sends only the changes, over connections that are open already.

const (
	// largeCluster is the number of members above which a cluster is large.
	largeCluster = 20
	// joinCompareTimeout limits how long a joining host waits for the checksums of the members.
	joinCompareTimeout = 500 * time.Millisecond
)

// IsLarge reports whether s has so many members that each copy of it is a noticeable cost.
func IsLarge(s certs.Shared) bool { return len(s.Nodes) > largeCluster }

// peersToAskAbout returns the members that may know of a revocation of the join token with this ID. A member that
// does not confirm an equal state in time is among them.
func (m *Manager) peersToAskAbout(tokenID string) []certs.Member {
	if !IsLarge(m.Shared()) {
		return m.Others()
	}
	// Do not use the join request's context: each call would wait for the lookup of that connection's local user.
	ctx, cancel := context.WithTimeout(context.Background(), joinCompareTimeout)
	defer cancel()
	var all sync.WaitGroup
	peers := m.Others()
	agreeing := make([]certs.Member, len(peers))
	for i, member := range peers {
		all.Go(func() {
			if m.agreesWith(ctx, member.Identifier) {
				agreeing[i] = member
			}
		})
	}
	all.Wait()
	if len(m.Shared().JoinTokens[tokenID].Origin.Lineage) > 0 {
		// An API token has made the join token, and the checksum does not cover revocations of API tokens.
		return m.Others()
	}
	return slices.DeleteFunc(m.Others(), func(member certs.Member) bool { return slices.Contains(agreeing, member) })
}

// syncPeer is like Sync, but a large cluster first tries a connection that is already open.
func (m *Manager) syncPeer(ctx context.Context, peer certs.Member) error {
	prefersKeptConns := m.KeptConns != nil && IsLarge(m.Shared())
	mayReuse := prefersKeptConns && m.ExclusionReason() == nil && m.isIdentityCurrent() && m.isRunning(peer.Identifier)
	if mayReuse && m.syncOverKeptConn(ctx, peer.Identifier) {
		return nil
	}
	return m.Sync(ctx, peer.Address)
}

// mergeAndForward merges the state of a peer, and schedules forwarding any change. A large cluster forwards a join
// only after joinSyncTimeout, because until then the admitting node is itself sending it to all running nodes.
func (m *Manager) mergeAndForward(other certs.Shared) {
	before := m.Shared()
	if !m.mergeShared(other) {
		return
	}
	if !IsLarge(before) || !differsOnlyByJoins(before, m.Shared()) {
		m.announce()
		return
	}
	isPending := m.isForwardPending.Swap(true)
	if !isPending {
		time.AfterFunc(joinSyncTimeout, func() {
			m.isForwardPending.Store(false)
			wakeup.Send(m.announceWanted)
		})
	}
}

// successors returns the peers to which a large cluster forwards joins: the next running members in the ring of all
// identifiers. They rarely change, so their connections are reused, whereas each random peer would cost a handshake.
func (m *Manager) successors() (next []certs.Member) {
	byIdentifier := func(a, b certs.Member) int { return cmp.Compare(a.Identifier, b.Identifier) }
	ring := m.Others()
	slices.SortFunc(ring, byIdentifier)
	at, _ := slices.BinarySearchFunc(ring, m.self(), byIdentifier)
	for _, member := range slices.Concat(ring[at:], ring[:at]) {
		if len(next) < gossipFanout && m.isRunning(member.Identifier) {
			next = append(next, member)
		}
	}
	return next
}

// differsOnlyByJoins reports whether the only news in after are added members and the uses of join tokens.
func differsOnlyByJoins(before, after certs.Shared) bool {
	for key, m := range after.Nodes {
		if old, isKnown := before.Nodes[key]; m != old && (isKnown || m.Removed) {
			return false
		}
	}
	isSameToken := func(a, b certs.JoinRecord) bool {
		a.Uses, a.Admitted = b.Uses, b.Admitted
		return reflect.DeepEqual(a, b)
	}
	return maps.Equal(before.Revoked, after.Revoked) && reflect.DeepEqual(before.Secrets, after.Secrets) &&
		maps.EqualFunc(before.JoinTokens, after.JoinTokens, isSameToken)
}
