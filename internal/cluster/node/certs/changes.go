package certs

import "slices"

// ChangesSince returns the part of s that a node needs if it has had base, which is an earlier version of s. The result
// always has the secrets and all join tokens, so that the node can check it like a whole state.
func (s Shared) ChangesSince(base Shared) Shared {
	changes := Shared{
		Secrets:      s.Secrets,
		Nodes:        changedMembers(base.Nodes, s.Nodes),
		Revoked:      changedMembers(base.Revoked, s.Revoked),
		Endorsements: map[string]Endorsement{},
		JoinTokens:   JoinRecords{},
	}
	for key, e := range s.Endorsements {
		if _, isKnown := base.Endorsements[key]; !isKnown {
			changes.Endorsements[key] = e
		}
	}
	for id, r := range s.JoinTokens {
		r.Admitted = slices.DeleteFunc(slices.Clone(r.Admitted), func(key string) bool {
			_, isKnown := slices.BinarySearch(base.JoinTokens[id].Admitted, key)
			return isKnown
		})
		changes.JoinTokens[id] = r
	}
	return changes
}

func changedMembers(before, after map[string]Member) map[string]Member {
	changed := map[string]Member{}
	for key, m := range after {
		if old, isKnown := before[key]; !isKnown || m != old {
			changed[key] = m
		}
	}
	return changed
}
