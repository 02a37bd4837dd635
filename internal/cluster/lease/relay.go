package lease

import "slices"

// Raft needs a working link between the leader and each lease owner. If direct messages between two nodes stop
// arriving, both nodes also send their messages through other nodes until the link recovers. A relayed message
// passes through at most one intermediate node.

// maxRelays is the maximum number of nodes that are asked to forward a copy of one message.
const maxRelays = 3

// Relay is a message that travels through a third node.
type Relay struct {
	Origin string `json:"origin"`
	Target string `json:"target"`
	// WantsRelay is true if Origin receives no direct messages from Target, and asks for relayed messages.
	WantsRelay bool `json:"deaf,omitempty"`
	// Data is the output of Message.Encode for the forwarded message.
	Data []byte `json:"data"`
}

// send sends a message directly, and also through other nodes if the link may be cut in either direction.
func (c *Core) send(m Message) {
	c.out.Send = append(c.out.Send, m)
	receivedAt, hasReceived := c.lastDirect[m.To]
	asked, hasAsked := c.askedForRelay[m.To]
	isSilent := !hasReceived || c.now.Mono-receivedAt > c.leaderTimeout()
	hasAsked = hasAsked && c.now.Mono-asked <= 2*c.leaderTimeout()
	if !isSilent && !hasAsked {
		return
	}
	voters := union(c.saved.Voters.Nicks, c.cfg.Voters)
	relays := without(voters, c.cfg.Self, m.To)
	if len(relays) < maxRelays {
		relays = without(union(voters, c.cfg.All, c.memberNicks()), c.cfg.Self, m.To)
	}
	count := min(maxRelays, len(relays))
	// Use a single relay for a non-voter, because a large cluster may have many nodes that are simply down.
	if !hasAsked && !slices.Contains(voters, m.To) {
		count = min(1, count)
	}
	relay := &Relay{Origin: c.cfg.Self, Target: m.To, WantsRelay: isSilent, Data: m.Encode()}
	// Rotate through the relays, so that a relay that is down cannot swallow every copy.
	for range count {
		c.nextRelay[m.To] = (c.nextRelay[m.To] + 1) % len(relays)
		via := relays[c.nextRelay[m.To]]
		c.out.Send = append(c.out.Send, Message{To: via, From: c.cfg.Self, Relay: relay})
	}
}

// receiveRelayed forwards a relayed message, or handles it if this node is the target.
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
	if r.WantsRelay {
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
