package certs

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
)

// ErrRemoved explains why a node that a user has removed for good stays out of its cluster.
var ErrRemoved = errors.New("the node was removed from its cluster, and only a join token takes it back: " +
	"run supervisorctl join-token on a member, and then supvisors join TOKEN --restart on the removed host")

// IsRemovedForGood reports whether a removal has revoked the node with the given key.
func (s Shared) IsRemovedForGood(key string) bool { return s.Revoked[key].IsFinal }

// WithFinalRemoval returns a copy of s in which the removal of the node with the given nick or identifier is final. If no
// member has that name, it applies to the revoked nodes with that name.
func (s Shared) WithFinalRemoval(name string) Shared {
	keys := s.Find(name)
	for _, key := range keys {
		m := s.Nodes[key]
		if !m.Removed {
			m = m.WithRemoved(true)
		}
		m.IsFinal = true
		s = s.With(key, m)
	}
	for key, m := range s.Revoked {
		if len(keys) == 0 && m.hasName(name) {
			m.Removed = true
			m.IsFinal = true
			s = s.Revoke(key, m)
		}
	}
	return s
}

// WithOwnRemoval returns the state that the node with the given key keeps after its final removal. The node is revoked,
// and a secret that loses every merge replaces those of the cluster.
func (s Shared) WithOwnRemoval(key string, self Member) Shared {
	self.Removed = true
	self.IsFinal = true
	s = s.Revoke(key, self)
	s.Secrets = Secrets{Change: -1, List: []string{NewSecret()}}
	return s
}

// FindRemoved returns the entry of the removed node whose nick or identifier is name, and reports whether its
// certificate is revoked. The entry is zero if there is no such node, or if a member has that name.
func (s Shared) FindRemoved(name string) (removed Member, isRevoked bool) {
	for _, key := range s.Find(name) {
		if !s.Nodes[key].Removed {
			return Member{}, false
		}
		removed = s.Nodes[key]
	}
	if removed.Removed {
		return removed, false
	}
	for _, m := range s.RevokedByIdentifier() {
		if m.Removed && m.hasName(name) {
			return m, true
		}
	}
	return Member{}, false
}

// HasFinalRemoval reports whether the state folder dir belongs to a node that was removed for good and has not joined
// since. It only reads, so the folder's daemon may be running.
func HasFinalRemoval(dir string) bool {
	// The content of a missing file is empty, which neither parser accepts.
	certificate, _ := os.ReadFile(filepath.Join(dir, NodeCert))
	state, _ := os.ReadFile(filepath.Join(dir, SharedFile))
	leaf, err := parseCert(certificate)
	var s Shared
	return err == nil && json.Unmarshal(state, &s) == nil && s.IsRemovedForGood(KeyOf(leaf))
}
