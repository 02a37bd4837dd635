package lease

import (
	"math"
	"slices"
	"time"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
)

// A renewal shows as well as a heartbeat that the leader and its followers hear each other. So raft's clock rests after each, a little longer than until the
// next renewal. A group in which all is well then has no heartbeats, and only owners have a timer that runs out.
//
// An owner renews its lease after 2/15 of it, and an election ends within 2/5 of it. So the loss of a leader leaves the owner the time to stop in order.
const (
	electionTicks  = 5
	heartbeatTicks = 3
	silentTicks    = 6   // without a leader, until a node looks for another group
	restTicks      = 4.5 // they count as heartbeatTicks
	renewals       = 7.5 // in one lease
)

// TickPeriod returns the time between two calls of Tick, while a node waits for something.
func TickPeriod(lease time.Duration) time.Duration { return min(lease/30, 500*time.Millisecond) }

func (c *Core) ticks(n float64) time.Duration {
	return time.Duration(n * float64(TickPeriod(c.cfg.Lease)))
}

func (c *Core) silence() time.Duration { return c.ticks(silentTicks) }

// Tick lets time pass.
func (c *Core) Tick(now Time) {
	c.now = now
	c.urgent = true
	if now.Mono < c.nextTick {
		return
	}
	ticks := 1
	if c.resting {
		ticks = heartbeatTicks
	}
	c.nextTick = now.Mono + c.ticks(1)
	c.resting = false
	if g := c.group; g != nil {
		led := g.leads()
		if g.node.BasicStatus().RaftState == raft.StateCandidate { // the votes were split, and the owners have little time left
			ticks, c.nextTick = 2, now.Mono+c.partOfTick()
		}
		for range ticks {
			g.node.Tick()
		}
		if g.leads() {
			c.led = now.Mono
			c.admit()
		} else if led { // it has not heard a majority for that long
			c.led = now.Mono - c.silence() - 1
		}
	}
	if !c.hasMajority() {
		c.seek()
	}
}

// heardLeader lets a follower rest. All followers hear a message at the same moment, and without a random part they would campaign at the same moment too.
func (c *Core) heardLeader() {
	c.led = c.now.Mono
	c.able = 0
	c.rest(c.led + c.partOfTick())
}

func (c *Core) partOfTick() time.Duration { return time.Duration(c.cfg.Random() % uint64(c.ticks(1))) }

// heardFollower lets a leader rest, if its group is complete and all members answer.
func (c *Core) heardFollower(id uint64) {
	g, oldest := c.group, c.now.Mono
	g.answered[id] = oldest
	for _, m := range g.Members {
		if m.ID != g.id {
			oldest = min(oldest, g.answered[m.ID])
		}
	}
	if g.complete {
		c.rest(oldest)
	}
}

func (c *Core) rest(from time.Duration) {
	if until := from + c.ticks(restTicks); until > c.nextTick {
		c.nextTick = until
		c.resting = true
	}
}

// stir ends a rest, because the group may have to change.
func (c *Core) stir() {
	c.nextTick = min(c.nextTick, c.now.Mono+c.ticks(1))
	c.resting = false
	if c.group != nil {
		c.group.complete = false
	}
}

// nextRenewal returns when all leases of this node are renewed, in one request.
func (c *Core) nextRenewal() time.Duration {
	at := time.Duration(math.MaxInt64)
	for _, h := range c.held {
		at = min(at, h.Until-c.cfg.Lease+time.Duration(float64(c.cfg.Lease)/renewals))
	}
	return at
}

// wake returns when this node next has something to do by itself.
func (c *Core) wake() time.Duration {
	g, at := c.group, c.nextTick
	if g == nil {
		return at
	}
	waits := g.Wait > 0 || c.owesAcknowledgement()
	due := func(when time.Duration) {
		if when > c.tried {
			at = min(at, when)
		} else {
			waits = true
		}
	}
	due(c.nextRenewal())
	for name := range c.wanted {
		if _, has := c.held[name]; !has {
			due(over(g.seen[name].at, g.Records[name].Lease))
			waits = true
		}
	}
	for name, r := range g.Records {
		waits = waits || r.Boot == c.boot && c.held[name].Token != r.Token
	}
	if waits {
		at = min(at, c.tried+c.ticks(1))
	}
	return at
}

// needless reports whether a message about committed renewals can be dropped. Only the owner must learn of the commit at once. The other nodes learn of it
// with the next renewal, and the leader needs no receipt.
func (g *group) needless(m *pb.Message, committed []request) bool {
	if len(committed) == 0 || slices.ContainsFunc(committed, func(q request) bool { return !q.onlyRenews() }) {
		return false
	}
	asked := slices.ContainsFunc(committed, func(q request) bool { return g.Members[q.Node].ID == m.GetTo() })
	return m.GetType() == pb.MsgApp && len(m.Entries) == 0 && !asked ||
		m.GetType() == pb.MsgAppResp && !m.GetReject() && m.GetIndex() == g.applied
}
