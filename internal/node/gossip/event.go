package gossip

import (
	"encoding/json"
	"fmt"
)

// Event is what a [Membership] tells its owner. The types of this file are the only ones. Name is the identifier of the peer.
type Event interface{ event() }

// Joined tells that a peer is there. Addr is the "ip:port" that it advertises.
type Joined struct {
	Name, Addr string
	Meta       Meta
}

// Updated tells that a peer advertises other facts about itself.
type Updated struct {
	Name, Addr string
	Meta       Meta
}

// Left tells that a peer is gone.
type Left struct {
	Name   string
	Reason Reason
}

// StreamUp tells that the log of a peer is being followed, in the run of the peer that Epoch names.
type StreamUp struct{ Name, Epoch string }

// StreamDown tells that the log of a peer cannot be followed for the moment. What is missed meanwhile comes later.
type StreamDown struct {
	Name string
	Err  error
}

// StreamFailed tells why the log of a peer cannot be followed. The error is [ErrStranger] when the peer does not know this node. Reads tells
// whether the peer follows the log of this node all the same.
type StreamFailed struct {
	Name  string
	Err   error
	Reads bool
}

// NameTaken tells that another host has the name of this node, which is to take no part until NameFree. It is told to the one that came or began
// later.
type NameTaken struct{ Here, There string }

// Moved tells that this node is reached at another "ip:port" than before. Connections from the old one are of no use.
type Moved struct{ Addr string }

// NameFree ends what NameTaken told.
type NameFree struct{}

// StreamSnapshot brings all that the peer publishes, as of the entry number Seq of its log.
type StreamSnapshot struct {
	Name, Epoch string
	Seq         uint64
	Data        json.RawMessage
}

// StreamEntry brings the next entry of a peer's log.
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
func (NameTaken) event()      {}
func (NameFree) event()       {}
func (Moved) event()          {}
func (StreamSnapshot) event() {}
func (StreamEntry) event()    {}

// Reason says why a peer is gone.
type Reason int

// The reasons of Left.
const (
	Lost      Reason = iota // no answer
	Refused                 // its port is closed: the process is dead
	Leaving                 // it said so
	Restarted               // another run of the node has taken its place
)

var reasonTexts = [...]string{
	Lost:      "it does not answer",
	Refused:   "nothing listens on its port",
	Leaving:   "it is shutting down",
	Restarted: "it was restarted",
}

// String returns the reason as the end of a sentence.
func (r Reason) String() string {
	if r < 0 || int(r) >= len(reasonTexts) {
		return fmt.Sprintf("reason %d", int(r))
	}
	return reasonTexts[r]
}
