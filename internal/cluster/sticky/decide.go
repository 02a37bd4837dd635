package sticky

import (
	"maps"
	"slices"
)

// A State says whether an app can run on its data node.
type State int

// The values of State.
const (
	// Free means that the app has no data node.
	Free State = iota
	// Ready means that the app may run on its data node, and nowhere else.
	Ready
	// Moving means that the app runs nowhere while its data is being sent or installed.
	Moving
	// Lost means that the data node is unreachable, has lost its data, or has older data than a reachable copy. The
	// app runs nowhere.
	Lost
)

// A Placement says where an app may run. Its claim is the best one that any node knows.
type Placement struct {
	Claim
	State State
}

// IsSticky reports whether the app has a data node.
func (p Placement) IsSticky() bool { return p.State != Free }

// Admits reports whether the app may run on the node with a nick.
func (p Placement) Admits(node string) bool {
	return p.State == Free || p.State == Ready && p.Node == node
}

// Decide returns the placement of an app. marks has the marks of the reachable nodes by their nicks, including that of
// the local node. heard is the best claim that the caller has ever seen as a Mark.Known, which it may not have stored yet.
func Decide(marks map[string]Mark, heard Claim) Placement {
	nodes := slices.Sorted(maps.Keys(marks))
	best := heard
	for _, node := range nodes {
		if known := marks[node].Known; known.Beats(best) {
			best = known
		}
	}
	if best.Node == "" {
		return Placement{Claim: best, State: Free}
	}
	hasData := func(node string) bool {
		m := marks[node]
		return m.Live.Is(best) && FindNewerCopy(m.LiveAge, marks) == "" || m.Staged.Is(best)
	}
	if i := slices.IndexFunc(nodes, hasData); i >= 0 && !hasData(best.Node) {
		best.Node = nodes[i] // The data node has been renamed.
	}
	p := Placement{Claim: best, State: Moving}
	switch m, isReachable := marks[best.Node]; {
	case !isReachable, m.Known.Is(best) && !hasData(best.Node):
		p.State = Lost
	case m.Live.Is(best) && !m.IsHeld:
		p.State = Ready
	}
	return p
}

// NextClaim returns the claim for a move or a restore to a node. It also beats the staged claims in marks, because an
// unreachable source may have decided one of them, whose data the new claim is about to replace.
func NextClaim(p Placement, marks map[string]Mark, node, id string) Claim {
	latest := p.Claim
	for _, m := range marks {
		if m.Staged.Beats(latest) {
			latest = m.Staged
		}
	}
	return latest.Next(node, id)
}
