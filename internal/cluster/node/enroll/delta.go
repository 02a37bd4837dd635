package enroll

import (
	"context"
	"encoding/json"

	"github.com/supvisors/supvisors/internal/cluster/node/certs"
	"github.com/supvisors/supvisors/internal/cluster/node/peerconn"
)

// A delta has the changes of the shared state since the version with the checksum Base.
type delta struct {
	Base    string       `json:"base"`
	Changes certs.Shared `json:"changes"`
}

// describeState returns a message with the shared state, for a peer that has had the version with the checksum base.
// The message has a delta if this node knows that version, and the whole state otherwise.
func (m *Manager) describeState(base string) message {
	earlier := m.history.find(base)
	current := m.history.record(m.shared.Load())
	if current.checksum == base {
		earlier = current.state
	}
	if earlier == nil {
		return message{Checksum: current.checksum, Shared: current.state}
	}
	return message{Checksum: current.checksum, Delta: &delta{Base: base, Changes: current.state.ChangesSince(*earlier)}}
}

// mergeMessage merges the state in a peer's message. It ignores a delta whose base this node does not know, because
// the checks of a merge must see everything that is new to this node.
func (m *Manager) mergeMessage(msg message) {
	switch {
	case msg.Shared != nil:
		m.mergeAndForward(*msg.Shared)
	case msg.Delta != nil && m.history.find(msg.Delta.Base) != nil:
		m.mergeAndForward(msg.Delta.Changes)
	}
}

// syncOverKeptConn exchanges the shared state with a running peer. It reports whether the exchange succeeded and the
// peer lists this node correctly. Only Sync interprets failures, because a reused connection may present an old
// certificate.
func (m *Manager) syncOverKeptConn(ctx context.Context, identifier string) bool {
	request := m.describeState(m.history.peers.Get(identifier))
	response, err := m.exchangeOverKeptConn(ctx, identifier, request)
	if err == nil && request.Delta != nil && response.Delta == nil {
		// The peer has not reached this node's version, so it may have ignored the delta.
		response, err = m.exchangeOverKeptConn(ctx, identifier, m.describeState(""))
	}
	return err == nil && m.ownEntryIn(response).Identifier == m.self().Identifier
}

// exchangeOverKeptConn sends one request to a running peer, and merges the response.
func (m *Manager) exchangeOverKeptConn(ctx context.Context, identifier string, request message) (message, error) {
	body, _ := json.Marshal(request) // The state is also stored as JSON, so Marshal cannot fail.
	data, err := peerconn.Await(ctx, func(ctx context.Context) ([]byte, error) {
		return postThrough(ctx, m.KeptConns, identifier, Path, body)
	})
	if err != nil {
		return message{}, err
	}
	var response message
	if err := response.read(data); err != nil {
		return message{}, err
	}
	m.history.peers.Store(identifier, response.Checksum)
	m.mergeMessage(response)
	return response, nil
}

// ownEntryIn returns the entry that the sender of msg has for this node, or the zero value if msg does not show it.
func (m *Manager) ownEntryIn(msg message) certs.Member {
	if msg.Shared != nil {
		return msg.Shared.Nodes[m.Node.Key()]
	}
	if msg.Delta == nil {
		return certs.Member{}
	}
	base := m.history.find(msg.Delta.Base)
	if base == nil {
		return certs.Member{}
	}
	state, _ := base.Merge(msg.Delta.Changes)
	return state.Nodes[m.Node.Key()]
}
