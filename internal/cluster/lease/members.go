package lease

import (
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
	// Answer responds to a hello with the stored voters of the sender.
	Answer *VoterSet `json:"answer,omitempty"`
	Relay  *Relay    `json:"relay,omitempty"`
}

// Encode returns a message without its sender and addressee: a message of raft follows a zero and the group,
// and anything else is JSON.
func (m Message) Encode() []byte {
	if m.Hello == nil && m.Answer == nil && m.Relay == nil {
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
	Former  []string      `json:"former,omitempty"` // the stored voters, whose version follows
	Longest time.Duration `json:"longest"`

	Version  uint64 `json:"version,omitempty"`
	Reserved uint64 `json:"reserved,omitempty"`
	Restored bool   `json:"restored,omitempty"`
}

type heardHello struct {
	Hello
	group uint64
	at    time.Duration
}

// Receive brings a message. One for the spare ID makes a node without a leader leave its group for good, and join that of the sender.
func (c *Core) Receive(now Time, m Message) {
	c.now, c.heardDirectly[m.From] = now, now.Mono
	if m.Relay != nil {
		c.receiveRelayed(m.From, m.Relay)
		return
	}
	c.deliver(m)
}

func (c *Core) deliver(m Message) {
	if m.Answer != nil {
		if c.answer == nil || m.Answer.Version >= c.answer.Version {
			c.answer = m.Answer
		}
		return
	}
	if m.Hello != nil {
		c.answerHello(m.From, m.Hello)
		c.hellos[m.From] = heardHello{Hello: *m.Hello, group: m.Group, at: c.now.Mono}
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
	g.nicks[inner.GetFrom()] = m.From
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
		c.send(Message{To: to, From: c.cfg.Self, Group: c.group.number, Raft: data})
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
	for _, nick := range slices.Concat(c.recentHellos(), c.cfg.Voters) {
		was := g.Members[nick]
		next := was
		if h, heard := c.hellos[nick]; heard && nick != c.cfg.Self && (h.group != g.number || h.ID != was.ID) {
			next.ID = h.Spare
		}
		if next.ID == 0 { // The messages to this ID wake a node that has no rule with QUORUM.
			next.ID = c.newID()
		}
		if next != was {
			c.changeMember(nick, next)
			return
		}
	}
	if nick := c.nextVoterChange(); nick != "" {
		c.changeMember(nick, member{ID: g.Members[nick].ID, Voter: !g.Members[nick].Voter})
	}
	g.complete = c.cfg.Voters == nil || slices.Equal(g.voters(), c.cfg.Voters)
}

func (c *Core) changeMember(nick string, next member) {
	g, was := c.group, c.group.Members[nick]
	change := &pb.ConfChangeV2{Changes: []*pb.ConfChangeSingle{{
		Type:   new(pb.ConfChangeAddLearnerNode),
		NodeId: &next.ID,
	}}}
	if next.Voter {
		change.Changes[0].Type = new(pb.ConfChangeAddNode)
	}
	if was.ID != 0 && was.ID != next.ID {
		change.Changes = append(change.Changes,
			&pb.ConfChangeSingle{Type: new(pb.ConfChangeRemoveNode), NodeId: &was.ID})
	}
	change.Context, _ = json.Marshal(map[string]member{nick: next}) // it has only texts and numbers
	// Raft takes one change at a time, and logs the others as empty entries.
	if last, _ := g.LastIndex(); last == g.applied || c.urgent {
		_ = g.node.ProposeConfChange(change)
	}
}

// How many ticks a voter waits before it founds a group.
const (
	ticksForEachBefore = 4  // for each voter with a smaller nick, which could found it
	ticksForElection   = 30 // if a majority is in one group, which may still elect a leader
	ticksForAnswers    = 4  // before the first group, in which an absent voter may answer that there is one
)

// seek looks for a group, and founds one if a majority of the voters has none that works.
func (c *Core) seek() {
	stored := c.saved.Voters
	own := heardHello{
		at: c.now.Mono,
		Hello: Hello{
			Spare: c.spare, Voters: c.cfg.Voters, Longest: max(c.saved.Longest, c.cfg.Lease),
			Former: stored.Nicks, Version: stored.Version, Reserved: stored.Reserved, Restored: c.saved.Restored,
		},
	}
	if c.group != nil {
		own.ID = c.group.id
		own.group = c.group.number
	}
	c.hellos[c.cfg.Self] = own
	c.recentHellos()
	voters := c.newestVoters()
	isFirstGroup := voters.Nicks == nil
	if isFirstGroup {
		voters.Nicks = c.cfg.Voters
	}
	for _, nick := range without(union(voters.Nicks, stored.Nicks, c.cfg.Voters), c.cfg.Self) {
		c.send(Message{To: nick, From: c.cfg.Self, Group: own.group, Hello: &own.Hello})
	}
	present, obstacle := c.founders(voters, isFirstGroup)
	c.sought = voters.Nicks
	c.obstacle = obstacle
	majority := len(voters.Nicks)/2 + 1
	rank := slices.Index(present, c.cfg.Self)
	if obstacle != NoObstacle || rank < 0 {
		c.able = 0
		return
	}
	wait := rank * ticksForEachBefore
	groups := map[uint64]int{}
	if isFirstGroup && len(present) < len(voters.Nicks) {
		wait += ticksForAnswers
	}
	for _, nick := range present {
		if number := c.hellos[nick].group; number != 0 {
			groups[number]++
			if groups[number] == majority {
				wait += ticksForElection
			}
		}
	}
	c.able++
	if c.able > wait {
		c.found(voters, present)
	}
}

// isMajority reports whether more than half of the voters are present, or there are none.
func isMajority(present, voters []string) bool {
	absent := slices.DeleteFunc(slices.Clone(voters), func(nick string) bool { return slices.Contains(present, nick) })
	return voters == nil || 2*len(absent) < len(voters)
}

// found makes a group of the spare IDs. A voter that is absent gets an ID that no node has, so that a majority of the group is one of the voters.
func (c *Core) found(voters VoterSet, present []string) {
	l := ledger{Members: map[string]member{}, Records: map[string]Record{}}
	l.Version, l.Reserved = voters.Version, max(voters.Reserved, voters.Version+1)+1
	if c.cfg.All != nil {
		l.All = union(c.cfg.All, voters.Nicks)
	}
	for _, nick := range voters.Nicks {
		l.Members[nick] = member{ID: c.newID(), Voter: true}
	}
	for _, nick := range present {
		l.Members[nick] = member{ID: c.hellos[nick].Spare, Voter: true}
	}
	for _, h := range c.hellos {
		l.Wait = max(l.Wait, h.Longest)
	}
	c.join(c.newID(), l)
	must(c.group.node.Campaign())
}
