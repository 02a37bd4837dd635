package lease

import (
	"reflect"
	"slices"
	"testing"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

var threeVoters = []string{"n1", "n2", "n3"}

// The type lone wraps the core of n1 without a network, so that a test controls every message. Its voters are threeVoters.
type lone struct{ *Core }

func newLone(saved Saved) lone {
	cfg := Config{Self: "n1", Voters: threeVoters, Lease: 5 * time.Second, Random: newRand(1).Uint64}
	return lone{New(cfg, saved, nil, Time{Mono: time.Hour})}
}

// receive delivers a message, and returns the messages that n1 sends because of it.
func (c lone) receive(m Message) []Message {
	c.Receive(c.now, m)
	return c.Effects(c.now).Send
}

// tick lets one tick pass, in which the given nodes send a hello. Node n2 has the spare ID 2, and so on.
func (c lone) tick(hello Hello, from ...string) Effects {
	c.now.Mono += c.ticks(1)
	for _, nick := range from {
		hello.Spare = uint64(nick[1] - '0')
		c.receive(Message{From: nick, Hello: &hello})
	}
	c.Tick(c.now)
	return c.Effects(c.now)
}

func encodeRaft(m *pb.Message) []byte {
	data, err := proto.Marshal(m)
	must(err)
	return data
}

func TestFirstGroupWaitsForAbsentVoter(t *testing.T) {
	for want, present := range map[int][]string{1: {"n2", "n3"}, 1 + ticksForResponses: {"n2"}} {
		c, ticks := newLone(Saved{}), 0
		for ; c.group == nil && ticks < 100; ticks++ {
			c.tick(Hello{Voters: threeVoters}, present...)
		}
		if ticks != want {
			t.Errorf("with %v, the group is founded after %d ticks, want %d", present, ticks, want)
		}
	}
}

func TestFounderHasNotJoinedWithoutMajority(t *testing.T) {
	c := newLone(Saved{})
	c.tick(Hello{Voters: threeVoters}, "n2", "n3")
	if c.group == nil {
		t.Fatal("got no group, want one")
	}
	if c.View().Joined || c.saved.Voters.Nicks != nil {
		t.Errorf("joined: %v, stored voters: %v; want neither before an election", c.View().Joined, c.saved.Voters.Nicks)
	}
}

func TestWhoCountsAsFounder(t *testing.T) {
	stored := VoterSet{Nicks: threeVoters, Version: 2, Reserved: 3}
	others := []string{"n2", "n4", "n5"}
	for name, tt := range map[string]struct {
		hello Hello
		want  Obstacle
	}{
		"the same stored voters":      {hello: Hello{Voters: others, Former: threeVoters, Version: 2}, want: NoObstacle},
		"an empty disk":               {hello: Hello{Voters: threeVoters}, want: NoObstacle},
		"an empty disk, other voters": {hello: Hello{Voters: others}, want: TooFewVoters},
		"a restored disk, other voters": {
			hello: Hello{Voters: others, Former: threeVoters, Restored: true}, want: TooFewVoters,
		},
		"newer stored voters": {hello: Hello{Former: others, Version: 3}, want: TooFewVoters},
	} {
		c := newLone(Saved{Voters: stored})
		c.tick(tt.hello, "n2")
		if got := c.View().Obstacle; got != tt.want {
			t.Errorf("n2 has %s: got the obstacle %d, want %d", name, got, tt.want)
		}
	}
}

func TestEmptyListOfVotersMeansUnknown(t *testing.T) {
	c := newLone(Saved{Voters: VoterSet{Nicks: threeVoters}})
	c.SetVoters([]string{}, "")
	c.tick(Hello{Former: threeVoters}, "n2")
	if c.group == nil {
		t.Errorf("got the obstacle %d, want a group of the stored voters", c.View().Obstacle)
	}
}

func TestNewestResponseDecidesTheVoters(t *testing.T) {
	c := newLone(Saved{Voters: VoterSet{Nicks: threeVoters, Version: 1}})
	newest := []string{"n3", "n4", "n5"}
	c.receive(Message{From: "n3", Response: &VoterSet{Nicks: newest, Version: 3}})
	c.receive(Message{From: "n4", Response: &VoterSet{Nicks: threeVoters, Version: 2}})
	c.tick(Hello{Former: threeVoters, Version: 1}, "n2")
	if got := c.View().Voters; c.group != nil || !slices.Equal(got, newest) {
		t.Errorf("got the voters %v, want %v, and no group of the outdated ones", got, newest)
	}
}

func TestOutdatedNodeIsToldTheVoters(t *testing.T) {
	stored := VoterSet{Nicks: threeVoters, Version: 2, Reserved: 3}
	for name, tt := range map[string]struct {
		saved  Saved
		hello  Hello
		isTold bool
	}{
		"n2 has an older version": {
			saved: Saved{Voters: stored}, hello: Hello{Former: threeVoters, Version: 1}, isTold: true,
		},
		"n2 has an empty disk": {saved: Saved{Voters: stored}, isTold: true},
		"n2 was restored": {
			saved: Saved{Voters: stored}, hello: Hello{Former: threeVoters, Version: 2, Restored: true}, isTold: true,
		},
		"n2 has the same version": {saved: Saved{Voters: stored}, hello: Hello{Former: threeVoters, Version: 2}},
		"n1 was restored":         {saved: Saved{Voters: stored, Restored: true}},
		"n1 has an empty disk":    {},
	} {
		var want []Message
		if tt.isTold {
			want = []Message{{To: "n2", From: "n1", Response: &stored}}
		}
		if got := newLone(tt.saved).receive(Message{From: "n2", Hello: &tt.hello}); !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got the messages %+v, want %+v", name, got, want)
		}
	}
}

func TestDamagedInvitationIsIgnored(t *testing.T) {
	for suffix, wantJoin := range map[string]bool{"": true, "\xff": false} {
		c := newLone(Saved{})
		heartbeat := &pb.Message{Type: new(pb.MsgHeartbeat), From: new(uint64(2)), To: new(c.spareID), Term: new(uint64(2))}
		c.receive(Message{From: "n2", Group: 7, Raft: append(encodeRaft(heartbeat), suffix...)})
		if got := c.group != nil; got != wantJoin {
			t.Errorf("with the suffix %q, n1 joins the group: got %v, want %v", suffix, got, wantJoin)
		}
	}
}

func TestOnlyPromptRefusalSpeedsUpElection(t *testing.T) {
	for delay, wantEarly := range map[time.Duration]bool{0: true, time.Second: false} {
		c := newLone(Saved{})
		c.tick(Hello{Voters: threeVoters}, "n2", "n3")
		respond := func(kind pb.MessageType, isRefusal bool) {
			m := &pb.Message{Type: &kind, From: new(uint64(2)), To: &c.group.id, Term: new(uint64(2)), Reject: &isRefusal}
			c.receive(Message{From: "n2", Group: c.group.number, Raft: encodeRaft(m)})
		}
		respond(pb.MsgPreVoteResp, false)
		c.now.Mono += delay
		respond(pb.MsgVoteResp, true)
		wake := c.tick(Hello{}).Wake
		if got := wake < c.now.Mono+c.ticks(1); got != wantEarly {
			t.Errorf("after a refusal that took %v, the next tick is early: got %v, want %v", delay, got, wantEarly)
		}
	}
}

func TestOnlyShorterLeaseOfPeerSpeedsUpTicks(t *testing.T) {
	usual := TickPeriod(5 * time.Second)
	for lease, want := range map[time.Duration]time.Duration{
		time.Minute: usual,
		time.Second: TickPeriod(time.Second),
	} {
		c := newLone(Saved{})
		c.receive(Message{From: "n2", Hello: &Hello{Lease: lease}})
		if got := c.ticks(1); got != want {
			t.Errorf("the peer has the lease %v: got a tick of %v, want %v", lease, got, want)
		}
	}
}
