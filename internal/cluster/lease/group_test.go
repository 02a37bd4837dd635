package lease

import (
	"maps"
	"slices"
	"testing"
	"testing/cryptotest"
	"time"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// newSettledWorld returns a group without leases that consists of threeVoters and the learner n4. It also returns the
// leader and another voter.
func newSettledWorld(t *testing.T) (w *world, leader, follower *host) {
	cryptotest.SetGlobalRandom(t, 1)
	w = newWorld(1, 4, 3, 5*time.Second)
	t.Cleanup(func() {
		if w.fault != "" {
			t.Error(w.fault)
		}
	})
	w.run(2*w.lease, nil)
	i := slices.IndexFunc(w.hosts, func(h *host) bool { return h.core.View().IsLeader })
	if i < 0 {
		t.Fatal("the group has no leader")
	}
	return w, w.hosts[i], w.hosts[(i+1)%3]
}

func TestResignHandsOverAtOnce(t *testing.T) {
	w, leader, _ := newSettledWorld(t)
	w.event(leader, leader.core, leader.core.Resign)
	hasSuccessor := func() bool {
		return slices.ContainsFunc(w.hosts, func(h *host) bool { return h != leader && h.core.View().IsLeader })
	}
	if !w.run(TickPeriod(w.lease), hasSuccessor) {
		t.Error("got no new leader, want one within a tick")
	}
}

func TestCandidateEndsItsPause(t *testing.T) {
	w, _, follower := newSettledWorld(t)
	c := follower.core
	seenAt := c.leaderSeenAt
	w.run(w.lease, func() bool { return c.leaderSeenAt > seenAt })
	w.event(follower, c, func() { must(c.group.node.Campaign()) })
	if wait := follower.timer - w.time(follower).Mono; wait > c.ticks(1) {
		t.Errorf("the next tick comes in %v, want at most %v", wait, c.ticks(1))
	}
}

func TestLeaderRemindsSeekingMemberAtOnce(t *testing.T) {
	w, leader, follower := newSettledWorld(t)
	hello := follower.core.localHello()
	leader.core.Receive(w.time(leader), Message{From: follower.name, Group: hello.group, Hello: &hello.Hello})
	isHeartbeat := func(m Message) bool {
		inner := new(pb.Message)
		return m.To == follower.name && proto.Unmarshal(m.Raft, inner) == nil && inner.GetType() == pb.MsgHeartbeat
	}
	if sent := leader.core.Effects(w.time(leader)).Send; !slices.ContainsFunc(sent, isHeartbeat) {
		t.Errorf("got the messages %+v, want a heartbeat for %s", sent, follower.name)
	}
}

func TestGroupWithoutLeasesWritesNoEntries(t *testing.T) {
	w, leader, _ := newSettledWorld(t)
	before := leader.core.group.applied
	w.run(w.lease, nil)
	if got := leader.core.group.applied - before; got != 0 {
		t.Errorf("got %d new entries, want none", got)
	}
}

func TestLostSnapshotIsSentAgain(t *testing.T) {
	w, _, _ := newSettledWorld(t)
	n4 := w.hosts[3]
	n4.core = nil
	w.boot(n4)
	// The first response of n4 makes the leader send the snapshot.
	w.run(w.lease, func() bool { return n4.core.group != nil })
	w.cut(n4)
	w.run(TickPeriod(w.lease), nil)
	if g := n4.core.group; g == nil || g.node.BasicStatus().Lead == raft.None || n4.core.View().Joined {
		t.Fatal("want n4 to know the leader, but to lack the ledger")
	}
	w.cut()
	if !w.run(w.lease, func() bool { return n4.core.View().Joined }) {
		t.Error("n4 never gets the ledger, want a second snapshot")
	}
}

func TestResumedMemberGetsMissingEntriesOnce(t *testing.T) {
	w, leader, follower := newSettledWorld(t)
	w.want(leader, processes[0], 0)
	g := leader.core.group
	w.run(w.lease, nil)
	follower.thaws = w.now + 10*w.lease
	w.run(10*w.lease-time.Millisecond, nil)

	// The follower responds to its whole backlog before the leader sees any response.
	for _, m := range follower.backlog {
		follower.core.Receive(w.time(follower), m)
	}
	responses := follower.core.Effects(w.time(follower)).Send
	appends := 0
	for _, response := range responses {
		inner := new(pb.Message)
		if response.To != leader.name || proto.Unmarshal(response.Raft, inner) != nil ||
			inner.GetType() != pb.MsgHeartbeatResp {
			continue
		}
		leader.core.Receive(w.time(leader), response)
		for _, m := range leader.core.Effects(w.time(leader)).Send {
			if m.To == follower.name && proto.Unmarshal(m.Raft, inner) == nil && inner.GetType() == pb.MsgApp {
				appends++
			}
		}
	}
	if !g.isLeader() || len(responses) < 50 {
		t.Fatalf("got %d responses, want a long backlog and the same leader", len(responses))
	}
	if appends != 1 {
		t.Errorf("the leader has sent %d appends, want 1", appends)
	}
}

// respond delivers the pending messages of the leader to h, and the responses to the leader, which has not processed them
// yet. Messages for other hosts are lost. It returns the types of the delivered messages.
func (w *world) respond(leader, h *host) (types []pb.MessageType) {
	for _, m := range leader.core.Effects(w.time(leader)).Send {
		if inner := new(pb.Message); m.To == h.name && proto.Unmarshal(m.Raft, inner) == nil {
			types = append(types, inner.GetType())
			h.core.Receive(w.time(h), m)
		}
	}
	for _, m := range h.core.Effects(w.time(h)).Send {
		if m.To == leader.name {
			leader.core.Receive(w.time(leader), m)
		}
	}
	return types
}

func TestSnapshotDuringChangeOfMembersLosesNoChange(t *testing.T) {
	w, leader, follower := newSettledWorld(t)
	g, n4 := leader.core.group, w.hosts[3]
	id := n4.core.group.id
	// Raft sends a snapshot only to a node that has responded recently, and lacks an entry that is compacted.
	must(g.node.Propose(nil))
	w.respond(leader, n4)
	must(g.node.Propose(nil))
	for len(w.respond(leader, follower)) > 0 {
	}
	must(g.Compact(g.applied))

	// The leader probes n4 again just when it applies the change.
	leader.core.changeMember("n4", member{ID: id, Voter: true})
	w.respond(leader, follower)
	g.node.ReportUnreachable(id)
	if got := w.respond(leader, n4); !slices.Contains(got, pb.MsgSnap) || !g.Members["n4"].Voter {
		t.Fatalf("n4 gets %v, and the members are %v; want a snapshot and a new voter", got, g.Members)
	}
	for len(w.respond(leader, n4)) > 0 {
	}
	if got := n4.core.group; !maps.Equal(got.Members, g.Members) || !slices.Contains(got.conf.Voters, id) {
		t.Errorf("n4 has the members %v and the voters %v, want %v", got.Members, got.conf.Voters, g.Members)
	}
}

func TestNewVoterIsStoredWithNewVersion(t *testing.T) {
	w, leader, _ := newSettledWorld(t)
	before := leader.disk.Voters
	w.configure(w.names(), w.hosts...)
	w.run(w.lease, nil)
	if got := leader.disk.Voters; !slices.Equal(got.Nicks, w.names()) || got.Version <= before.Version {
		t.Errorf("got %+v after %+v, want four voters and a greater version", got, before)
	}
}

func TestVotersChangeOnlyWhenItIsSafe(t *testing.T) {
	for name, tt := range map[string]struct {
		change func(c *Core)
		want   string
	}{
		"the voters are stored":             {change: func(*Core) {}, want: "n4"},
		"a minority has stored them":        {change: func(c *Core) { c.group.Stored = []string{"n1"} }},
		"their version may have been used":  {change: func(c *Core) { c.group.Reserved++ }},
		"earlier leases may still be valid": {change: func(c *Core) { c.group.Wait = time.Second }},
		"the configuration is unknown":      {change: func(c *Core) { c.SetVoters(nil, "") }},
	} {
		t.Run(name, func(t *testing.T) {
			w, leader, _ := newSettledWorld(t)
			leader.core.SetVoters(w.names(), "")
			tt.change(leader.core)
			if got := leader.core.nextVoterChange(); got != tt.want {
				t.Errorf("got a change of %q, want %q", got, tt.want)
			}
		})
	}
}

func TestSilentNewVoterIsInvited(t *testing.T) {
	w, leader, _ := newSettledWorld(t)
	c := leader.core
	c.SetVoters([]string{"n1", "n2", "n3", "n5"}, "")
	w.hosts = append(w.hosts, &host{name: "n5"}) // Its core does not run, so it sends no hello.
	w.run(w.lease, nil)
	if got := c.group.Members["n5"]; got.ID == 0 || got.Voter {
		t.Errorf("got the member %+v, want a learner with an ID to which the leader can send", got)
	}
}

func TestViewShowsVotersOfGroup(t *testing.T) {
	w, _, follower := newSettledWorld(t)
	w.configure(w.names(), w.hosts...)
	w.run(w.lease, nil)
	if v := follower.core.View(); !slices.Equal(v.Voters, w.names()) || v.Obstacle != NoObstacle {
		t.Errorf("got the voters %v and the obstacle %d, want %v and none", v.Voters, v.Obstacle, w.names())
	}
}

func TestViewShowsWhenNewGroupGrants(t *testing.T) {
	w, _, _ := newSettledWorld(t)
	for _, h := range w.hosts {
		h.core = nil
	}
	for _, h := range w.hosts[:3] { // The absent n4 may hold a lease.
		w.boot(h)
	}
	n1 := w.hosts[0]
	w.run(w.lease, func() bool { return n1.core.View().Joined })
	if wait := n1.core.View().GrantsAt - w.time(n1).Mono; wait < w.lease {
		t.Errorf("the new group grants in %v, want at least %v", wait, w.lease)
	}
	w.run(2*w.lease, nil)
	if got := n1.core.View().GrantsAt; got != 0 {
		t.Errorf("GrantsAt is %v after the wait, want 0", got)
	}
}

func TestRunThatEndsInNewGroupIsNotRepeated(t *testing.T) {
	w, owner, other := newSettledWorld(t)
	due := w.time(owner).Unix
	if !w.runsJob(owner, due) {
		t.Fatal("got no lease for the first run, want one")
	}
	for _, h := range w.hosts {
		h.core = nil
		w.boot(h)
	}
	w.run(w.lease, nil)
	w.stop(owner, "job")
	if w.runsJob(other, due) {
		t.Errorf("%s repeats the run, want it to count as finished", other.name)
	}
}

func TestReleaseForgetsInterruption(t *testing.T) {
	w, owner, _ := newSettledWorld(t)
	w.runsJob(owner, w.time(owner).Unix)
	owner.core.Interrupt("job", owner.leases["job"].Token)
	w.stop(owner, "job")
	w.run(time.Second, nil)
	if got := owner.core.interrupted; len(got) != 0 {
		t.Errorf("got the interruptions %v after the release, want none", got)
	}
}

func TestLateReportChangesNothing(t *testing.T) {
	l := ledger{Members: map[string]member{"n1": {ID: 1, Voter: true}}, Floor: 5}
	if l.tryEndWait(&request{Node: "n1", Report: true, Open: true, Floor: 9}) || l.Floor != 5 || l.Reported != nil {
		t.Errorf("got the ledger %+v, want it unchanged, because its wait had ended", l)
	}
}
