package cluster

import (
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/caller"
)

// Absence is why a node takes no part. It is decided here, once: all that show or tell it read it.
type Absence struct {
	Kind   AbsenceKind        `json:"kind,omitempty"`
	By     caller.Caller      `json:"by,omitzero"`      // the caller that ended the node, as far as the node told
	Reason string             `json:"reason,omitempty"` // of an unplanned absence: "it does not answer"
	Held   []process.Namespec `json:"held,omitempty"`   // the processes that were up there
}

// AbsenceKind is the kind of an Absence.
type AbsenceKind int

// The kinds. Present is also for a node that this one has never met.
const (
	Present      AbsenceKind = 0
	WasShutDown  AbsenceKind = 1
	WasRestarted AbsenceKind = 2 // it is about to come back
	TookLeave    AbsenceKind = 3 // it is no member any more
	WasRevoked   AbsenceKind = 4
	WasLost      AbsenceKind = 5
	WasRefused   AbsenceKind = 6 // by the handshake, or because of its name
	IsUnheard    AbsenceKind = 7 // gossip sees it, and its Report does not come
)

var absenceTexts = [...]string{
	WasShutDown:  "was shut down",
	WasRestarted: "is being restarted",
	TookLeave:    "has left the cluster",
	WasRevoked:   "was revoked",
	WasLost:      "is lost",
	WasRefused:   "is refused",
	IsUnheard:    "is not heard",
}

// Missed reports whether a node is absent although no user wanted that.
func (a Absence) Missed() bool { return a.Kind >= WasLost }

// Planned reports whether a node is absent because a user wanted that.
func (a Absence) Planned() bool { return a.Kind != Present && !a.Missed() }

// String returns the end of a sentence that begins with the node: "was shut down by alice", "is lost: it does not answer".
func (a Absence) String() string {
	if a.Missed() && a.Reason != "" {
		return absenceTexts[a.Kind] + ": " + a.Reason
	}
	return absenceTexts[a.Kind] + byWhom(a.By)
}

// absenceLabels are the short forms of those absenceTexts that have one.
var absenceLabels = map[AbsenceKind]string{WasShutDown: "shut down", WasRevoked: "revoked"}

// Label returns the absence as it is shown beside the name of a node: "shut down by alice".
func (a Absence) Label() string {
	if label, ok := absenceLabels[a.Kind]; ok {
		return label + byWhom(a.By)
	}
	return a.String()
}

// byWhom returns " by alice", and "" for a caller that is not known.
func byWhom(by caller.Caller) string {
	switch name := by.String(); {
	case name != "":
		return " by " + name
	case by.Door == caller.Signal:
		return " by a signal"
	}
	return ""
}

// Clause returns the reason as a clause: "it was shut down by alice"; "" for a node that is there.
func (a Absence) Clause() string {
	if a.Kind == Present {
		return ""
	}
	return "it " + a.String()
}

// Why is the Clause without the statement that the node is lost, for output that shows this already.
func (a Absence) Why() string {
	if a.Missed() {
		return a.Reason
	}
	return a.Clause()
}

// setAbsence notes why a node takes no part from now on.
func (c *Core) setAbsence(n *node, a Absence) {
	n.absence = a
	c.touchNode(n)
	c.record(c.partOf(n))
}

// depart notes why a node has gone. Gossip may bring one again that has ended, and lose it: until its Report comes, the first reason holds.
func (c *Core) depart(n *node, a Absence) {
	was := n.absence.Kind
	if a.Kind != was && (a.Planned() || was == Present || was == IsUnheard) {
		c.setAbsence(n, a)
	}
}

// returnLimit is how long a node may be away for its restart.
const returnLimit = 60 * time.Second

// missRestarted has the nodes be lost that have not come back from a restart.
func (c *Core) missRestarted() {
	for _, n := range c.nodes {
		if a := n.absence; a.Kind == WasRestarted && c.now.Sub(n.tickAt) > returnLimit {
			c.setAbsence(n, Absence{
				Kind:   WasLost,
				Reason: "it has not come back since it was restarted" + byWhom(a.By),
				Held:   a.Held,
			})
		}
	}
}

// whyGone returns the reason for the absence of a node that has FAILED. It must be called before its processes are taken away.
func (c *Core) whyGone(n *node, fence bool) Absence {
	a := Absence{Kind: WasLost, Reason: n.parting, Held: distinct(append(c.held(n), n.holding...))}
	switch {
	case n.revoked:
		a.Kind = WasRevoked
	case !n.standing.member():
		a.Kind = TookLeave
	case n.ending != nil && n.ending.Restart:
		a.Kind = WasRestarted
		a.By = n.ending.By
	case n.ending != nil:
		a.Kind = WasShutDown
		a.By = n.ending.By
	case n.ended: // it is of an earlier release, which tells no more
		a.Kind = WasShutDown
	case fence && n.parting != fenced:
		a.Reason += "; it is fenced out"
	}
	return a
}

// held returns the processes that are up on a node.
func (c *Core) held(n *node) (list []process.Namespec) {
	for _, app := range c.apps {
		for _, p := range app.procs {
			if slices.Contains(p.running, n) {
				list = append(list, p.ns)
			}
		}
	}
	return list
}
