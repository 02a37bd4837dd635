package cluster

import (
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
)

// DownReason describes why a node does not participate in the cluster. The Core derives it in one place, and
// all status output and notifications read this value.
type DownReason struct {
	Kind DownKind `json:"kind,omitempty"`
	// By is the client that shut down or restarted the node, if the node reported one.
	By caller.Caller `json:"by,omitzero"`
	// Reason explains an unplanned outage, for example "it does not answer".
	Reason string `json:"reason,omitempty"`
	// WasRunning lists the processes that were up on the node when it went down.
	WasRunning []process.Namespec `json:"held,omitempty"`
}

// DownKind classifies a DownReason.
type DownKind int

// The values of DownKind. Present also applies to a node that the local node has never been in contact with.
const (
	Present        DownKind = 0
	WasShutDown    DownKind = 1
	WasRestarted   DownKind = 2 // The node is expected to return shortly.
	HasLeft        DownKind = 3 // The node gave up its membership.
	WasRevoked     DownKind = 4
	WasLost        DownKind = 5
	WasRefused     DownKind = 6 // The node failed the handshake, its release is too old, or its name is in use.
	IsUnresponsive DownKind = 7 // Gossip sees the node, but its Report does not arrive.
)

var downTexts = [...]string{
	WasShutDown:    "was shut down",
	WasRestarted:   "is being restarted",
	HasLeft:        "has left the cluster",
	WasRevoked:     "was revoked",
	WasLost:        "is lost",
	WasRefused:     "is refused",
	IsUnresponsive: "does not respond",
}

// IsUnplanned reports whether the node is down although no user requested that.
func (a DownReason) IsUnplanned() bool { return a.Kind >= WasLost }

// IsPlanned reports whether the node is down because a user requested that.
func (a DownReason) IsPlanned() bool { return a.Kind != Present && !a.IsUnplanned() }

// String returns text that can follow the name of the node in a sentence, such as "was shut down by alice" or
// "is lost: it does not answer".
func (a DownReason) String() string {
	if a.IsUnplanned() && a.Reason != "" {
		return downTexts[a.Kind] + ": " + a.Reason
	}
	return downTexts[a.Kind] + callerSuffix(a.By)
}

// Brief is like String for a node that is known to be absent, but leaves out the caller and the details.
func (a DownReason) Brief() string {
	if a.Kind == Present {
		return "is unreachable"
	}
	return downTexts[a.Kind]
}

// DownReasonOf returns why the node with a nick is down. It returns the zero value for an unknown node.
func (v *View) DownReasonOf(nick string) DownReason {
	for _, n := range v.InstancesWithNick(nick) {
		if n.NickOwner == "" {
			return n.DownReason
		}
	}
	return DownReason{}
}

// downLabels holds shorter wordings for some entries of downTexts.
var downLabels = map[DownKind]string{WasShutDown: "shut down", WasRevoked: "revoked"}

// Label returns the short text to display next to the name of the node, such as "shut down by alice".
func (a DownReason) Label() string {
	if label, ok := downLabels[a.Kind]; ok {
		return label + callerSuffix(a.By)
	}
	return a.String()
}

// callerSuffix returns text such as " by alice", or "" if the caller is unknown.
func callerSuffix(by caller.Caller) string {
	switch name := by.String(); {
	case name != "":
		return " by " + name
	case by.API == caller.Signal:
		return " by a signal"
	}
	return ""
}

// Clause returns the reason as a clause, such as "it was shut down by alice". It returns "" if the node is
// present.
func (a DownReason) Clause() string {
	if a.Kind == Present {
		return ""
	}
	return "it " + a.String()
}

// Explanation is like Clause, but omits the statement that the node is lost. It is for output that already
// shows the state of the node.
func (a DownReason) Explanation() string {
	if a.IsUnplanned() {
		return a.Reason
	}
	return a.Clause()
}

// setDownReason stores why a node is down and records the change as a Fact.
func (c *Core) setDownReason(n *node, a DownReason) {
	n.downReason = a
	c.touchNode(n)
	c.recordFact(c.participationFact(n))
}

// recordDeparture stores why a node went down, unless a better reason is already known. Gossip may briefly
// report a stopped node as alive and then lose it again, so the first reason stays until the node sends a new
// Report. Only a planned reason, or any reason after IsUnresponsive, replaces it.
func (c *Core) recordDeparture(n *node, a DownReason) {
	was := n.downReason.Kind
	if a.Kind == WasLost && was == Present && !n.keepsUnmovable {
		n.losses = process.LatestRestarts(append(slices.Clip(n.losses), c.now))
	}
	if a.Kind != was && (a.IsPlanned() || was == Present || was == IsUnresponsive) {
		c.setDownReason(n, a)
	}
}

const (
	// restartTimeout is how long a restarting node may be down before it counts as lost.
	restartTimeout = 60 * time.Second
	// rebootTimeout is how long a node that was stopped by a signal may be down before it counts as lost. An init
	// system sends such a signal before a reboot.
	rebootTimeout = 600 * time.Second
)

// expireAbsences marks nodes as lost if they have not returned in time. A node that a user has shut down by a command,
// or has drained before the signal, is not expected back.
func (c *Core) expireAbsences() {
	for _, n := range c.nodes {
		a, silence := n.downReason, c.now.Sub(n.tickAt)
		var action string
		switch {
		case a.Kind == WasRestarted && silence > restartTimeout:
			action = "restarted"
		case a.Kind == WasShutDown && a.By.API == caller.Signal && !n.keepsUnmovable && silence > rebootTimeout:
			action = "shut down"
		default:
			continue
		}
		c.setDownReason(n, DownReason{
			Kind:       WasLost,
			Reason:     "it has not come back since it was " + action + callerSuffix(a.By),
			WasRunning: a.WasRunning,
		})
	}
}

// deriveDownReason determines why a FAILED node went down. It must be called before loseProcesses, because it
// lists the processes that were up on the node.
func (c *Core) deriveDownReason(n *node, fence bool) DownReason {
	a := DownReason{
		Kind:       WasLost,
		Reason:     n.lossReason,
		WasRunning: distinct(append(c.processesUpOn(n), n.upAtShutdown...)),
	}
	switch {
	case n.isRevoked:
		a.Kind = WasRevoked
	case !n.availability.IsMember():
		a.Kind = HasLeft
	case n.shutdown != nil && n.shutdown.Restart:
		a.Kind = WasRestarted
		a.By = n.shutdown.By
	case n.shutdown != nil:
		a.Kind = WasShutDown
		a.By = n.shutdown.By
	case n.hasAnnouncedExit:
		a.Kind = WasShutDown
	case fence && n.lossReason != reasonFenced:
		a.Reason += "; it is fenced out"
	}
	return a
}

// processesUpOn returns the names of the processes that are up on a node.
func (c *Core) processesUpOn(n *node) (list []process.Namespec) {
	for _, app := range c.apps {
		for _, p := range app.procs {
			if slices.Contains(p.running, n) {
				list = append(list, p.ns)
			}
		}
	}
	return list
}
