package lease

import (
	"cmp"
	"maps"
	"slices"
)

// A group is always founded with the stored voters, and then follows the configuration one voter at a time. Before each
// step, a majority must have the present voters on disk. The majorities of two sets that differ by one node overlap. So
// a majority of any earlier set either knows a later set, or takes the majority away from the group that still works.
//
// Versions order the sets. A majority stores the next version before it is used, so no two groups use the same one.

// VoterSet is one version of the voters.
type VoterSet struct {
	Nicks    []string `json:"nicks"` // sorted
	Version  uint64   `json:"version"`
	Reserved uint64   `json:"reserved"` // the greatest version that a group may have used
}

// Obstacle is the reason why a node founds no group.
type Obstacle int

// The obstacles.
const (
	NoObstacle       Obstacle = iota
	TooFewVoters              // no majority of the voters looks for a group
	TooFewConfigured          // no majority of the configured voters does
	Unconfirmed               // the node was restored from a backup, and hears no peer that was not
	FirstNodeAbsent           // the first group needs Config.First
)

// Synced tells the core that the disk has these voters.
func (c *Core) Synced(voters VoterSet) {
	c.synced = voters
	c.urgent = true
}

// ConfirmVoters replaces the stored voters by the configured ones, on the word of an admin that no other group exists.
func (c *Core) ConfirmVoters() {
	version := c.newestVoters().Reserved + 1
	c.saved.Restored = false
	c.storeVoters(VoterSet{Nicks: c.cfg.Voters, Version: version, Reserved: version + 1})
}

func (c *Core) storeVoters(voters VoterSet) {
	c.saved.Voters = voters
	c.out.Save = new(c.saved)
	c.spare = c.newID() // A founder must not rely on a hello with the earlier voters.
}

// rememberVoters stores the voters of the group, unless the node knows later ones.
func (c *Core) rememberVoters() {
	g, old := c.group, c.saved.Voters
	next := old
	next.Reserved = max(old.Reserved, g.Reserved)
	if g.Version >= old.Version {
		next.Nicks = g.voters()
		next.Version = g.Version
	}
	isSame := next.Version == old.Version && next.Reserved == old.Reserved && slices.Equal(next.Nicks, old.Nicks)
	if !isSame || c.saved.Restored {
		c.saved.Restored = false
		c.storeVoters(next)
	}
}

// owesAcknowledgement reports whether the disk has the voters of the group, and the ledger does not show that yet.
func (c *Core) owesAcknowledgement() bool {
	g := c.group
	isSynced := c.synced.Version >= g.Version && c.synced.Reserved >= g.Reserved
	return isSynced && g.Members[c.cfg.Self].Voter && !slices.Contains(g.Stored, c.cfg.Self)
}

func (c *Core) proposeAcknowledgement() {
	switch g := c.group; {
	case g.Reserved == 0: // The ledger comes from an earlier release, which keeps no versions.
		g.propose(request{Node: c.cfg.Self, Reserve: c.saved.Voters.Reserved + 2})
	case c.owesAcknowledgement():
		g.propose(request{Node: c.cfg.Self, Stored: c.synced.Reserved})
	}
}

// acknowledge applies what a request says about the disk of its node.
func (l *ledger) acknowledge(q *request) {
	switch {
	case q.Reserve > 0:
		l.Reserved = max(l.Reserved+1, q.Reserve)
		l.Stored = nil
	case q.Stored == 0:
		return
	case q.Stored > l.Reserved:
		l.Reserved = q.Stored
		l.Stored = nil
	}
	if q.Stored == l.Reserved && !slices.Contains(l.Stored, q.Node) {
		l.Stored = append(l.Stored, q.Node)
	}
	// An earlier group may have used the versions in between, so the present voters need a version above those.
	if l.Reserved > l.Version+1 && isMajority(l.Stored, l.voters()) {
		l.nextVersion()
	}
}

func (l *ledger) nextVersion() {
	if l.Reserved > 0 {
		l.Version = l.Reserved
		l.Reserved += 1
		l.Stored = nil
	}
}

// nextVoterChange returns the node that the leader can now add to the voters or remove from them, or "".
func (c *Core) nextVoterChange() string {
	g := c.group
	voters := g.voters()
	isStored := g.Reserved == g.Version+1 && isMajority(g.Stored, voters)
	if !isStored || g.Wait > 0 || c.cfg.Voters == nil {
		return ""
	}
	answering := []string{c.cfg.Self}
	for nick, m := range g.Members {
		if at, known := g.answered[m.ID]; known && c.now.Mono-at <= c.silence() {
			answering = append(answering, nick)
		}
	}
	missing := without(c.cfg.Voters, voters...)
	for _, nick := range missing {
		if slices.Contains(answering, nick) {
			return nick
		}
	}
	for _, nick := range without(voters, c.cfg.Voters...) {
		rest := without(voters, nick)
		awaitsSuccessor := len(missing) > 0 && slices.Contains(answering, nick)
		if !awaitsSuccessor && len(rest) > 0 && isMajority(answering, rest) {
			return nick
		}
	}
	return ""
}

func without(nicks []string, others ...string) []string {
	return slices.DeleteFunc(slices.Clone(nicks), func(nick string) bool { return slices.Contains(others, nick) })
}

func union(lists ...[]string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(lists...))))
}

// newestVoters returns the latest voters that this node has stored or heard of. Nicks is nil if there are none.
func (c *Core) newestVoters() VoterSet {
	newest := c.saved.Voters
	consider := func(v VoterSet) {
		if cmp.Or(cmp.Compare(v.Version, newest.Version), slices.Compare(v.Nicks, newest.Nicks)) > 0 {
			newest.Nicks = v.Nicks
			newest.Version = v.Version
		}
		newest.Reserved = max(newest.Reserved, v.Reserved)
	}
	for _, h := range c.hellos {
		consider(VoterSet{Nicks: h.Former, Version: h.Version, Reserved: h.Reserved})
	}
	if c.answer != nil {
		consider(*c.answer)
	}
	return newest
}

// answerHello sends the stored voters to a node whose own are out of date, or may be.
func (c *Core) answerHello(from string, h *Hello) {
	own := c.saved.Voters
	if own.Nicks != nil && !c.saved.Restored && (own.Version > h.Version || h.Former == nil || h.Restored) {
		c.send(Message{To: from, From: c.cfg.Self, Answer: &own})
	}
}

// founders returns the voters that look for a group, and what keeps them from founding one.
func (c *Core) founders(voters VoterSet, isFirstGroup bool) (present []string, obstacle Obstacle) {
	seekers := slices.Sorted(maps.Keys(c.hellos))
	isConfirmed := c.answer != nil
	for _, nick := range seekers {
		h := c.hellos[nick]
		// A node with an empty or restored disk may have forgotten a change, which its configuration may still show.
		mayHaveForgotten := h.Former == nil || h.Restored
		if mayHaveForgotten && h.Voters != nil && !slices.Equal(h.Voters, voters.Nicks) {
			continue
		}
		isConfirmed = isConfirmed || !h.Restored
		if slices.Contains(voters.Nicks, nick) {
			present = append(present, nick)
		}
	}
	// Earlier releases send no versions, so different voters may have the same one.
	isOutvoted := func(nick string) bool {
		return c.hellos[nick].Version == voters.Version && !isMajority(present, c.hellos[nick].Former)
	}
	switch {
	case c.saved.Restored && !isConfirmed:
		return present, Unconfirmed
	case voters.Nicks == nil || !isMajority(present, voters.Nicks) || slices.ContainsFunc(present, isOutvoted):
		return present, TooFewVoters
	case !isMajority(seekers, c.cfg.Voters):
		return present, TooFewConfigured
	case isFirstGroup && c.cfg.First != "" && !slices.Contains(present, c.cfg.First):
		return present, FirstNodeAbsent
	}
	return present, NoObstacle
}
