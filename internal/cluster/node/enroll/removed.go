package enroll

import (
	"context"
	"errors"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster/node/certs"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
)

var errRemoved = errors.New("a node that was removed from the cluster does not participate in gossip")

// SetRemoved records that a user has removed a node from the cluster, or that the removal has failed. It returns
// after it has notified the running nodes. The others get the change when they return.
func (m *Manager) SetRemoved(ctx context.Context, name string, isRemoved bool) {
	m.publishHolding() // The user may just have copied the CA key here.
	m.mu.Lock()
	for _, key := range m.Shared().Find(name) {
		if member := m.Shared().Nodes[key]; member.Removed != isRemoved {
			m.store(m.Shared().With(key, member.WithRemoved(isRemoved)))
			m.announce()
		}
	}
	m.mu.Unlock()
	m.syncAll(ctx, m.runningPeers())
}

// Readmit undoes the removal of this node, unless it is final. It first fetches the state of the other nodes, which may
// have changed the gossip secret in the meantime.
func (m *Manager) Readmit(ctx context.Context) {
	if !m.IsRemoved() {
		return
	}
	m.syncAll(ctx, m.Remaining())
	m.mu.Lock()
	defer m.mu.Unlock()
	if member, exists := m.Shared().Nodes[m.Node.Key()]; exists && m.ExclusionReason() == nil {
		m.mustLeave.Store(false)
		// The removal may have replaced an entry with a newer nick.
		member.Nick = m.self().Nick
		m.store(m.Shared().With(m.Node.Key(), member.WithRemoved(false)))
		m.announce()
	}
}

// IsRemoved reports whether the shared state lists this node as removed.
func (m *Manager) IsRemoved() bool {
	return m.Shared().Nodes[m.Node.Key()].Removed || m.IsRemovedForGood()
}

// Remaining returns the members that were not removed, except this node.
func (m *Manager) Remaining() []certs.Member {
	return slices.DeleteFunc(m.Others(), func(member certs.Member) bool { return member.Removed })
}

// MustLeave reports whether this node has learned from a peer that it was removed in its absence.
func (m *Manager) MustLeave() bool { return m.mustLeave.Load() }

// LeaveWanted returns a channel that receives a value when this node learns of its removal, and again when it learns that
// the removal is final.
func (m *Manager) LeaveWanted() <-chan struct{} { return m.leaveWanted }

// RepeatLeave makes LeaveWanted receive a value, because a step of the removal is left. It never blocks.
func (m *Manager) RepeatLeave() { wakeup.Send(m.leaveWanted) }

// requestLeave sets MustLeave.
func (m *Manager) requestLeave() {
	m.mustLeave.Store(true)
	wakeup.Send(m.leaveWanted)
}

// noticeRemoval sets MustLeave if a merge has removed this node. If the two sides of a split have removed each other,
// the last nodes stay, because none would be left to run the programs. The caller must hold m.mu.
func (m *Manager) noticeRemoval(before certs.Shared) {
	if before.Nodes[m.Node.Key()].Removed || !m.IsRemoved() || len(m.Remaining()) == 0 {
		return
	}
	m.requestLeave()
}

// BeforeGossip calls Sync, and returns an error if this node must not begin to gossip with the node at address. A
// removed node thus learns of its removal before it can take part in an election.
func (m *Manager) BeforeGossip(ctx context.Context, address string) error {
	m.renewThrough(ctx, address)
	if err := m.Sync(ctx, address); err != nil {
		return err
	}
	isThere := func(member certs.Member) bool { return member.Address == address }
	isPeerRemoved := slices.ContainsFunc(m.Others(), isThere) && !slices.ContainsFunc(m.Remaining(), isThere)
	if m.MustLeave() || isPeerRemoved && !m.IsRemoved() {
		return errRemoved
	}
	return nil
}
