package lease

import (
	"maps"
	"time"
)

// View is an immutable snapshot of the lease state that one node knows.
type View struct {
	// Duration is the lease duration that is in effect on the node.
	Duration time.Duration
	// Majority is true if the node is the leader or has recently received a message from the leader.
	Majority bool
	// LeaderSeenAt is the last time at which the node was the leader or received a message from the leader.
	LeaderSeenAt time.Duration
	IsLeader     bool
	// Joined is true once the node has received the ledger of its group.
	Joined bool
	// GrantsAt is the time at which a new group starts to grant leases, or 0 if the group already grants them.
	GrantsAt time.Duration
	Owners   map[string]Owner
	Held     map[string]Held

	// Voters lists the effective voters, or is nil if they are unknown.
	Voters []string
	// Obstacle is the reason why a node without a majority cannot found a group.
	Obstacle Obstacle

	// Histories holds all process histories that this node knows.
	Histories Histories
	// Committed is the part of Histories that Raft has committed.
	Committed Histories
}

// Owner is a lease record together with its deadlines on this node's monotonic clock.
type Owner struct {
	Record
	// Mine is true if the current run of the local daemon holds the lease.
	Mine bool
	// Until is the latest time at which the lease expires if it is not renewed.
	Until time.Duration
	// Free is the time from which another node may request the lease.
	Free time.Duration
}

// View returns a snapshot of the current lease state.
func (c *Core) View() *View {
	v := &View{
		Duration:     c.duration,
		Majority:     c.hasMajority(),
		LeaderSeenAt: c.leaderSeenAt,
		Held:         maps.Clone(c.held),
		Owners:       map[string]Owner{},
	}
	v.Histories = c.histories
	v.Voters = c.soughtVoters
	v.Obstacle = c.obstacle
	g := c.group
	if g == nil || g.since == nil {
		return v
	}
	v.Committed = g.Histories
	v.IsLeader = g.isLeader()
	v.Joined = true
	if g.Wait > 0 {
		v.GrantsAt = c.grantsAt()
	}
	if v.Majority || v.Voters == nil {
		v.Voters = g.voters()
		v.Obstacle = NoObstacle
	}
	// Find the arrival time of each daemon's latest request, which may not be committed on this node yet.
	lastRequest := map[uint64]time.Duration{}
	for id, at := range g.arrived {
		lastRequest[id.boot] = max(lastRequest[id.boot], at)
	}
	for name, r := range g.Records {
		v.Owners[name] = Owner{
			Record: r,
			Mine:   r.Boot == c.boot,
			Until:  max(g.seen[name].at, lastRequest[r.Boot]) + r.Lease,
			Free:   safeExpiry(g.seen[name].at, r.Lease),
		}
	}
	return v
}
