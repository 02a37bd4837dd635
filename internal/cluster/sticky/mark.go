package sticky

import "cmp"

// A Claim identifies one generation of an app's data. The zero value means no claim.
type Claim struct {
	// Generation begins with 1. Each move and each restore raises it.
	Generation int64 `json:"generation"`
	// ID is random. It distinguishes the attempts of a move, and the claims of both sides of a network partition.
	ID string `json:"id"`
	// Node is the last known nick of the data node. It is "" if the app has stopped being sticky. It does not identify
	// the claim, because a node can be renamed.
	Node string `json:"node,omitempty"`
	// BeganEmpty is true if the generation began without data. It then loses against others of the same number.
	BeganEmpty bool `json:"began_empty,omitempty"`
}

// IsZero reports whether there is no claim.
func (c Claim) IsZero() bool { return c.Generation == 0 }

// Is reports whether c and other are the same claim.
func (c Claim) Is(other Claim) bool { return c.Generation == other.Generation && c.ID == other.ID }

// Beats reports whether c makes the data of another claim outdated.
func (c Claim) Beats(other Claim) bool {
	if c.Generation == other.Generation && c.BeganEmpty != other.BeganEmpty {
		return other.BeganEmpty
	}
	return cmp.Or(cmp.Compare(c.Generation, other.Generation), cmp.Compare(c.ID, other.ID)) > 0
}

// Next returns the claim that follows c. An empty node ends the app's stickiness.
func (c Claim) Next(node, id string) Claim {
	return Claim{Generation: c.Generation + 1, ID: id, Node: node}
}

// A Mark is what one node knows about the data of one app.
type Mark struct {
	// Known is the best claim that the node has made or received. Every node stores it, so that the app waits for a
	// lost data node even after all others have restarted.
	Known Claim `json:"known,omitzero"`
	// Live is the claim of the data in the app's folders on this node. It is zero if they have no marked data.
	Live Claim `json:"live,omitzero"`
	// Staged is the claim of complete and verified data that waits beside those folders. It has no effect until a node
	// knows that claim.
	Staged Claim `json:"staged,omitzero"`
	// IsHeld is true while the node keeps the app stopped to send its data. A restart of the daemon clears it.
	IsHeld bool `json:"held,omitempty"`
	// HasOutdatedData is true if the node is the data node, but its folders have the data of an earlier claim, as after
	// the restore of a volume.
	HasOutdatedData bool `json:"outdated_data,omitempty"`
	// Cause is the latest cause that the node has found or received. It may belong to an outdated claim.
	Cause Cause `json:"cause,omitzero"`
	// LiveAge is the age of the data that Live names, and CopyAge that of the node's newest copy. The node reads both
	// from the files when it publishes the mark.
	//
	// CopyAge may lag. A node updates it only while the app does not run on the data, or when it finds the data to be
	// older. Otherwise a third node could learn of a copy before it learns of the counter that the data node has raised
	// for that copy.
	LiveAge Age `json:"live_age,omitzero"`
	CopyAge Age `json:"copy_age,omitzero"`
}

// MayStage reports whether the node may store a claim as Staged. A claim that was made without knowledge of the staged
// one must not replace it, because that one may be decided already.
func (m Mark) MayStage(c Claim) bool {
	return c.Generation > max(m.Known.Generation, m.Staged.Generation)
}

// A Duty is the next step that brings a node in line with a Placement.
type Duty int

// The values of Duty.
const (
	NoDuty Duty = iota
	// Learn stores the claim of the placement as Mark.Known.
	Learn
	// Unmark clears Mark.Live and leaves the data in place, because the app is no longer sticky.
	Unmark
	// SetAside waits until no process of the app runs on the node, sets the data aside, and clears Mark.Live.
	SetAside
	// Install waits likewise, sets unmarked data aside, and puts the staged data in its place. Mark.Staged then becomes
	// Mark.Live.
	Install
	// DropStaged clears Mark.Staged, whose claim cannot win any more. Its source still has the data.
	DropStaged
)

// NextDuty returns what the node with this mark has to do.
func (m Mark) NextDuty(p Placement) Duty {
	isOutdated := !m.Live.IsZero() && !m.Live.Is(m.Known)
	switch {
	case p.Beats(m.Known), p.Is(m.Known) && p.Node != m.Known.Node:
		return Learn
	case isOutdated && m.Known.Node == "":
		return Unmark
	case isOutdated:
		return SetAside
	case m.Staged.IsZero():
		return NoDuty
	case m.Staged.Is(m.Known):
		return Install
	case m.Known.Beats(m.Staged):
		return DropStaged
	}
	return NoDuty
}
