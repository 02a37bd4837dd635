// Package lease lets one node at a time own a process, also when the network breaks. It has no goroutine, clock or I/O.
//
// Raft orders all grants and renewals. An owner counts its lease from the moment at which it asked for a renewal. Any other node counts from the later moment
// at which that request first reached it, and asks for the process only after a whole lease and a margin. The request fails if the lease was renewed meanwhile.
//
// The log is never written to a disk. A node has a new raft ID whenever it joins a group, so no disk, lost or old, can make it vote twice. If a group has
// lost its majority for good, a majority of the stored voters founds a new one and leaves the old one. The new group grants nothing until the old leases are over,
// or until all nodes have reported theirs. They report in the log of the new group, because any other message may be out of date.
package lease

import (
	"maps"
	"slices"
	"time"
)

// Config describes a node. Nodes are named by their nicks.
type Config struct {
	Self   string
	Voters []string // sorted; the voters that the configuration asks for, or nil if they are not known
	// First is a node that may have been the only voter, so that the first group needs it. It may be empty.
	First string
	// All are the nodes that may own a process; nil if that is not known.
	All    []string
	Lease  time.Duration
	Random func() uint64
}

// Saved is what a node keeps on its disk.
type Saved struct {
	Token   int64         `json:"token"`   // the greatest that the node has seen
	Longest time.Duration `json:"longest"` // of the leases in its last group
	Voters  VoterSet      `json:"voters,omitzero"`
	// Restored marks a state from a backup, until the node has joined a group or an admin has confirmed the voters.
	Restored bool `json:"restored,omitempty"`
	// Authority is the fingerprint of the cluster that the voters belong to. Only the driver uses it.
	Authority string `json:"authority,omitempty"`
}

// Time is the time of a node.
type Time struct {
	Mono time.Duration // of a clock that is never set
	Unix int64
}

// Held is a lease that this node has.
type Held struct {
	Token int64
	Until time.Duration
}

// Effects is what the driver has to do.
type Effects struct {
	Save *Saved // nil for no change
	Send []Message
	Wake time.Duration // when Tick is to be called, unless another event comes first
}

// Core is the part of one node. The driver calls a method for each event, and then Effects.
type Core struct {
	cfg   Config
	saved Saved
	now   Time
	boot  uint64

	group  *group // nil before the first
	spare  uint64 // the raft ID for the next group
	hellos map[string]heardHello
	able   int           // ticks for which this node could have founded a group
	led    time.Duration // when it last heard a leader, or was one

	synced   VoterSet  // the voters that were last written to disk
	answer   *VoterSet // the latest voters that other nodes have sent in response to a hello; nil for none
	sought   []string  // the voters with which this node last tried to found a group
	obstacle Obstacle  // what has kept it from that

	heardDirectly map[string]time.Duration // when a message of each node last came without a relay
	askedForRelay map[string]time.Duration // when each node last said that it does not hear this one
	nextRelay     map[string]int           // by target, the position in the rotation of its relays

	nextTick time.Duration // of raft
	resting  bool          // that tick ends a rest

	wanted map[string]int64 // with the time of a run by a schedule, else 0
	held   map[string]Held
	asked  map[uint64]time.Duration // when each request without an answer was first made, by serial
	serial uint64
	renews bool          // the last request has only renewals
	tried  time.Duration // when this node last looked for something to ask
	urgent bool          // a request is not to wait for the next tick

	histories   Histories        // includes those of the ledger
	interrupted map[string]int64 // the token of the last lease under which a job did not finish, by name

	out Effects
}

// New returns the core of a node that starts. held are the leases that an earlier daemon has left on this host.
func New(cfg Config, saved Saved, held map[string]Held, now Time) *Core {
	c := &Core{
		cfg:    cfg,
		saved:  saved,
		now:    now,
		boot:   cfg.Random(),
		hellos: map[string]heardHello{},
		wanted: map[string]int64{},
		held:   map[string]Held{},
		asked:  map[uint64]time.Duration{},
	}
	c.spare, c.led = c.newID(), now.Mono-c.silence()-1
	c.interrupted = map[string]int64{}
	c.heardDirectly = map[string]time.Duration{}
	c.askedForRelay = map[string]time.Duration{}
	c.nextRelay = map[string]int{}
	maps.Copy(c.held, held)
	return c
}

func (c *Core) newID() uint64 { return c.cfg.Random()>>2 | 1 } // raft keeps 0 and the greatest numbers for itself

// over returns when a lease that was seen at a moment has surely ended. The margin covers clocks whose rates differ by 1 %.
func over(seen, lease time.Duration) time.Duration {
	return seen + lease + lease/100 + 100*time.Millisecond
}

func (c *Core) hasMajority() bool { return c.now.Mono-c.led <= c.silence() }

// SetVoters changes Config.Voters and Config.First. The leader changes its group by its own list.
func (c *Core) SetVoters(voters []string, first string) {
	c.cfg.First = first
	if len(voters) == 0 {
		voters = nil
	}
	if !slices.Equal(voters, c.cfg.Voters) {
		c.cfg.Voters = voters
		c.stir()
	}
}

// Want asks for the lease of a process until Release. due is the time of a run by a schedule, which only one node gets; else 0.
func (c *Core) Want(name string, due int64) {
	if before, ok := c.wanted[name]; !ok || before != due {
		c.wanted[name], c.urgent = due, true
	}
}

// Release gives a lease back, or ends the wish for it. The process must have ended.
func (c *Core) Release(name string) {
	delete(c.wanted, name)
	delete(c.held, name)
	c.urgent = true
}

// Resign lets another voter lead, before this node ends.
func (c *Core) Resign() {
	if c.group != nil && c.group.leads() {
		c.group.handOver()
	}
}

// Effects decides what follows from the events so far.
func (c *Core) Effects(now Time) Effects {
	c.now = now
	maps.DeleteFunc(c.held, func(_ string, h Held) bool { return h.Until <= now.Mono }) // it never comes back: the process has been killed
	maps.DeleteFunc(c.asked, func(_ uint64, at time.Duration) bool { return at+c.cfg.Lease <= now.Mono })
	for c.group != nil {
		c.advance()
		if !c.urgent {
			break
		}
		c.urgent = false
		c.tried = now.Mono
		c.propose()
	}
	out := c.out
	out.Wake = c.wake()
	c.out = Effects{}
	return out
}

// tokenEpoch makes tokens of the wall clock that fit 32 bits until 2091. They grow even if all voters lose their disks.
const tokenEpoch = 1_700_000_000

// propose asks for all that is due. A request may be lost, so it is made again at each tick until the ledger shows it. A renewal is repeated with its serial,
// and so counts from the first time: an owner that is heard, but hears nothing, must not keep the others waiting.
func (c *Core) propose() {
	g := c.group
	if g.since == nil {
		return
	}
	c.proposeAcknowledgement()
	q := request{
		Node:  c.cfg.Self,
		Boot:  c.boot,
		Lease: c.cfg.Lease,
		Open:  g.Wait > 0 && g.leads() && c.now.Mono >= over(*g.since, g.Wait),
	}
	q.Report = g.Wait > 0 && !slices.Contains(g.Reported, c.cfg.Self)
	if q.Report {
		q.Floor, q.Histories = c.saved.Token, c.histories.beyond(g.Histories)
	} else {
		c.proposeHistories()
	}
	if q.Report || c.nextRenewal() <= c.now.Mono {
		for _, name := range slices.Sorted(maps.Keys(c.held)) {
			q.Steps = append(q.Steps, step{Verb: renew, Name: name, Token: c.held[name].Token})
		}
	}
	if q.Report { // A new group does not know which runs the leases are for.
		for i, s := range q.Steps {
			q.Steps[i].Due = c.wanted[s.Name]
		}
	}
	for _, name := range slices.Sorted(maps.Keys(g.Records)) {
		if r := g.Records[name]; r.Boot == c.boot && c.held[name].Token != r.Token {
			isInterrupted := c.interrupted[name] == r.Token
			q.Steps = append(q.Steps, step{Verb: release, Name: name, Token: r.Token, Interrupted: isInterrupted})
		}
	}
	for _, name := range slices.Sorted(maps.Keys(c.wanted)) {
		r, due := g.Records[name], c.wanted[name]
		free := r.Node == "" && !r.HasFinished(due) || r.Node != "" && c.now.Mono >= over(g.seen[name].at, r.Lease)
		if _, has := c.held[name]; !has && free && g.Wait == 0 && c.mayRun(name, due) {
			token := max(max(r.Token, g.Floor, c.histories[name].Owner.Token)+1, c.now.Unix-tokenEpoch)
			q.Steps = append(q.Steps, step{Verb: acquire, Name: name, Token: token, Stamp: r.Stamp, Due: due})
		}
	}
	if !q.Open && !q.Report && q.Steps == nil {
		return
	}
	if _, waits := c.asked[c.serial]; !waits || !c.renews || !q.onlyRenews() {
		c.serial++
		c.asked[c.serial] = c.now.Mono
	}
	q.Serial, c.renews = c.serial, q.onlyRenews()
	g.propose(q)
}

// applyRequest applies an entry that a majority has.
func (c *Core) applyRequest(index uint64, q *request) {
	g := c.group
	asked, recent := c.asked[q.Serial]
	if q.Boot == c.boot {
		delete(c.asked, q.Serial)
	}
	for _, s := range q.Steps {
		before := g.Records[s.Name].Stamp
		granted := g.apply(index, q, s)
		if at, known := g.arrived[q.id()]; granted && known && g.seen[s.Name].stamp == before { // else observe takes the present time
			g.seen[s.Name] = sighting{stamp: index, at: max(at, g.seen[s.Name].at)}
		}
		if !granted || q.Boot != c.boot || !recent {
			continue
		}
		h, has := c.held[s.Name]
		if _, wanted := c.wanted[s.Name]; s.Verb == acquire && wanted && !has || h.Token == s.Token {
			c.held[s.Name] = Held{Token: s.Token, Until: max(h.Until, asked+c.cfg.Lease)}
		}
	}
	if !q.onlyRenews() {
		c.learnHistories(q.Histories, q.names())
	}
	g.acknowledge(q)
	c.urgent = g.open(q) || c.urgent
}

// remember has the disk keep what a later group must know.
func (c *Core) remember(token int64, longest time.Duration) {
	if token > c.saved.Token || longest != c.saved.Longest {
		c.saved.Token = max(c.saved.Token, token)
		c.saved.Longest = longest
		c.out.Save = new(c.saved)
	}
}
