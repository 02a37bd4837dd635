package lease

import (
	"cmp"
	"maps"
	"slices"
)

// A Raft group is always founded with the voters stored on disk, and then moves towards the configured voters
// one node at a time. Before each step, a majority must have stored the current voters. The majorities of two
// sets that differ by one node overlap. A majority of any earlier set therefore either knows a later set, or
// takes the majority away from the group that still works.
//
// Voter sets are ordered by version. A majority stores the next version number before it is used, so no two
// groups use the same version.

// VoterSet is one version of the list of Raft voters.
type VoterSet struct {
	// Nicks holds the sorted nicknames of the voters.
	Nicks   []string `json:"nicks"`
	Version uint64   `json:"version"`
	// Reserved is the greatest version number that any group may have used.
	Reserved uint64 `json:"reserved"`
}

// Obstacle is the reason why a node cannot found a Raft group.
type Obstacle int

// These are the possible values of Obstacle.
const (
	NoObstacle Obstacle = iota
	// TooFewVoters means that no majority of the stored voters is looking for a group.
	TooFewVoters
	// TooFewConfigured means that no majority of the configured voters is looking for a group.
	TooFewConfigured
	// Unconfirmed means that this node was restored from a backup, and so were all peers that it can reach.
	Unconfirmed
	// FirstNodeAbsent means that the first group cannot be founded, because the node Config.First is absent.
	FirstNodeAbsent
)

// Synced notifies the core that the given voters have been written to disk.
func (c *Core) Synced(voters VoterSet) {
	c.synced = voters
	c.proposeNow = true
}

// ConfirmVoters replaces the stored voters with the configured voters. It is only safe if an administrator has
// confirmed that no other Raft group exists.
func (c *Core) ConfirmVoters() {
	version := c.newestVoters().Reserved + 1
	c.saved.Restored = false
	c.storeVoters(VoterSet{Nicks: c.cfg.Voters, Version: version, Reserved: version + 1})
}

func (c *Core) storeVoters(voters VoterSet) {
	c.saved.Voters = voters
	c.out.Save = new(c.saved)
	// Change the spare ID, so that no founder can rely on a hello that carried the previous voters.
	c.spareID = c.newID()
}

// persistGroupVoters saves the voters of the current group, unless the node already knows a newer voter set.
func (c *Core) persistGroupVoters() {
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

// needsAcknowledgement reports whether this voter has stored the group's voters on disk, but the ledger does
// not show that yet.
func (c *Core) needsAcknowledgement() bool {
	g := c.group
	isSynced := c.synced.Version >= g.Version && c.synced.Reserved >= g.Reserved
	return isSynced && g.Members[c.cfg.Self].Voter && !slices.Contains(g.Stored, c.cfg.Self)
}

func (c *Core) proposeAcknowledgement() {
	switch g := c.group; {
	// A group outlives upgrades in place, so it may stem from a release that stored its voters without a version.
	case g.Reserved == 0:
		g.propose(request{Node: c.cfg.Self, Reserve: c.saved.Voters.Reserved + 2})
	case c.needsAcknowledgement():
		g.propose(request{Node: c.cfg.Self, Stored: c.synced.Reserved})
	}
}

// acknowledge records in the ledger which voter set version the requesting node has stored or wants to reserve.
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
	// An earlier group may have used any version up to Reserved, so the current voters need a higher version.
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
	responsive := []string{c.cfg.Self}
	for nick, m := range g.Members {
		if at, known := g.lastResponse[m.ID]; known && c.now.Mono-at <= c.leaderTimeout() {
			responsive = append(responsive, nick)
		}
	}
	missing := without(c.cfg.Voters, voters...)
	for _, nick := range missing {
		if slices.Contains(responsive, nick) {
			return nick
		}
	}
	for _, nick := range without(voters, c.cfg.Voters...) {
		rest := without(voters, nick)
		awaitsSuccessor := len(missing) > 0 && slices.Contains(responsive, nick)
		if !awaitsSuccessor && len(rest) > 0 && isMajority(responsive, rest) {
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

// newestVoters returns the newest voter set that this node has stored or received. Nicks is nil if there is
// none.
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
	if c.peerVoters != nil {
		consider(*c.peerVoters)
	}
	return newest
}

// respondToHello sends the stored voters to a node whose own voter set is, or may be, out of date.
func (c *Core) respondToHello(from string, h *Hello) {
	local := c.saved.Voters
	if local.Nicks != nil && !c.saved.Restored && (local.Version > h.Version || h.Former == nil || h.Restored) {
		c.send(Message{To: from, From: c.cfg.Self, Response: &local})
	}
}

// findFounders returns the voters that are looking for a group, and the obstacle, if any, that prevents them
// from founding a group.
func (c *Core) findFounders(voters VoterSet, isFirstGroup bool) (present []string, obstacle Obstacle) {
	seekers := slices.Sorted(maps.Keys(c.hellos))
	isConfirmed := c.peerVoters != nil
	for _, nick := range seekers {
		h := c.hellos[nick]
		// A node with an empty or restored disk may have forgotten a change of the voters. Do not count such a
		// node if its configuration lists different voters.
		mayHaveForgotten := h.Former == nil || h.Restored
		if mayHaveForgotten && h.Voters != nil && !slices.Equal(h.Voters, voters.Nicks) {
			continue
		}
		isConfirmed = isConfirmed || !h.Restored
		if slices.Contains(voters.Nicks, nick) {
			present = append(present, nick)
		}
	}
	// Older releases have stored voters without a version, so different voter sets may appear to have the same one.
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
