package lease

import "time"

// This file has what only release 0.7 needs or hands over. The next release deletes it, and keeps knows_releases as an
// ignored member of Saved.

// release07ShortLease is the default lease of release 0.7 while it counts a member, even one that is down, as one of
// release 0.4.
const release07ShortLease = 5 * time.Second

// release07Saved is the part of Saved without which release 0.7, after a downgrade, would count every member that is
// down as one of release 0.4.
type release07Saved struct {
	KnowsReleases bool `json:"knows_releases,omitempty"`
}

// prepareForRelease07 makes a new Core store what release 0.7 needs, and expect the short leases that it may inherit
// from that release.
func (c *Core) prepareForRelease07() {
	c.saved.KnowsReleases = true
	if c.cfg.IsDefault {
		c.duration = release07ShortLease
		c.adjustDuration() // Otherwise the first hello would make a leader keep the pace of the short lease.
	}
}

// adjustDuration puts the configured duration into effect. A longer duration takes effect only after all leases have
// been renewed with it, because a short lease would otherwise appear to be about to expire.
func (c *Core) adjustDuration() {
	wanted := c.cfg.Lease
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
