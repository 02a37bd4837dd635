package gossip

// Contact decides whether to believe memberlist when it declares a peer dead. The declaration may be a rumor: a
// node that was partitioned has declared all other nodes dead, and spreads that when it reconnects. Therefore
// this node probes the peer directly, and removes it only if it does not respond.
type Contact struct {
	// IsJoined is true from the peer's Joined event until its Left event.
	IsJoined bool
	// isDeclaredDead is true while memberlist considers the peer dead.
	isDeclaredDead bool
	// isProbing is true while a direct probe of the peer is in progress.
	isProbing bool
}

// ContactAction is the action that the caller of a [Contact] method must take for the peer.
type ContactAction int

// These are the values of ContactAction.
const (
	KeepPeer   ContactAction = iota // KeepPeer requires no action.
	ProbePeer                       // ProbePeer means: ping the peer directly, then call ProbeFinished.
	RemovePeer                      // RemovePeer means: report the peer as Left and delete its state.
)

// DeclaredAlive records that memberlist considers the peer alive again, because the peer has refuted its death.
// It reports whether the peer stayed joined the whole time.
func (c *Contact) DeclaredAlive() bool {
	c.isDeclaredDead = false
	return c.IsJoined
}

// DeclaredDead records that memberlist has declared the peer dead, and returns the action to take.
func (c *Contact) DeclaredDead() ContactAction {
	c.isDeclaredDead = true
	switch {
	case !c.IsJoined:
		return RemovePeer
	case c.isProbing:
		return KeepPeer
	}
	c.isProbing = true
	return ProbePeer
}

// ProbeFinished records the result of a direct probe. A responsive peer is probed repeatedly until memberlist
// declares it alive and thus monitors it again.
func (c *Contact) ProbeFinished(isResponsive bool) ContactAction {
	c.isProbing = c.isDeclaredDead && isResponsive
	switch {
	case c.isProbing:
		return ProbePeer
	case c.isDeclaredDead:
		return RemovePeer
	}
	return KeepPeer
}
