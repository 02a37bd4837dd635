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
func (k *Manager) describeState(base string) message {
	earlier := k.history.find(base)
	current := k.history.record(k.shared.Load())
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
func (k *Manager) mergeMessage(m message) {
	switch {
	case m.Shared != nil:
		k.mergeAndForward(*m.Shared)
	case m.Delta != nil && k.history.find(m.Delta.Base) != nil:
		k.mergeAndForward(m.Delta.Changes)
	}
}

// syncOverKeptConn exchanges the shared state with a running peer. It reports whether the exchange succeeded and the
// peer lists this node correctly. Only Sync interprets failures, because a reused connection may present an old
// certificate.
func (k *Manager) syncOverKeptConn(ctx context.Context, identifier string) bool {
	request := k.describeState(k.history.peers.Get(identifier))
	response, err := k.exchangeOverKeptConn(ctx, identifier, request)
	if err == nil && request.Delta != nil && response.Delta == nil {
		// The peer has not reached this node's version, so it may have ignored the delta.
		response, err = k.exchangeOverKeptConn(ctx, identifier, k.describeState(""))
	}
	return err == nil && k.ownEntryIn(response).Identifier == k.self().Identifier
}

// exchangeOverKeptConn sends one request to a running peer, and merges the response.
func (k *Manager) exchangeOverKeptConn(ctx context.Context, identifier string, request message) (message, error) {
	body, _ := json.Marshal(request) // The state is also stored as JSON, so Marshal cannot fail.
	data, err := peerconn.Await(ctx, func(ctx context.Context) ([]byte, error) {
		return postThrough(ctx, k.KeptConns, identifier, Path, body)
	})
	if err != nil {
		return message{}, err
	}
	var response message
	if err := response.read(data); err != nil {
		return message{}, err
	}
	k.history.peers.Store(identifier, response.Checksum)
	k.mergeMessage(response)
	return response, nil
}

// ownEntryIn returns the entry that the sender of m has for this node, or the zero value if m does not show it.
func (k *Manager) ownEntryIn(m message) certs.Member {
	if m.Shared != nil {
		return m.Shared.Nodes[k.Node.Key()]
	}
	if m.Delta == nil {
		return certs.Member{}
	}
	base := k.history.find(m.Delta.Base)
	if base == nil {
		return certs.Member{}
	}
	state, _ := base.Merge(m.Delta.Changes)
	return state.Nodes[k.Node.Key()]
}
