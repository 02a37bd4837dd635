package certs

import (
	"cmp"
	"crypto/rand"
	"errors"
	"maps"
	"slices"
)

// Format is the value of the "version" field in SharedFile.
const Format = 1

// Shared is the cluster state that is replicated to all nodes: the gossip secrets, the members and the revoked
// keys. Changes are monotonic, so copies can be merged in any order. A Shared is immutable, and its methods
// return modified copies.
type Shared struct {
	Secrets Secrets `json:"secrets"`
	// Nodes maps key fingerprints to the members of the cluster.
	Nodes map[string]Member `json:"nodes"`
	// Revoked maps key fingerprints to revoked nodes. Entries are never removed.
	Revoked map[string]Member `json:"revoked"`
	// Endorsements maps key fingerprints to the proof of who enrolled the node. The state that older releases have
	// stored lacks some or all of them.
	Endorsements map[string]Endorsement `json:"endorsements,omitempty"`
	// JoinTokens describes the join tokens of all nodes.
	JoinTokens JoinRecords `json:"join_tokens,omitempty"`
}

// Secrets lists the gossip secrets. The first secret is in use, and the others are still accepted. Change is a
// version number, and the higher version wins a merge.
type Secrets struct {
	Change int      `json:"change"`
	List   []string `json:"list"`
}

// Member is a node of the cluster.
type Member struct {
	// Change is the version of this entry. The higher version wins a merge.
	Change     int    `json:"change"`
	Nick       string `json:"nick"`
	Identifier string `json:"identifier"`
	// Address is the "host:port" at which peers reach the node.
	Address string `json:"address"`
	// Authority is true if the node has the CA key. For a revoked node, it is true if the node has ever had it.
	Authority bool `json:"authority,omitempty"`
	// Checked is true if the node verified, when it took this name, that no other host with its key was
	// running. It is false in the entries that older releases have stored.
	Checked bool `json:"checked,omitempty"`
	// Joined is when the node joined, in Unix milliseconds. It is 0 for the first node and in the entries that
	// older releases have stored.
	Joined int64 `json:"joined,omitempty"`
	// Removed is true if a user has removed the node from the cluster. No other node expects it, and it stays out.
	Removed bool `json:"removed,omitempty"`
	// IsFinal is true if the removal revokes the node's certificate. In Shared.Nodes, that revocation waits until the node
	// has learned of its removal. It is false for the removals that releases up to 0.7 have made.
	IsFinal bool `json:"final,omitempty"`
	// Protocol is the protocol number of the node's daemon. It is 0 for releases up to 0.7.
	Protocol int `json:"protocol,omitempty"`
}

// removalStep is the amount by which a removal or readmission raises Member.Change. A node raises it by one for each
// new name or address, which must not undo a removal that the node has not heard of.
const removalStep = 10_000

// WithRemoved returns the next version of m, after a user has removed or readmitted the node.
func (m Member) WithRemoved(isRemoved bool) Member {
	m.Removed = isRemoved
	m.IsFinal = false
	m.Change += removalStep
	return m
}

// HasSameEndpoint reports whether two entries have the same identifier and the same address.
func (m Member) HasSameEndpoint(other Member) bool {
	return m.Identifier == other.Identifier && m.Address == other.Address
}

func (m Member) hasName(name string) bool { return m.Nick == name || m.Identifier == name }

// merge returns the newer of two entries for one node. It takes IsFinal from the older entry if both describe the same
// removal, and Protocol if both have the same version, because a node with release 0.7 drops these fields.
func (m Member) merge(other Member) Member {
	newer, older := m, other
	if other.isNewer(m) {
		newer, older = other, m
	}
	if newer.Removed && newer.Change-older.Change < removalStep {
		newer.IsFinal = newer.IsFinal || older.IsFinal
	}
	if newer.Change == older.Change {
		newer.Protocol = max(newer.Protocol, older.Protocol)
	}
	return newer
}

// isNewer reports whether m wins over another entry for the same node. Ties are broken deterministically, so
// that all nodes converge on the same entry.
func (m Member) isNewer(other Member) bool {
	rank := func(flag bool) int {
		if flag {
			return 1
		}
		return 0
	}
	return cmp.Or(cmp.Compare(m.Change, other.Change), rank(m.Checked)-rank(other.Checked),
		cmp.Compare(m.Identifier, other.Identifier), cmp.Compare(m.Address, other.Address),
		rank(m.Removed)-rank(other.Removed), rank(m.Authority)-rank(other.Authority)) > 0
}

const (
	maxNodes   = 4096
	maxRevoked = 1 << 16
	maxSecrets = 8
)

// Check validates a Shared that was received from another node.
func (s *Shared) Check() error {
	if len(s.Secrets.List) == 0 || len(s.Secrets.List) > maxSecrets || slices.Contains(s.Secrets.List, "") {
		return errors.New("the shared cluster state has no valid list of secrets")
	}
	if len(s.Nodes) > maxNodes || len(s.Revoked) > maxRevoked {
		return errors.New("the shared cluster state has too many nodes")
	}
	return nil
}

// NewSecret returns a random secret.
func NewSecret() string { return rand.Text() + rand.Text() }

// Merge returns the combination of s and other, and reports whether the result differs from s.
func (s Shared) Merge(other Shared) (merged Shared, changed bool) {
	merged, changed = s.WithJoinRecords(other.JoinTokens)
	byVersion := cmp.Compare(other.Secrets.Change, s.Secrets.Change)
	byContent := slices.Compare(other.Secrets.List, s.Secrets.List)
	if cmp.Or(byVersion, byContent) > 0 {
		merged.Secrets = other.Secrets
		changed = true
	}
	for key, m := range other.Revoked {
		now, known := merged.Revoked[key]
		if known {
			// The node that has revoked it may not have known that it had the CA key, or that it was removed.
			flags := m
			m = now
			m.Authority = m.Authority || flags.Authority
			m.Removed = m.Removed || flags.Removed
			m.IsFinal = m.IsFinal || flags.IsFinal
		}
		if !known || m != now {
			merged = merged.Revoke(key, m)
			changed = true
		}
	}
	for key, m := range other.Nodes {
		now, known := merged.Nodes[key]
		if known {
			m = now.merge(m)
		}
		if _, revoked := merged.Revoked[key]; !revoked && (!known || m != now) {
			merged = merged.With(key, m)
			changed = true
		}
	}
	merged, hasNewEndorsements := merged.WithEndorsements(other.Endorsements)
	return merged, changed || hasNewEndorsements
}

// With returns a copy of s in which m is the entry for key. The caller must increment m.Change when it updates
// an entry.
func (s Shared) With(key string, m Member) Shared {
	s.Nodes = maps.Clone(s.Nodes)
	if s.Nodes == nil {
		s.Nodes = map[string]Member{}
	}
	s.Nodes[key] = m
	return s
}

// Revoke returns a copy of s in which the node with the given key and its join tokens are permanently revoked.
func (s Shared) Revoke(key string, m Member) Shared {
	s.Nodes, s.Revoked = maps.Clone(s.Nodes), maps.Clone(s.Revoked)
	if s.Revoked == nil {
		s.Revoked = map[string]Member{}
	}
	m.Authority = m.Authority || s.Nodes[key].Authority || s.hasEnrolled(key)
	delete(s.Nodes, key)
	s.Revoked[key] = m
	s, _ = s.WithJoinRecords(s.JoinTokens.revocationsFor(key))
	return s
}

// WithJoined returns a copy of s that includes a node that has just joined. Any previous key with the same
// identifier is revoked.
func (s Shared) WithJoined(key string, m Member) Shared {
	for old, known := range s.Nodes {
		if known.Identifier == m.Identifier && old != key {
			s = s.Revoke(old, known)
		}
	}
	return s.With(key, m)
}

// WithSecrets returns a copy of s with a new version of the secrets.
func (s Shared) WithSecrets(list ...string) Shared {
	s.Secrets = Secrets{Change: s.Secrets.Change + 1, List: list}
	return s
}

// Find returns the keys of the nodes whose nick or identifier is name.
func (s Shared) Find(name string) (keys []string) {
	for key, m := range s.Nodes {
		if m.hasName(name) {
			keys = append(keys, key)
		}
	}
	return keys
}

// RevokedByIdentifier returns the nodes that were revoked and have not joined again, keyed by identifier. Of
// several nodes with one identifier, it returns the one that joined last.
func (s Shared) RevokedByIdentifier() map[string]Member {
	out := map[string]Member{}
	for _, m := range s.Revoked {
		if m.Joined >= out[m.Identifier].Joined {
			out[m.Identifier] = m
		}
	}
	for _, m := range s.Nodes {
		delete(out, m.Identifier)
	}
	return out
}
