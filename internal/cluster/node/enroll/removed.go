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
func (k *Manager) SetRemoved(ctx context.Context, name string, isRemoved bool) {
	k.publishHolding() // The user may just have copied the CA key here.
	k.mu.Lock()
	for _, key := range k.Shared().Find(name) {
		if member := k.Shared().Nodes[key]; member.Removed != isRemoved {
			k.store(k.Shared().With(key, member.WithRemoved(isRemoved)))
			k.announce()
		}
	}
	k.mu.Unlock()
	k.syncAll(ctx, k.runningPeers())
}

// Readmit undoes the removal of this node. It first fetches the state of the other nodes, which may have changed the
// gossip secret in the meantime.
func (k *Manager) Readmit(ctx context.Context) {
	if !k.IsRemoved() {
		return
	}
	k.syncAll(ctx, k.Remaining())
	k.mu.Lock()
	defer k.mu.Unlock()
	k.mustLeave.Store(false)
	if member, exists := k.Shared().Nodes[k.Node.Key()]; exists && k.ExclusionReason() == nil {
		// The removal may have replaced an entry with a newer nick.
		member.Nick = k.self().Nick
		k.store(k.Shared().With(k.Node.Key(), member.WithRemoved(false)))
		k.announce()
	}
}

// IsRemoved reports whether the shared state lists this node as removed.
func (k *Manager) IsRemoved() bool { return k.Shared().Nodes[k.Node.Key()].Removed }

// Remaining returns the members that were not removed, except this node.
func (k *Manager) Remaining() []certs.Member {
	return slices.DeleteFunc(k.Others(), func(m certs.Member) bool { return m.Removed })
}

// MustLeave reports whether this node has learned from a peer that it was removed in its absence.
func (k *Manager) MustLeave() bool { return k.mustLeave.Load() }

// LeaveWanted returns a channel that receives a value when MustLeave becomes true.
func (k *Manager) LeaveWanted() <-chan struct{} { return k.leaveWanted }

// noticeRemoval sets MustLeave if a merge has removed this node. If the two sides of a split have removed each other,
// the last nodes stay, because none would be left to run the programs. The caller must hold k.mu.
func (k *Manager) noticeRemoval(before certs.Shared) {
	if before.Nodes[k.Node.Key()].Removed || !k.IsRemoved() || len(k.Remaining()) == 0 {
		return
	}
	k.mustLeave.Store(true)
	wakeup.Send(k.leaveWanted)
}

// BeforeGossip calls Sync, and returns an error if this node must not begin to gossip with the node at address. A
// removed node thus learns of its removal before it can take part in an election.
func (k *Manager) BeforeGossip(ctx context.Context, address string) error {
	k.renewThrough(ctx, address)
	if err := k.Sync(ctx, address); err != nil {
		return err
	}
	isThere := func(m certs.Member) bool { return m.Address == address }
	isPeerRemoved := slices.ContainsFunc(k.Others(), isThere) && !slices.ContainsFunc(k.Remaining(), isThere)
	if k.MustLeave() || isPeerRemoved && !k.IsRemoved() {
		return errRemoved
	}
	return nil
}
