package gossip

import (
	"errors"
	"time"
)

// memberlist waits only a fraction of a second for the response to a ping, which is too short for a distant or
// congested link. A probe therefore also sends a witness request (see witness.go) to the probed peer itself. The
// response, called an echo, is accepted however late it arrives.

// ErrOneWay marks a failure to reach a peer whose messages still arrive.
var ErrOneWay = errors.New("its messages still arrive here")

// echoReceived reports that the named peer has responded to requestEcho.
type echoReceived struct{ name string }

func (m *Membership) requestEcho(to member) {
	m.sendWitnessMessage(Member{Name: to.name, Addr: to.addr}, witnessMessage{From: m.cfg.Name, Peer: to.name})
}

// sendEcho responds to the probe of a peer. The request itself does not keep that peer in the cluster, because a node
// that accepts no connections can take no orders and serve no requests.
func (m *Membership) sendEcho(name string) {
	if !m.isAllowed(name) {
		return
	}
	m.probedAt.Store(name, time.Now())
	if asker, isMember := m.findMember(name); isMember {
		m.sendWitnessMessage(asker, witnessMessage{From: m.cfg.Name, Peer: m.cfg.Name, HasAnswered: true})
	}
}

// IsProbedBy reports whether the named peer has recently probed this node. That peer is alive, but may not receive the
// responses.
func (m *Membership) IsProbedBy(name string) bool {
	at, ok := m.probedAt.Load(name)
	return ok && time.Since(at.(time.Time)) < defaultNodeTimeout
}
