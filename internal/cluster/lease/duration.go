package lease

import (
	"slices"
	"time"
)

// FormerDefault is the default lease duration of releases up to 0.4. It stays the default while a member runs one of
// them. Up to 0.3, a node keeps losing a leader that has a longer lease. Release 0.4 copes with that, but not with a
// lease that grows while it is held: a delayed copy of a short renewal makes it take over too early.
const FormerDefault = 5 * time.Second

// Release says which release a member of the cluster runs.
type Release int

// The values of Release.
const (
	UnknownRelease Release = iota // The member is down or out of reach.
	OlderRelease                  // The member runs 0.4 or an earlier release.
	CurrentRelease
)

// SetMembers records the releases of the other members, by nickname. A member that is down is assumed to have the
// release that it last ran. If an older release wrote the saved state, that information is missing, and such a member
// is assumed to have an OlderRelease.
func (c *Core) SetMembers(members map[string]Release) {
	wasUpgraded := !c.saved.KnowsReleases && c.saved.Longest > 0
	var older []string
	for nick, release := range members {
		wasOlder := wasUpgraded || slices.Contains(c.saved.OlderMembers, nick)
		isAssumedOlder := release == UnknownRelease && wasOlder
		if release == OlderRelease || isAssumedOlder {
			older = append(older, nick)
		}
	}
	slices.Sort(older)
	if !c.saved.KnowsReleases || !slices.Equal(older, c.saved.OlderMembers) {
		c.saved.KnowsReleases = true
		c.saved.OlderMembers = older
		c.out.Save = new(c.saved)
	}
	c.adjustDuration()
}

// SetEnrolled records all nodes that have ever received a certificate of the cluster, as far as this node knows.
func (c *Core) SetEnrolled(nicks []string) { c.enrolled = nicks }

// wantedDuration returns the duration for which this node requests leases.
func (c *Core) wantedDuration() time.Duration {
	if c.cfg.IsDefault && len(c.saved.OlderMembers) > 0 {
		return FormerDefault
	}
	return c.cfg.Lease
}

// announcedDuration returns the lease duration to send in a request. The result covers the remaining time of any longer
// lease that this node still holds, because a new Raft group has no record of that lease.
func (c *Core) announcedDuration() time.Duration {
	duration := c.wantedDuration()
	for _, h := range c.held {
		duration = max(duration, h.Until-c.now.Mono)
	}
	return duration
}

// adjustDuration puts the wanted duration into effect. A longer duration takes effect only after all leases have been
// renewed with it, because a short lease would otherwise appear to be about to expire.
func (c *Core) adjustDuration() {
	wanted := c.wantedDuration()
	if wanted == c.duration {
		return
	}
	for _, h := range c.held {
		if wanted > c.duration && h.Until-c.now.Mono < wanted*2/3 {
			return
		}
	}
	hadMajority := c.hasMajority()
	c.duration = wanted
	if !hadMajority { // A longer timeout must not bring back a silent leader.
		c.leaderSeenAt = min(c.leaderSeenAt, c.now.Mono-c.leaderTimeout()-1)
	}
	if c.group != nil {
		c.leaveIdle()
		c.sendHello(c.group.voters()) // The voters adapt their pace.
	}
}

// grantsAt returns the time from which a new group may grant leases without the reports of Config.All.
//
// The default lease does not prolong this wait once all enrolled nodes have reported their leases. Some wait remains,
// because the list of those nodes may be outdated until they have exchanged it.
func (c *Core) grantsAt() time.Duration {
	g := c.group
	haveAllReported := len(c.enrolled) > 0 && len(without(slices.Clone(c.enrolled), g.Reported...)) == 0
	if c.cfg.IsDefault && g.Wait == c.cfg.Lease && haveAllReported {
		return safeExpiry(*g.since, FormerDefault)
	}
	return safeExpiry(*g.since, g.Wait)
}
