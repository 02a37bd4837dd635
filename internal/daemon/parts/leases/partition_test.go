package leases

import (
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/lease"
	"github.com/supvisors/supvisors/internal/process"
)

// A partitionTest drives the partition of n1, which has version 1 of a job like n2 and n3.
type partitionTest struct {
	*testing.T
	partition
	raft lease.View
	view *cluster.View
	mono time.Duration
}

// These are the protocols that reach the other nodes.
type links struct{ raft, gossip bool }

var reportJob = process.Namespec{Group: "shop", Process: "report"}

func newPartitionTest(t *testing.T) *partitionTest {
	program := &cluster.ProgramView{Name: reportJob}
	pt := &partitionTest{T: t, partition: partition{lease: 5 * time.Second}, raft: lease.View{Joined: true}}
	pt.settleTime = pt.lease
	pt.cutOffTimeout = pt.lease / 2
	pt.view = &cluster.View{Programs: []*cluster.ProgramView{program}}
	for _, nick := range []string{"n1", "n2", "n3"} {
		id := cluster.Identity{Identifier: nick, Nick: nick}
		pt.view.Instances = append(pt.view.Instances, &cluster.InstanceView{Identity: id, State: cluster.InstanceRunning})
		offer := &process.ReplicatedProgram{Version: 1, ReplicaOptions: process.ReplicaOptions{IsJob: true}}
		program.Offers = append(program.Offers, cluster.Offer{Identifier: nick, ReplicatedProgram: offer})
	}
	pt.view.Self = pt.view.Instances[0]
	pt.pass(time.Second, links{raft: true, gossip: true})
	pt.expect(false, "at first")
	return pt
}

// pass lets time pass in steps of the driver.
func (pt *partitionTest) pass(d time.Duration, up links) {
	for end := pt.mono + d; pt.mono < end; {
		pt.mono += time.Second / 2
		now := time.Unix(0, 0).Add(pt.mono)
		pt.observe(&pt.raft, pt.view, []string{"n1", "n2", "n3"}, pt.mono, now)
		pt.raft.Majority = up.raft
		if up.raft {
			pt.raft.LeaderSeenAt = pt.mono
		}
		for _, peer := range pt.view.Instances[1:] {
			if up.gossip {
				peer.State, peer.TickAt = cluster.InstanceRunning, now
			}
		}
	}
}

func (pt *partitionTest) offer(node int) *process.ReplicatedProgram {
	return pt.view.Programs[0].Offers[node].ReplicatedProgram
}

func (pt *partitionTest) expect(want bool, when string) {
	pt.Helper()
	if got := pt.holdsBack(pt.view, reportJob); got != want {
		pt.Fatalf("%s, holdsBack is %v, want %v", when, got, want)
	}
}

func TestJobWaitsForNewsAfterPartition(t *testing.T) {
	for name, cut := range map[string]func(*partitionTest){
		"gossip notices the cut": func(pt *partitionTest) {
			pt.view.Instances[1].State, pt.view.Instances[2].State = cluster.InstanceStopped, cluster.InstanceStopped
			pt.pass(time.Second, links{})
		},
		"only Raft notices the cut": func(pt *partitionTest) { pt.pass(pt.lease, links{}) },
		"the daemon is suspended":   func(pt *partitionTest) { pt.mono += time.Hour },
	} {
		t.Run(name, func(t *testing.T) {
			pt := newPartitionTest(t)
			cut(pt)
			pt.pass(time.Minute, links{raft: true})
			pt.expect(true, "while gossip is slow to reconnect")
			pt.pass(pt.lease-time.Second, links{raft: true, gossip: true})
			pt.expect(true, "just after the first news")
			pt.pass(2*time.Second, links{raft: true, gossip: true})
			pt.expect(false, "one lease duration after the first news")
		})
	}
}

func TestLongLeaseDoesNotProlongTheWait(t *testing.T) {
	pt := newPartitionTest(t)
	pt.lease *= 3
	pt.pass(time.Minute, links{})
	pt.pass(pt.settleTime+time.Second, links{raft: true, gossip: true})
	pt.expect(false, "after the time for the Master's orders")
}

func TestJobWaitsForMissedDeploy(t *testing.T) {
	pt, whole := newPartitionTest(t), links{raft: true, gossip: true}
	pt.pass(time.Minute, links{})
	pt.offer(1).Version, pt.offer(2).Version = 2, 2
	pt.pass(time.Minute, whole)
	pt.expect(true, "before the node has learned of the roll-out")
	pt.offer(0).IsOutdated = true
	pt.pass(time.Second, whole)
	pt.expect(true, "while the node is outdated")
	pt.offer(0).Version, pt.offer(0).IsOutdated = 2, false
	pt.pass(time.Second, whole)
	pt.expect(false, "after the node has caught up")
	pt.offer(1).Version = 3
	pt.pass(time.Second, whole)
	pt.expect(false, "during the next deploy")
}

func TestElectionDelaysNoJob(t *testing.T) {
	pt := newPartitionTest(t)
	pt.pass(pt.lease/4, links{gossip: true})
	pt.pass(time.Second, links{raft: true, gossip: true})
	pt.expect(false, "after an election")
}

// newServiceTest is like newPartitionTest, but the program is an exclusive service.
func newServiceTest(t *testing.T) *partitionTest {
	pt := newPartitionTest(t)
	for node := range 3 {
		pt.offer(node).ReplicaOptions = process.ReplicaOptions{IsExclusive: true}
	}
	return pt
}

func (pt *partitionTest) expectService(version int, want bool, when string) {
	pt.Helper()
	if got := pt.holdsBackService(pt.view, reportJob, version); got != want {
		pt.Fatalf("%s, holdsBackService is %v for version %d, want %v", when, got, version, want)
	}
}

func TestServiceWaitsForMissedDeploy(t *testing.T) {
	pt, whole := newServiceTest(t), links{raft: true, gossip: true}
	pt.pass(time.Minute, links{})
	pt.pass(time.Minute, links{raft: true})
	pt.expectService(1, true, "while gossip is slow to reconnect")
	pt.offer(1).Version, pt.offer(2).Version = 2, 2
	pt.pass(time.Minute, whole)
	pt.expectService(1, true, "before the node has learned of the roll-out")
	pt.offer(0).Version, pt.offer(0).IsOutdated = 2, true
	pt.pass(time.Minute, whole)
	pt.expectService(1, true, "during the catch-up")
	pt.expectService(2, false, "during the catch-up")
	pt.offer(0).IsOutdated = false
	pt.pass(time.Second, whole)
	pt.expectService(1, false, "in a later rollback")
}

func TestCurrentServiceIsNotDelayed(t *testing.T) {
	pt := newServiceTest(t)
	pt.pass(pt.lease*3/4, links{})
	pt.expectService(1, false, "during a slow election")
	pt.pass(time.Minute, links{})
	pt.pass(time.Second, links{raft: true, gossip: true})
	pt.expectService(1, false, "after the peers have confirmed its version")
}
