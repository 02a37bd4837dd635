package leases

import (
	"maps"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/lease"
	"github.com/supvisors/supvisors/internal/process"
)

// A partition tracks this node from losing contact with the majority until the node has received the changes it missed.
// Raft can reconnect long before that, and would grant the lease of a program that the majority has since replaced,
// stopped or removed.
type partition struct {
	lease time.Duration
	// cutOffTimeout is the result of Part.cutOffTimeout.
	cutOffTimeout time.Duration
	// settleTime is the result of Part.settleTime.
	settleTime time.Duration
	// hadMajority is false during startup, when the daemon has a separate wait for the other nodes.
	hadMajority bool
	// cutOffAt is the last time at which the node was cut off. It is zero once the node has caught up.
	cutOffAt time.Time
	// unheardAt is the time, on the clock of fence.Now, from which settleTime counts. It advances until a
	// majority of the voters has sent a tick after cutOffAt.
	unheardAt time.Duration
	// isWaiting is true until settleTime after unheardAt, which lets the Master's orders take effect.
	isWaiting bool
	// isHeard is true once a majority of the voters has sent a tick after cutOffAt.
	isHeard bool
	// unconfirmedVersions maps each exclusive service of an app to its local version during the partition. An entry is
	// deleted once that version is known to be current, or has been replaced.
	unconfirmedVersions map[process.Namespec]int
}

// observe updates p from the lease view and the cluster view. mono is a reading of fence.Now, and
// now is the same moment on the clock of view.
func (p *partition) observe(v *lease.View, view *cluster.View, voters []string, mono time.Duration, now time.Time) {
	p.hadMajority = p.hadMajority || v.Majority
	// A busy or suspended node may never notice that gossip has ended, although the others consider it lost.
	isLeaderSilent := p.hadMajority && mono-v.LeaderSeenAt >= p.cutOffTimeout
	isMinority := v.Joined && !v.Majority && !hasHeardMajority(view, voters, time.Time{})
	if isLeaderSilent || isMinority {
		p.cutOffAt = now
	}
	// A shorter silence may be the election after the loss of the leader, which must not delay a failover.
	isSilentForWholeLease := mono-v.LeaderSeenAt >= p.lease
	if p.hadMajority && (isMinority || isSilentForWholeLease) {
		p.recordUnconfirmedVersions(view)
	}
	if p.cutOffAt.IsZero() {
		maps.DeleteFunc(p.unconfirmedVersions, func(name process.Namespec, version int) bool {
			own := findOwnOffer(view, view.Program(name))
			switch {
			case own == nil:
				return true
			case own.IsOutdated:
				return false
			}
			return own.Version != version || !p.holdsBackService(view, name, version)
		})
		return
	}
	p.isHeard = !p.cutOffAt.Equal(now) && hasHeardMajority(view, voters, p.cutOffAt)
	if !p.isHeard {
		p.unheardAt = mono
	}
	p.isWaiting = mono-p.unheardAt < p.settleTime
	isUnaware := func(program *cluster.ProgramView) bool {
		own := findOwnOffer(view, program)
		return own != nil && own.IsJob && !own.IsOutdated && hasOtherVersion(view, program, own)
	}
	if !p.isWaiting && !slices.ContainsFunc(view.Programs, isUnaware) {
		p.cutOffAt = time.Time{}
	}
}

// holdsBack reports whether this node must not begin a run of a replicated job.
func (p *partition) holdsBack(view *cluster.View, name process.Namespec) bool {
	program := view.Program(name)
	own := findOwnOffer(view, program)
	switch {
	case p.isWaiting:
		return true
	case own == nil:
		return false
	case own.IsOutdated: // The job of an app is about to cancel its start.
		return own.Version != 0
	}
	return !p.cutOffAt.IsZero() && hasOtherVersion(view, program, own)
}

// recordUnconfirmedVersions records the local version of each exclusive service of an app. If the service is known to
// be outdated, its earlier entry stays, because the node may already be installing the current version.
func (p *partition) recordUnconfirmedVersions(view *cluster.View) {
	if p.unconfirmedVersions == nil {
		p.unconfirmedVersions = map[process.Namespec]int{}
	}
	for _, program := range view.Programs {
		own := findOwnOffer(view, program)
		if own != nil && own.IsExclusive && !own.IsJob && own.Version != 0 && !own.IsOutdated {
			p.unconfirmedVersions[program.Name] = own.Version
		}
	}
}

// holdsBackService reports whether this node must not start a version of an exclusive service. Unlike a job, a service is
// down while it waits, so it starts as soon as the peers confirm its version.
func (p *partition) holdsBackService(view *cluster.View, name process.Namespec, version int) bool {
	program := view.Program(name)
	own := findOwnOffer(view, program)
	switch {
	case own == nil || version == 0 || p.unconfirmedVersions[name] != version:
		return false
	case !p.isHeard:
		return true
	case program.IsRollingOut && !own.IsOutdated: // The versions differ on purpose.
		return p.isWaiting
	}
	current := peerVersions(view, program)
	if len(current) == 0 { // Only the news of a roll-out can show that the version was replaced.
		return p.isWaiting || own.IsOutdated
	}
	return slices.ContainsFunc(current, func(other int) bool { return other != version })
}

// hasHeardMajority reports whether a majority of the voters has completed the handshake, and has sent a tick at or after
// the given time. A node's tick never arrives before the changes that the node sent earlier.
func hasHeardMajority(view *cluster.View, voters []string, since time.Time) bool {
	isHeard := func(i *cluster.InstanceView) bool { return hasHandshake(i) && !i.TickAt.Before(since) }
	unheard := slices.DeleteFunc(slices.Clone(voters), func(nick string) bool {
		return nick == view.Self.Nick || slices.ContainsFunc(view.InstancesWithNick(nick), isHeard)
	})
	return spareVoters(len(voters), len(unheard)) >= 0
}

// findOwnOffer returns this node's configuration of a program, or nil. The program may be nil.
func findOwnOffer(view *cluster.View, program *cluster.ProgramView) *process.ReplicatedProgram {
	if program == nil {
		return nil
	}
	for _, offer := range program.Offers {
		if offer.Identifier == view.Self.Identifier {
			return offer.ReplicatedProgram
		}
	}
	return nil
}

// hasOtherVersion reports whether a connected node considers another version of the program current.
func hasOtherVersion(view *cluster.View, program *cluster.ProgramView, own *process.ReplicatedProgram) bool {
	return slices.ContainsFunc(peerVersions(view, program), func(version int) bool { return version != own.Version })
}

// peerVersions returns the versions of a program that the connected peers consider current.
func peerVersions(view *cluster.View, program *cluster.ProgramView) (versions []int) {
	for _, offer := range program.Offers {
		if i := view.Instance(offer.Identifier); i != nil && i != view.Self && hasHandshake(i) && !offer.IsOutdated {
			versions = append(versions, offer.Version)
		}
	}
	return versions
}
