package enroll

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"os"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/node/certs"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
)

// This file keeps the CA key on two voters. While fewer have it, each node with the key sends it to the oldest voter
// that runs and is not drained. A holder that is down or out of reach counts until a user removes or revokes it, so
// failures and splits never spread the key.

// wantedHolders is how many voters have the CA key.
const wantedHolders = 2

// deletionGrace is how long the CA key is not sent after a user has deleted it on a node. The user may be about to
// delete the other copy too.
const deletionGrace = 10 * time.Second

// Voters describes the nodes that may get the CA key.
type Voters struct {
	// Nicks lists all voters, and Serving those that run and are not drained.
	Nicks, Serving []string
	// IsUpgrading is true while a member may have the previous release. The key is then not refilled.
	IsUpgrading bool
}

// SetVoters sets the function that returns the current voters. The function must be safe for concurrent use.
func (m *Manager) SetVoters(voters func() Voters) { m.voters.Store(&voters) }

func (m *Manager) currentVoters() Voters {
	if voters := m.voters.Load(); voters != nil {
		return (*voters)()
	}
	return Voters{}
}

// CheckHolders schedules a check whether another voter needs the CA key. It never blocks.
func (m *Manager) CheckHolders() { wakeup.Send(m.refillWanted) }

// runRefills performs the checks that CheckHolders schedules, until ctx ends.
func (m *Manager) runRefills(ctx context.Context) {
	for {
		select {
		case <-m.refillWanted:
			m.refillHolders(ctx)
		case <-ctx.Done():
			return
		}
	}
}

// refillHolders sends the CA key to the voters that need it.
func (m *Manager) refillHolders(ctx context.Context) {
	if !m.mayRefill() {
		return
	}
	members := m.Shared().Nodes
	for _, key := range oldestFirst(members, m.currentVoters().Serving) {
		if !m.needsKey(key) {
			continue
		}
		// The voter may know of a holder or a removal that this node has missed.
		err := m.Sync(ctx, members[key].Address)
		if err == nil && m.mayRefill() && m.needsKey(key) {
			err = m.refillHolder(ctx, key)
		}
		if err != nil {
			m.log.Debug("cannot send the key of the authority to a voter", "node", members[key].Nick, "error", err)
		}
	}
}

// mayRefill reports whether this node may send the CA key to a voter now.
func (m *Manager) mayRefill() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.self().Authority && !m.IsRemoved() && m.ExclusionReason() == nil && !m.Node.IsRotating() &&
		time.Since(m.keyDeletedAt) >= deletionGrace
}

// needsKey reports whether the member with the given key is to get the CA key.
func (m *Manager) needsKey(key string) bool {
	voters, members := m.currentVoters(), m.Shared().Nodes
	member, isListed := members[key]
	if voters.IsUpgrading || !isListed || member.Removed || member.Authority {
		return false
	}
	holders := 0
	for _, other := range oldestFirst(members, voters.Nicks) {
		if members[other].Authority || m.unconfirmedHolders[other] && other != key {
			holders++
		}
	}
	return holders < wantedHolders
}

// refillHolder sends the CA key to the member with the given key.
func (m *Manager) refillHolder(ctx context.Context, key string) error {
	secret, err := os.ReadFile(m.folder.Path(certs.AuthorityKey))
	if err != nil {
		return err
	}
	answer := m.askMember(ctx, key, holderRequest{Key: string(secret)})
	delete(m.unconfirmedHolders, key)
	if _, isRefused := errors.AsType[ConflictError](answer.err); answer.err != nil && !isRefused {
		m.unconfirmedHolders[key] = true
	}
	if answer.err != nil {
		return answer.err
	}
	m.log.Info("another voter has received the key of the authority", "node", answer.member.Nick)
	return nil
}

// oldestFirst returns the keys of the members that have one of the nicks and were not removed.
func oldestFirst(members map[string]certs.Member, nicks []string) []string {
	keys := slices.DeleteFunc(slices.Collect(maps.Keys(members)), func(key string) bool {
		return members[key].Removed || !slices.Contains(nicks, members[key].Nick)
	})
	slices.SortFunc(keys, func(a, b string) int {
		return cmp.Or(cmp.Compare(members[a].Joined, members[b].Joined), cmp.Compare(a, b))
	})
	return keys
}

// isKeyDeleted reports whether a node has the CA key in the state before, and is a member without it in after.
func isKeyDeleted(before, after certs.Shared) bool {
	for key, member := range before.Nodes {
		if now, isListed := after.Nodes[key]; member.Authority && isListed && !now.Authority && !now.Removed {
			return true
		}
	}
	return false
}

// heirs returns the members to which a leaving node offers the CA key, in order: the voters, with the drained ones last.
// If no other member is a voter, any member may take the key, because the cluster would otherwise lose it.
func (m *Manager) heirs(members []holding) []holding {
	voters := m.currentVoters()
	var serving, drained []holding
	for _, h := range members {
		switch {
		case slices.Contains(voters.Serving, h.member.Nick):
			serving = append(serving, h)
		case slices.Contains(voters.Nicks, h.member.Nick):
			drained = append(drained, h)
		}
	}
	if len(serving)+len(drained) == 0 {
		return members
	}
	return append(serving, drained...)
}
