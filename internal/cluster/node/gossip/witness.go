package gossip

import (
	"encoding/json"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"

	"github.com/hashicorp/memberlist"
)

const (
	// maxWitnesses is the number of nodes that are asked about a silent peer at a time.
	maxWitnesses = 3
	// maxWitnessPings bounds the pings that a node has in progress for other nodes. It drops further requests.
	maxWitnessPings = 64
)

// witnessMessage asks a node (the witness) to ping a peer whose heartbeats the sender is missing, or confirms
// that the peer has responded. It prevents a broken link between two nodes from looking like a failed host. It
// is sent as a memberlist user message. See echo.go for a peer that is its own witness.
type witnessMessage struct {
	From        string `json:"from"`
	Peer        string `json:"peer"`
	HasAnswered bool   `json:"answered,omitempty"` // HasAnswered is false in a request.
}

// askWitnesses asks some other nodes to ping a peer. It does not wait for them.
func (m *Membership) askWitnesses(peer string) {
	witnesses := slices.DeleteFunc(slices.Clone(m.Members()), func(w Member) bool {
		return w.Name == peer || !w.StreamUp
	})
	rand.Shuffle(len(witnesses), func(i, j int) { witnesses[i], witnesses[j] = witnesses[j], witnesses[i] })
	for _, witness := range witnesses[:min(len(witnesses), maxWitnesses)] {
		m.sendWitnessMessage(witness, witnessMessage{From: m.cfg.Name, Peer: peer})
	}
}

func (m *Membership) sendWitnessMessage(to Member, message witnessMessage) {
	data, err := json.Marshal(message)
	if err == nil {
		err = m.list.Load().SendToAddress(memberlist.Address{Addr: to.Addr, Name: to.Name}, data)
	}
	if err != nil {
		m.cfg.Logger.Debug("witness message was not sent", "to", to.Name, "error", err)
	}
}

// handleWitnessMessage handles a user message of memberlist. It never blocks.
func (m *Membership) handleWitnessMessage(data []byte) {
	var message witnessMessage
	if json.Unmarshal(data, &message) != nil {
		return
	}
	switch message.Peer {
	case m.cfg.Name:
		m.sendEcho(message.From)
		return
	case message.From:
		m.loop.inbox.put(echoReceived{name: message.From})
		return
	}
	sender, hasSender := m.findMember(message.From)
	peer, hasPeer := m.findMember(message.Peer)
	if !hasSender || !hasPeer {
		return
	}
	if message.HasAnswered {
		m.loop.inbox.put(witnessConfirmed{name: peer.Name})
		return
	}
	select {
	case m.witnessPings <- struct{}{}:
		go func() {
			defer func() { <-m.witnessPings }()
			m.pingForPeer(sender, peer)
		}()
	default:
	}
}

// pingForPeer pings peer on behalf of asker, and sends asker a confirmation if peer responds.
func (m *Membership) pingForPeer(asker, peer Member) {
	addr, err := netip.ParseAddrPort(peer.Addr)
	if err == nil {
		_, err = m.list.Load().Ping(peer.Name, net.TCPAddrFromAddrPort(addr))
	}
	if err == nil {
		m.sendWitnessMessage(asker, witnessMessage{From: m.cfg.Name, Peer: peer.Name, HasAnswered: true})
	}
}

func (m *Membership) findMember(name string) (Member, bool) {
	for _, member := range m.Members() {
		if member.Name == name {
			return member, true
		}
	}
	return Member{}, false
}
