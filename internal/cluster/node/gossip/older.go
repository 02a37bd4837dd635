package gossip

import (
	"errors"

	"github.com/supvisors/supvisors/internal/lib/build"
)

// An older peer is one whose release is too old for this one. It stays a member, because two sides that do not see
// each other would both run the cluster. The owner of the Membership ignores its data.

var errOlderPeer = errors.New("this node works only with release " + build.Previous + " and later ones")

func (m Meta) isOlder() bool { return build.IsTooOld(m.Version) }

// logAccess says how a peer may follow this node's log.
type logAccess int

const (
	fullAccess logAccess = iota
	// snapshotFirst lets an older peer learn that it is isolated. It may not understand the entries.
	snapshotFirst
	// noAccess makes an older peer go on without this node.
	noAccess
)

// accessOf returns how the named peer may follow this node's log.
func (m *Membership) accessOf(name string) logAccess {
	switch peer, _ := m.findMember(name); {
	case !peer.Meta.isOlder():
		return fullAccess
	case m.cfg.IsIsolated != nil && m.cfg.IsIsolated(name):
		return snapshotFirst
	}
	return noAccess
}

// reviewAccess makes a peer request this node's log again, because it may have done so before its release was known.
func (l *loop) reviewAccess(p *peer) {
	l.publishMembers()
	l.endStreams(errOlderPeer, func(from readerID) bool { return from.name == p.name })
}
