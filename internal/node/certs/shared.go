package certs

import (
	"cmp"
	"crypto/rand"
	"errors"
	"maps"
	"slices"
)

// Format is the "version" of what is in SharedFile.
const Format = 1

// Shared is what all nodes of a cluster know alike. Each change makes it greater in a way that lets two of them be merged in any order. It is a value: each
// change returns a new one.
type Shared struct {
	Secrets Secrets           `json:"secrets"`
	Nodes   map[string]Member `json:"nodes"`   // by key
	Revoked map[string]Member `json:"revoked"` // by key; never removed
}

// Secrets are those by which nodes know each other in gossip. The first is used, the others are understood. The greater Change counts.
type Secrets struct {
	Change int      `json:"change"`
	List   []string `json:"list"`
}

// Member is a node of the cluster.
type Member struct {
	Change     int    `json:"change"` // the greater one counts
	Nick       string `json:"nick"`
	Identifier string `json:"identifier"`
	Address    string `json:"address"` // host:port where others reach it
	Authority  bool   `json:"authority,omitempty"`
	// Checked tells that no other host with the key ran when the node took this name. Releases that did not look leave it false.
	Checked bool `json:"checked,omitempty"`
	// Joined is the Unix time in milliseconds at which it joined; 0 for the first node, and for nodes that joined an earlier release.
	Joined int64 `json:"joined,omitempty"`
	// Removed is true if a user has removed the node from the cluster. Such a node does not vote on leases.
	Removed bool `json:"removed,omitempty"`
}

// SamePlace reports whether two nodes have one identifier and one address.
func (m Member) SamePlace(other Member) bool {
	return m.Identifier == other.Identifier && m.Address == other.Address
}

// newer orders what was said of one node, so that all nodes come to know the same.
func (m Member) newer(than Member) bool {
	rank := func(flag bool) int {
		if flag {
			return 1
		}
		return 0
	}
	return cmp.Or(cmp.Compare(m.Change, than.Change), rank(m.Checked)-rank(than.Checked),
		cmp.Compare(m.Identifier, than.Identifier), cmp.Compare(m.Address, than.Address),
		rank(m.Removed)-rank(than.Removed)) > 0
}

const (
	maxNodes   = 4096
	maxRevoked = 1 << 16
	maxSecrets = 8
)

// Check refuses what no node can have sent.
func (s *Shared) Check() error {
	if len(s.Secrets.List) == 0 || len(s.Secrets.List) > maxSecrets || slices.Contains(s.Secrets.List, "") {
		return errors.New("it has no secrets")
	}
	if len(s.Nodes) > maxNodes || len(s.Revoked) > maxRevoked {
		return errors.New("it has too many nodes")
	}
	return nil
}

// NewSecret returns a random secret.
func NewSecret() string { return rand.Text() + rand.Text() }

// Merge returns what two nodes know together, and whether that is more than what the first one knew.
func (s Shared) Merge(other Shared) (merged Shared, more bool) {
	merged = s
	if cmp.Or(cmp.Compare(other.Secrets.Change, s.Secrets.Change), slices.Compare(other.Secrets.List, s.Secrets.List)) > 0 {
		merged.Secrets, more = other.Secrets, true
	}
	for key, m := range other.Revoked {
		if _, known := merged.Revoked[key]; !known {
			merged, more = merged.Revoke(key, m), true
		}
	}
	for key, m := range other.Nodes {
		now, known := merged.Nodes[key]
		if _, revoked := merged.Revoked[key]; !revoked && (!known || m.newer(now)) {
			merged, more = merged.With(key, m), true
		}
	}
	return merged, more
}

// With returns a copy that has the node. The caller gives it a Change that follows its previous one.
func (s Shared) With(key string, m Member) Shared {
	s.Nodes = maps.Clone(s.Nodes)
	if s.Nodes == nil {
		s.Nodes = map[string]Member{}
	}
	s.Nodes[key] = m
	return s
}

// Revoke returns the same without a node, for ever.
func (s Shared) Revoke(key string, m Member) Shared {
	s.Nodes, s.Revoked = maps.Clone(s.Nodes), maps.Clone(s.Revoked)
	if s.Revoked == nil {
		s.Revoked = map[string]Member{}
	}
	delete(s.Nodes, key)
	s.Revoked[key] = m
	return s
}

// Enter returns the same with a node that has joined. What the node was known by before, if it was, is refused from now on.
func (s Shared) Enter(key string, m Member) Shared {
	for old, known := range s.Nodes {
		if known.Identifier == m.Identifier && old != key {
			s = s.Revoke(old, known)
		}
	}
	return s.With(key, m)
}

// WithSecrets returns the same with other secrets.
func (s Shared) WithSecrets(list ...string) Shared {
	s.Secrets = Secrets{s.Secrets.Change + 1, list}
	return s
}

// Find returns the keys of the nodes with a nick or identifier.
func (s Shared) Find(name string) (keys []string) {
	for key, m := range s.Nodes {
		if m.Nick == name || m.Identifier == name {
			keys = append(keys, key)
		}
	}
	return keys
}

// Out returns the nodes that were revoked and have not joined anew, by identifier.
func (s Shared) Out() map[string]Member {
	out := map[string]Member{}
	for _, m := range s.Revoked {
		out[m.Identifier] = m
	}
	for _, m := range s.Nodes {
		delete(out, m.Identifier)
	}
	return out
}
