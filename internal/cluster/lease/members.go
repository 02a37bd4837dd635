package lease

import (
	"cmp"
	"encoding/binary"
	"encoding/json"
	"maps"
	"slices"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// Message goes from one node to another. It may be lost, repeated or late.
type Message struct {
	To    string `json:"-"`
	From  string `json:"from"`
	Group uint64 `json:"group,omitempty"` // of the sender
	Raft  []byte `json:"raft,omitempty"`
	Hello *Hello `json:"hello,omitempty"`
}

// Encode returns a message without its sender and addressee: a hello as JSON, anything else as a zero, the group and the message of raft.
func (m Message) Encode() []byte {
	if m.Hello == nil {
		return append(binary.BigEndian.AppendUint64([]byte{0}, m.Group), m.Raft...)
	}
	data, _ := json.Marshal(m) // it has only texts and numbers
	return data
}

// Decode reads what Encode has written on the node from.
func Decode(from string, data []byte) (m Message, err error) {
	if len(data) > 8 && data[0] == 0 {
		m = Message{Group: binary.BigEndian.Uint64(data[1:]), Raft: data[9:]}
	} else {
		err = json.Unmarshal(data, &m)
	}
	m.From = from
	return m, err
}

// Hello is what a node without a leader tells the voters.
type Hello struct {
	ID      uint64        `json:"id,omitempty"` // in its group
	Spare   uint64        `json:"spare"`
	Voters  []string      `json:"voters"`
	Former  []string      `json:"former,omitempty"` // the voters of its group
	Longest time.Duration `json:"longest"`
}

type heardHello struct {
	Hello
	group uint64
	at    time.Duration
}

// Receive brings a message. One for the spare ID makes a node without a leader leave its group for good, and join that of the sender.
func (c *Core) Receive(now Time, m Message) {
	c.now = now
	if m.Hello != nil {
		c.hellos[m.From] = heardHello{*m.Hello, m.Group, now.Mono}
		if c.group != nil && c.group.leads() {
			c.stir()
			c.admit()
		}
		return
	}
	inner := new(pb.Message)
	if proto.Unmarshal(m.Raft, inner) != nil {
		return
	}
	if inner.GetTo() == c.spare && !c.hasMajority() {
		c.join(m.Group, ledger{})
	}
	g := c.group
	if g == nil || g.number != m.Group || g.id != inner.GetTo() {
		return
	}
	if g.since == nil {
		g.nicks[inner.GetFrom()] = m.From
	}
	if g.node.Step(inner) != nil {
		return
	}
	switch lead := g.node.BasicStatus().Lead; inner.GetType() {
	case pb.MsgApp, pb.MsgHeartbeat, pb.MsgSnap:
		if lead == inner.GetFrom() {
			c.heardLeader()
		}
	case pb.MsgAppResp, pb.MsgHeartbeatResp:
		if lead == g.id {
			c.heardFollower(inner.GetFrom())
		}
	}
}

func (c *Core) join(number uint64, founded ledger) {
	c.group, c.spare, c.able = newGroup(number, c.spare, founded), c.newID(), 0
	clear(c.hellos)
}

func (c *Core) sendRaft(m *pb.Message) {
	if to := c.group.nickOf(m.GetTo()); to != "" {
		data, err := proto.Marshal(m)
		must(err)
		c.out.Send = append(c.out.Send, Message{To: to, From: c.cfg.Self, Group: c.group.number, Raft: data})
	}
}

// recentHellos forgets the others, and returns the nicks.
func (c *Core) recentHellos() []string {
	maps.DeleteFunc(c.hellos, func(_ string, h heardHello) bool { return c.now.Mono-h.at > c.silence() })
	return slices.Sorted(maps.Keys(c.hellos))
}

// admit makes the group what the hellos and the voters of the leader ask for, one node at a time. A node that does not vote learns the ledger.
func (c *Core) admit() {
	g := c.group
	if g.since == nil || len(g.conf.VotersOutgoing) > 0 {
		return
	}
	for _, nick := range slices.Concat(c.recentHellos(), c.cfg.Voters, slices.Sorted(maps.Keys(g.Members))) {
		was := g.Members[nick]
		next := member{was.ID, slices.Contains(c.cfg.Voters, nick)}
		if h, heard := c.hellos[nick]; heard && nick != c.cfg.Self && (h.group != g.number || h.ID != was.ID) {
			next.ID = h.Spare
		}
		if next == was {
			continue
		}
		next.ID = cmp.Or(next.ID, c.newID()) // see found
		change := &pb.ConfChangeV2{Changes: []*pb.ConfChangeSingle{{Type: new(pb.ConfChangeAddLearnerNode), NodeId: &next.ID}}}
		if next.Voter {
			change.Changes[0].Type = new(pb.ConfChangeAddNode)
		}
		if was.ID != 0 && was.ID != next.ID {
			change.Changes = append(change.Changes, &pb.ConfChangeSingle{Type: new(pb.ConfChangeRemoveNode), NodeId: &was.ID})
		}
		if was.Voter && !next.Voter && len(g.conf.Voters) == 1 {
			continue
		}
		change.Context, _ = json.Marshal(map[string]member{nick: next}) // it has only texts and numbers
		if last, _ := g.LastIndex(); last == g.applied || c.urgent {    // raft takes one change at a time, and logs the others as empty entries
			_ = g.node.ProposeConfChange(change)
		}
		return
	}
	g.complete = true
}

// How many ticks a voter waits before it founds a group.
const (
	ticksForEachBefore = 4  // for each voter with a smaller nick, which could found it
	ticksForElection   = 30 // if a majority is in one group, which may still elect a leader
)

// seek looks for a group, and founds one if a majority of the voters has none that works.
func (c *Core) seek() {
	own := heardHello{Hello: Hello{Spare: c.spare, Voters: c.cfg.Voters, Longest: max(c.saved.Longest, c.cfg.Lease)}, at: c.now.Mono}
	if c.group != nil {
		own.ID, own.group, own.Former = c.group.id, c.group.number, c.group.voters()
	}
	for _, voter := range c.cfg.Voters {
		if voter != c.cfg.Self {
			c.out.Send = append(c.out.Send, Message{To: voter, From: c.cfg.Self, Group: own.group, Hello: &own.Hello})
		}
	}
	c.hellos[c.cfg.Self] = own
	present := slices.DeleteFunc(c.recentHellos(), func(nick string) bool {
		return !slices.Contains(c.cfg.Voters, nick) || !slices.Equal(c.hellos[nick].Voters, c.cfg.Voters)
	})
	majority, rank := len(c.cfg.Voters)/2+1, slices.Index(present, c.cfg.Self)
	// While the voters change, the new ones alone must not found a group beside one that still works.
	outvoted := func(nick string) bool { return !isMajority(present, c.hellos[nick].Former) }
	if len(present) < majority || rank < 0 || slices.ContainsFunc(present, outvoted) {
		c.able = 0
		return
	}
	wait, groups := rank*ticksForEachBefore, map[uint64]int{}
	for _, nick := range present {
		if number := c.hellos[nick].group; number != 0 {
			if groups[number]++; groups[number] == majority {
				wait += ticksForElection
			}
		}
	}
	if c.able++; c.able > wait {
		c.found(present)
	}
}

// isMajority reports whether more than half of the voters are present, or there are none.
func isMajority(present, voters []string) bool {
	absent := slices.DeleteFunc(slices.Clone(voters), func(nick string) bool { return slices.Contains(present, nick) })
	return voters == nil || 2*len(absent) < len(voters)
}

// found makes a group of the spare IDs. A voter that is absent gets an ID that no node has, so that a majority of the group is one of the voters.
func (c *Core) found(present []string) {
	l := ledger{Members: map[string]member{}, Records: map[string]Record{}, All: c.cfg.All}
	for _, nick := range c.cfg.Voters {
		l.Members[nick] = member{c.newID(), true}
	}
	for _, nick := range present {
		l.Members[nick] = member{c.hellos[nick].Spare, true}
	}
	for _, h := range c.hellos {
		l.Wait = max(l.Wait, h.Longest)
	}
	c.join(c.newID(), l)
	must(c.group.node.Campaign())
}
