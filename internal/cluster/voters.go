package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

const (
	// tornLimit is how long the nodes may see different ones, without a change, before those that hear each other go on alone.
	tornLimit = 10 * time.Second
	// reasonLimit is how long a node that cannot be heard for a known reason is waited for.
	reasonLimit = 3 * time.Second
	// minTicks is the least InactivityTicks, Supvisors' default.
	minTicks = 2
)

// graceTicks is how much longer a large cluster waits for a node. To give a slow node up costs all nodes work, which makes the next one slow.
func (c *Core) graceTicks() int { return len(c.nodes) / crowd }

func (c *Core) grace() time.Duration { return time.Duration(c.graceTicks()) * tickPeriod }

// Whoever is RUNNING for this node votes, as long as all of them see the same nodes. Where they do not, and that lasts (a line is cut, a
// certificate has expired, a supvisors_list is longer than others), voters are those that hear each other, and each node tells the others whom
// it counts: a Master is elected only by nodes that count the same ones. Who is not among them follows their Master if it hears it, and does
// nothing else; nobody waits for it.

// electors returns the nodes that must agree on a Master.
func (c *Core) electors() []*node {
	if i := slices.IndexFunc(c.voters, func(n *node) bool { return n.state == InstanceRunning }); i < 0 {
		return c.runners()
	}
	return slices.DeleteFunc(slices.Clone(c.voters), func(n *node) bool { return n.state != InstanceRunning })
}

// unity is whether the nodes were united after so many sights.
type unity struct {
	sights uint64
	yes    bool
}

// united reports whether all running nodes see each other RUNNING and everybody else in a definite state. It is asked after each event, and looks again
// only when something has changed.
func (c *Core) united() bool {
	if c.unity.sights != c.sights {
		c.unity = unity{sights: c.sights, yes: c.areUnited()}
	}
	return c.unity.yes
}

func (c *Core) areUnited() bool {
	runners := c.runners()
	for _, n := range runners { // while many nodes find each other, a look at each is all that can be afforded
		if n.wavering > 0 || n.running != len(runners) {
			return false
		}
	}
	for _, n := range runners {
		for id, s := range n.modes.Instances {
			if m := c.byID[id]; s == InstanceRunning && (m == nil || m.state != InstanceRunning) {
				return false
			}
		}
	}
	return true
}

// stable reports whether the nodes that must agree on a Master see the same of each other, or have counted the same voters.
func (c *Core) stable() bool {
	return c.united() || c.judged && len(c.voters) > 0 && !slices.ContainsFunc(c.voters, func(n *node) bool {
		return !slices.Equal(n.modes.Voters, c.voters[0].modes.Voters)
	})
}

// inSight notes that a node sees others than before. Who votes is to be found out anew.
func (c *Core) inSight() {
	c.sights++
	c.sightAt = c.now
	c.judged = false
	c.self.modes.Voters = nil
}

// judge finds out who votes.
func (c *Core) judge() {
	if c.united() {
		c.self.modes.Voters = nil
		c.setVoters(nil, nil)
		return
	}
	if !c.judged && c.now.Sub(c.sightAt) >= tornLimit+c.grace() {
		c.judged = true
		c.self.modes.Voters = identifiers(c.companions())
	}
	if !c.judged {
		return
	}
	list := c.self.modes.Voters
	for _, id := range list {
		// who counts on a node that does not count it has no vote: two Masters would come of it
		if theirs := c.byID[id].modes.Voters; len(theirs) > 0 && !slices.Contains(theirs, c.cfg.Self) {
			list = theirs
			break
		}
	}
	listed := make(map[*node]bool, len(list))
	for _, id := range list {
		listed[c.byID[id]] = true
	}
	voters := []*node{}
	for _, n := range c.runners() {
		if listed[n] {
			voters = append(voters, n)
		}
	}
	c.setVoters(voters, list)
}

// identifiers returns the sorted identifiers of some nodes.
func identifiers(nodes []*node) (list []string) {
	for _, n := range nodes {
		list = append(list, n.id.Identifier)
	}
	slices.Sort(list)
	return list
}

// companions returns nodes that all hear each other: who is heard by most comes first, then who has taken part in the latest election.
func (c *Core) companions() []*node {
	runners := slices.Clone(c.runners())
	heard := map[*node]int{}
	for _, n := range runners {
		for _, m := range runners {
			if m.hears(n) {
				heard[n]++
			}
		}
	}
	slices.SortFunc(runners, func(a, b *node) int {
		return cmp.Or(heard[b]-heard[a], cmp.Compare(b.modes.Term, a.modes.Term), cmp.Compare(a.id.Nick, b.id.Nick),
			cmp.Compare(a.id.Identifier, b.id.Identifier))
	})
	voters := []*node{}
	for _, n := range runners {
		if !slices.ContainsFunc(voters, func(v *node) bool { return !v.hears(n) || !n.hears(v) }) {
			voters = append(voters, n)
		}
	}
	return voters
}

func (n *node) hears(m *node) bool { return n.modes.Instances[m.id.Identifier] == InstanceRunning }

// setVoters changes who votes, nil for all that run, and shows why others do not. The list also names voters that this node does not hear.
func (c *Core) setVoters(voters []*node, list []string) {
	if c.voters == nil && voters == nil {
		return
	}
	c.voters = voters
	for _, n := range c.runners() {
		reason := ""
		if voters != nil && !slices.Contains(voters, n) {
			reason = c.unheardOf(n, list)
		}
		c.setTrouble(n, reason)
	}
}

// unheardOf tells which voter a node does not hear, or is not heard by.
func (c *Core) unheardOf(n *node, voters []string) string {
	for _, id := range voters {
		switch v := c.byID[id]; {
		case v == nil:
			return fmt.Sprintf("it does not know %s", id)
		case v.state == InstanceRunning && !v.hears(n):
			return fmt.Sprintf("%s does not hear it", v)
		case !n.hears(v):
			return fmt.Sprintf("it does not hear %s", v)
		}
	}
	return "others hear more nodes"
}

// setTrouble shows why a node has no say, "" when nothing speaks against it.
func (c *Core) setTrouble(n *node, reason string) {
	if n.trouble == reason {
		return
	}
	n.trouble = reason
	if reason != "" {
		c.log(Warn, "instance %s has no vote: %s", n, reason)
	}
	c.touchNode(n)
}

// peerUnheard takes note of why the Report of a node cannot be had.
func (c *Core) peerUnheard(ev PeerUnheard) {
	n := c.byID[ev.Identifier]
	if n == nil || n == c.self || !n.alive {
		return
	}
	n.silence = ev.Reason
	n.refuses = ev.Stranger
	n.listens = ev.Hears
	if n.unheard {
		c.setTrouble(n, n.silence)
	} else if by := c.now.Add(reasonLimit + c.grace()); n.state == InstanceChecking && by.Before(n.checkBy) {
		n.checkBy = by
	}
}

// heard forgets why the node could not be heard.
func (n *node) heard() {
	n.silence = ""
	n.refuses = false
	n.listens = false
}

// ignore ends the wait for the Report of a node that gossip sees. It is STOPPED until it is heard.
func (c *Core) ignore(n *node) {
	c.setInstance(n, InstanceStopped)
	n.unheard = true
	c.setTrouble(n, cmp.Or(n.silence, "its report does not come"))
	if a := (Absence{Kind: IsUnheard, Reason: n.trouble, Held: c.held(n)}); n.alive {
		c.setAbsence(n, a)
	} else {
		c.depart(n, a)
	}
	c.emit(Resync{Identifier: n.id.Identifier})
}

// mute ends the part of the nodes whose stream has broken for good although gossip sees them. What they ran goes on, as far as anybody knows, and is
// started nowhere else until gossip loses them.
func (c *Core) mute() {
	for _, n := range c.nodes {
		limit := max(c.cfg.InactivityTicks, minTicks) + c.graceTicks()
		if n.silence == "" {
			limit++ // it may only be slow
		}
		if n == c.self || n.state != InstanceRunning || c.self.tick.Counter-n.localTick.Counter <= limit {
			continue
		}
		run := n.epoch
		for _, ns := range n.modes.Owed {
			c.owe(ns)
		}
		c.ignore(n)
		n.muted = run
		c.freeze(n)
		c.loseWaitingCopies(n)
	}
}

// secluded reports whether this node must leave the election to nodes that gossip sees and that it does not hear: they do not know it and are as
// many as those that it hears, or it hears nobody and one of them has a smaller nick and does not hear it either.
func (c *Core) secluded() bool {
	refusals, first := 0, true
	for _, n := range c.nodes {
		if !n.unheard || !n.alive {
			continue
		}
		if n.refuses {
			refusals++
		}
		first = first && (n.listens || c.self.id.Nick < n.id.Nick)
	}
	heard := len(c.runners())
	return refusals >= heard || heard == 1 && !first
}
