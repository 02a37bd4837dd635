package gossip

import (
	"encoding/json"
	"fmt"
)

// Event is a notification from a [Membership] to its owner. Only the types in this file implement it. Their
// Name field is the identifier of the peer.
type Event interface{ event() }

// Joined reports that a peer has joined the cluster. Addr is the "ip:port" that the peer advertises.
type Joined struct {
	Name, Addr string
	Meta       Meta
}

// Updated reports that a peer advertises a new address or new metadata.
type Updated struct {
	Name, Addr string
	Meta       Meta
}

// Left reports that a peer has left the cluster, whether deliberately or by failure.
type Left struct {
	Name   string
	Reason LeaveReason
}

// StreamUp reports that this node is following the log of a peer. Epoch identifies the current run of the
// peer's daemon.
type StreamUp struct{ Name, Epoch string }

// StreamDown reports that the log stream of a peer is interrupted. The missed data arrives after it reconnects.
type StreamDown struct {
	Name string
	Err  error
}

// StreamFailed reports why the log stream of a peer cannot be opened. Err is [ErrNotConfigured] if the peer
// does not know this node, and [ErrNameInUse] if it follows another run of this node. FollowsUs is true if the peer
// nevertheless follows this node's log.
type StreamFailed struct {
	Name      string
	Err       error
	FollowsUs bool
}

// Suspicion reports that a joined peer has been silent for a few seconds, or that it responds again. It is meant for
// reactions that cost nothing, because the peer may only be slow. Left ends a suspicion too.
type Suspicion struct {
	Name        string
	IsSuspected bool
}

// LinkCut reports that this node cannot connect to a silent peer that still responds to other nodes.
type LinkCut struct{ Name string }

// NameTaken reports that another host owns this node's name. This node must not take part in the cluster until
// NameFree. The event is repeated if its fields change.
type NameTaken struct {
	// Here and There are the addresses of this node and of the other host.
	Here  string `json:"here"`
	There string `json:"there"`
	// IsConfirmed is true if the other host has responded. Otherwise only gossip of the previous release has named it.
	IsConfirmed bool `json:"confirmed,omitempty"`
}

// AddressChanged reports that this node has a new "ip:port". Connections from the old address no longer work.
type AddressChanged struct{ Addr string }

// NameFree reports that the name conflict announced by NameTaken has ended.
type NameFree struct{}

// StreamSnapshot carries the complete published state of a peer, as of entry number Seq of its log.
type StreamSnapshot struct {
	Name, Epoch string
	Seq         uint64
	Data        json.RawMessage
}

// StreamEntry carries the next entry of a peer's log.
type StreamEntry struct {
	Name, Epoch string
	Seq         uint64
	Data        json.RawMessage
}

func (Joined) event()         {}
func (Updated) event()        {}
func (Left) event()           {}
func (StreamUp) event()       {}
func (StreamDown) event()     {}
func (StreamFailed) event()   {}
func (Suspicion) event()      {}
func (LinkCut) event()        {}
func (NameTaken) event()      {}
func (NameFree) event()       {}
func (AddressChanged) event() {}
func (StreamSnapshot) event() {}
func (StreamEntry) event()    {}

// LeaveReason is the reason why a peer has left the cluster.
type LeaveReason int

// These are the values of Left.Reason.
const (
	Unresponsive LeaveReason = iota // The peer does not respond.
	Refused                         // The peer's port is closed, so its daemon is dead.
	Leaving                         // The peer has announced its shutdown.
	Restarted                       // A new run of the peer's daemon has replaced the known run.
)

var reasonTexts = [...]string{
	Unresponsive: "it does not respond",
	Refused:      "nothing listens on its port",
	Leaving:      "it is shutting down",
	Restarted:    "it was restarted",
}

// String returns the reason as a clause about the peer, such as "it was restarted".
func (r LeaveReason) String() string {
	if r < 0 || int(r) >= len(reasonTexts) {
		return fmt.Sprintf("reason %d", int(r))
	}
	return reasonTexts[r]
}
