package lease

import "slices"

// Raft needs a link between the leader and each owner. If two nodes do not hear each other, both also send their
// messages through other nodes, until the direct messages arrive again. A relayed message takes one hop at most.

// maxRelays is how many nodes get a copy of a message to pass on.
const maxRelays = 3

// Relay is a message that travels through a third node.
type Relay struct {
	Origin string `json:"origin"`
	Target string `json:"target"`
	Deaf   bool   `json:"deaf,omitempty"` // Origin does not hear Target directly, and asks for relayed messages
	Data   []byte `json:"data"`           // the encoded message
}

// send sends a message directly, and also through other nodes if the link may be cut in either direction.
func (c *Core) send(m Message) {
	c.out.Send = append(c.out.Send, m)
	heard, wasHeard := c.heardDirectly[m.To]
	asked, hasAsked := c.askedForRelay[m.To]
	isDeaf := !wasHeard || c.now.Mono-heard > c.silence()
	hasAsked = hasAsked && c.now.Mono-asked <= 2*c.silence()
	if !isDeaf && !hasAsked {
		return
	}
	voters := union(c.saved.Voters.Nicks, c.cfg.Voters)
	relays := without(voters, c.cfg.Self, m.To)
	if len(relays) < maxRelays {
		relays = without(union(voters, c.cfg.All, c.memberNicks()), c.cfg.Self, m.To)
	}
	count := min(maxRelays, len(relays))
	if !hasAsked && !slices.Contains(voters, m.To) { // A large cluster may have many nodes that are simply down.
		count = min(1, count)
	}
	relay := &Relay{Origin: c.cfg.Self, Target: m.To, Deaf: isDeaf, Data: m.Encode()}
	for range count { // The relays take turns, so that one which is down cannot get all copies.
		c.nextRelay[m.To] = (c.nextRelay[m.To] + 1) % len(relays)
		via := relays[c.nextRelay[m.To]]
		c.out.Send = append(c.out.Send, Message{To: via, From: c.cfg.Self, Relay: relay})
	}
}

// receiveRelayed passes a message on, or takes it if this node is its target.
func (c *Core) receiveRelayed(from string, r *Relay) {
	if r.Target != c.cfg.Self {
		if from == r.Origin && slices.Contains(union(c.cfg.Voters, c.cfg.All, c.memberNicks()), r.Target) {
			c.out.Send = append(c.out.Send, Message{To: r.Target, From: c.cfg.Self, Relay: r})
		}
		return
	}
	m, err := Decode(r.Origin, r.Data)
	if err != nil || r.Origin == c.cfg.Self {
		return
	}
	if r.Deaf {
		c.askedForRelay[r.Origin] = c.now.Mono
	}
	c.deliver(m)
}

func (c *Core) memberNicks() (nicks []string) {
	if c.group != nil {
		for nick := range c.group.Members {
			nicks = append(nicks, nick)
		}
	}
	return nicks
}
