package clustertest

import (
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/testutil/storytest"
)

// leaseStory is a scenario in which one node at a time loses the leases of its exclusive replicas, and returns.
type leaseStory struct {
	*replicaStory
	owners map[process.Namespec]leaseOwner
	// fenced lists the children that a watchdog has killed. Their daemon still reports them as RUNNING.
	fenced []leaseOwner
}

// leaseOwner is the copy of an exclusive replica to which a lease was granted.
type leaseOwner struct {
	node  *Node
	child *child
}

// RunWithLeases is like Run for a program with exclusive replicas. Its invariants are that no replica starts while
// another copy holds its lease, and that the Master never removes the owner of a lease.
func (r Replicas) RunWithLeases() (*World, error) {
	choices := r.Story.Begin(rand.New(rand.NewPCG(r.Story.Seed, 12)))
	cfg := replicaConfig(r.Story.Seed, storytest.Value(choices, "nodes", 3, 4, 5), r.Rules)
	s := &leaseStory{replicaStory: newReplicaStory(cfg, choices), owners: map[process.Namespec]leaseOwner{}}
	w := s.w
	w.quiet = r.Quiet
	w.onSpawn = s.grantLease
	options := process.ReplicaOptions{Count: 1 + choices.IntN("extra replicas", maxCount), IsExclusive: true}
	s.addProgram("shop:db", options, Program{StartSecs: 1, StopDuration: time.Second}, w.nodes)
	s.bootAll()
	err := s.settle()
	for i := 0; i < 3 && err == nil; i++ {
		err = s.playAbsence(s.pickNode())
	}
	return w, err
}

// grantLease passes a lease to a child that is being spawned. Only a node that is down or frozen loses its leases.
func (s *leaseStory) grantLease(n *Node, ch *child) {
	ch.launched = s.w.now
	name := ch.info.Namespec()
	previous, wasOwned := s.owners[name]
	s.owners[name] = leaseOwner{node: n, child: ch}
	switch {
	case !wasOwned, previous.child == ch, previous.child.info.PID == 0, previous.node.core == nil:
	case previous.node.frozen:
		s.fenced = append(s.fenced, previous)
	default:
		s.w.violate("%s starts %s, whose lease %s holds", n.label, name, previous.node.label)
	}
}

// playAbsence freezes or kills a node until its replicas run elsewhere. A node that wakes up may rejoin the cluster
// before it notices that its children are gone.
func (s *leaseStory) playAbsence(n *Node) error {
	leave, rejoin := n.Freeze, n.Thaw
	if s.choices.OneIn("power cut", 4) {
		leave, rejoin = n.Kill, n.Start
	}
	leave()
	s.w.Run(s.chooseTime("absence", 30*time.Second, time.Minute))
	owners := s.currentOwners()
	rejoin()
	for _, killed := range s.fenced {
		delay := s.chooseTime("time to notice the kill", 0, 2*maxReturn)
		n.afterForChild(killed.child, delay, func() { n.setState(killed.child, process.Stopped) })
	}
	s.fenced = nil
	s.w.Run(2 * maxReturn)
	err := s.settle()
	for _, owner := range owners {
		if owner.child.isLeaving {
			return fmt.Errorf("the Master has removed the lease's owner: %s on %s", owner.child.info.Name, owner.node.label)
		}
	}
	return err
}

// currentOwners returns the owners of the leases in the order of the nodes.
func (s *leaseStory) currentOwners() (owners []leaseOwner) {
	for _, n := range s.w.nodes {
		for _, ch := range n.procs {
			if owner := s.owners[ch.info.Namespec()]; owner.child == ch {
				owners = append(owners, owner)
			}
		}
	}
	return owners
}
