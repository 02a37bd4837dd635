package clustertest

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/testutil/storytest"
)

// healingStory is a scenario in which the cluster has to choose between copies, or to catch up with a restart.
type healingStory struct {
	*replicaStory
	web *programModel
	// spawns counts the children that each node has spawned for each replica since the last call of watch.
	spawns map[string]int
}

// RunWithHealing is like Run for one program, whose nodes miss restarts and whose copies fall sick. Its invariants are
// that a successful restart reaches every replica once and within the budget, that a failed one replaces nothing later,
// and that no healing and no scale ends the service.
func (r Replicas) RunWithHealing() (*World, error) {
	choices := r.Story.Begin(rand.New(rand.NewPCG(r.Story.Seed, 13)))
	cfg := replicaConfig(r.Story.Seed, storytest.Value(choices, "nodes", 3, 4), r.Rules)
	s := &healingStory{replicaStory: newReplicaStory(cfg, choices), spawns: map[string]int{}}
	w := s.w
	w.quiet = r.Quiet
	w.upgrades = storytest.Value(choices, "upgrades", 0, 0, 211)
	w.onSpawn = func(n *Node, ch *child) {
		s.checkSpawn(n, ch)
		s.spawns[ch.info.Name+" on "+n.label]++
	}
	s.maySplit = true
	o := process.ReplicaOptions{IsOnAllNodes: true}
	if !choices.OneIn("replicas=all", 3) {
		o = process.ReplicaOptions{Count: 1 + choices.IntN("extra replicas", 4), HasDomain: choices.OneIn("domain", 2)}
	}
	if choices.OneIn("no room for a failover", 8) {
		o = process.ReplicaOptions{Count: len(w.nodes), MaxPerNode: 1}
	}
	s.web = s.addProgram("shop:web", o, Program{StartSecs: 1, StopDuration: time.Second}, w.nodes)
	s.bootAll()
	err := s.settle()
	plays := []func(*Node) error{
		s.playMissedRestart, s.playRestartsOnBothSides, s.playFailedRestart, s.playAbandonedRestart, s.playSickCopies,
		s.playScaleToSickReplica,
	}
	if o.MaxPerNode > 0 {
		plays = []func(*Node) error{s.playRestartWithPendingReplica}
	}
	for i := 0; i < 2 && err == nil; i++ {
		err = storytest.Element(choices, "healing episode", plays...)(s.pickNode())
		w.onStateChange = nil
		if err == nil {
			err = s.settle()
		}
	}
	return w, err
}

// separate cuts a node off or freezes it until the others have replaced it. It returns another node, and the function
// that ends the absence.
func (s *healingStory) separate(n *Node, mayFreeze bool) (other *Node, rejoin func()) {
	if mayFreeze && s.choices.OneIn("freezes", 3) {
		n.Freeze()
		rejoin = n.Thaw
	} else {
		s.w.Partition(nil, []string{n.label})
		rejoin = s.w.Heal
	}
	s.w.Run(time.Minute)
	others := slices.DeleteFunc(slices.Clone(s.w.nodes), func(m *Node) bool { return m == n })
	return storytest.Element(s.choices, "other node", others...), rejoin
}

// restartFrom restarts the app through a node, and returns the result.
func (s *healingStory) restartFrom(n *Node) error {
	err := errors.New("the restart gets no reply")
	n.requestWithCallback(restartInTurn("shop:*"), func(r cluster.Reply) {
		err = r.Err
		if err == nil {
			err = cluster.CombineOutcomes(r.Result.([]cluster.ReplicaOutcome))
		}
	})
	s.w.Run(time.Minute)
	return err
}

// countHealthy counts the children that are RUNNING and healthy.
func (s *healingStory) countHealthy() int {
	isSick := func(ch *child) bool { return ch.info.Unhealthy != "" }
	return len(slices.DeleteFunc(s.runningReplicas(s.w.liveNodes()...), isSick))
}

// watch calls begin, and checks for a minute that at least the given number of children serve.
func (s *healingStory) watch(fewest int, begin func()) {
	clear(s.spawns)
	s.w.onStateChange = func() {
		if healthy := s.countHealthy(); healthy < fewest {
			s.w.violate("only %d copies serve, instead of %d", healthy, fewest)
		}
	}
	begin()
	s.w.Run(time.Minute)
}

// countWithinBudget returns how many children must serve during a restart.
func (s *healingStory) countWithinBudget() int {
	switch o := s.web.options; {
	case o.IsOnAllNodes:
		return len(s.w.nodes) - 1
	case o.Count == 1 && o.HasDomain:
		return 1
	default:
		return o.Count - 1
	}
}

// checkReplacedOnce checks that all children have begun after a time, and that no replica was spawned twice.
func (s *healingStory) checkReplacedOnce(since time.Duration) error {
	if s.w.Violation != "" {
		return errors.New(s.w.Violation)
	}
	for _, n := range s.w.nodes {
		for _, ch := range s.runningReplicas(n) {
			name := ch.info.Name + " on " + n.label
			if ch.launched < since {
				return fmt.Errorf("%s has missed a restart", name)
			}
			if s.spawns[name] > 1 {
				return fmt.Errorf("%s was replaced %d times", name, s.spawns[name])
			}
		}
	}
	return nil
}

func (s *healingStory) playMissedRestart(n *Node) error {
	other, rejoin := s.separate(n, true)
	began := s.w.now
	if err := s.restartFrom(other); err != nil {
		return err
	}
	s.watch(s.countWithinBudget(), func() {
		rejoin()
		// A new status of an old child, as after a health check, must not make that child count as restarted.
		for range 10 {
			s.w.Run(time.Second)
			for _, ch := range s.runningReplicas(n) {
				n.reportChild(ch)
			}
		}
	})
	if s.web.isCounted() && len(s.spawns) > 0 {
		return errors.New("the healing has not kept the restarted copies")
	}
	return s.checkReplacedOnce(began)
}

// playRestartWithPendingReplica restarts the app while the replica of an absent node finds no other node.
func (s *healingStory) playRestartWithPendingReplica(n *Node) error {
	other, rejoin := s.separate(n, true)
	began := s.w.now
	if s.restartFrom(other) == nil {
		return errors.New("the restart reports success for a replica without a node")
	}
	s.watch(s.countWithinBudget(), rejoin)
	return s.checkReplacedOnce(began)
}

// playRestartsOnBothSides restarts the app on each side of a split. No child knows both restarts afterwards.
func (s *healingStory) playRestartsOnBothSides(n *Node) error {
	other, rejoin := s.separate(n, false)
	if err := errors.Join(s.restartFrom(other), s.restartFrom(n)); err != nil {
		return err
	}
	healed := s.w.now
	s.watch(s.countWithinBudget(), rejoin)
	return s.checkReplacedOnce(healed)
}

// setFailing makes the next starts of the program fail or succeed on all nodes.
func (s *healingStory) setFailing(fails bool) {
	for _, n := range s.w.nodes {
		n.findSection(s.web.name).behavior.FailStart = fails
		for _, ch := range n.copiesOf(s.web.name) {
			ch.prog.FailStart = fails
		}
	}
}

// checkWithdrawn repairs the program after a failed restart, and checks that the children of that time stay.
func (s *healingStory) checkWithdrawn(rejoin func()) error {
	s.setFailing(false)
	rejoin()
	s.w.Run(time.Minute)
	pids := map[*child]int{}
	for _, ch := range s.runningReplicas(s.w.nodes...) {
		pids[ch] = ch.info.PID
	}
	s.control(s.pickNode(), s.web, cluster.VerbStart, wholeProgram)
	s.w.Run(3 * time.Minute)
	for ch, pid := range pids {
		if !ch.isRemoved && ch.info.PID != pid {
			return fmt.Errorf("a failed restart has replaced %s later", ch.info.Name)
		}
	}
	return nil
}

func (s *healingStory) playFailedRestart(n *Node) error {
	other, rejoin := s.separate(n, true)
	s.setFailing(true)
	if s.restartFrom(other) == nil {
		return errors.New("the restart of a failing program succeeds")
	}
	return s.checkWithdrawn(rejoin)
}

// playAbandonedRestart kills the node that has accepted a restart. The Master must complete or withdraw the restart.
func (s *healingStory) playAbandonedRestart(n *Node) error {
	fails := s.choices.OneIn("abandoned restart fails", 2)
	s.setFailing(fails)
	began := s.w.now
	n.SendRequest(restartInTurn("shop:*"))
	s.w.Run(s.chooseTime("time until the kill", time.Second/2, 3*time.Second))
	n.Kill()
	s.w.Run(s.chooseTime("downtime", minLoss, 10*time.Second))
	n.Start()
	s.w.Run(2 * time.Minute)
	if fails {
		return s.checkWithdrawn(func() {})
	}
	clear(s.spawns)
	return s.checkReplacedOnce(began)
}

func (n *Node) setHealth(ch *child, unhealthy string) {
	if !ch.isRemoved {
		ch.info.Unhealthy = unhealthy
		n.reportChild(ch)
	}
}

// makeSick makes the children of a node unhealthy for which matches is true, and returns the function that cures them.
func (s *healingStory) makeSick(n *Node, matches func(*child) bool) (cure func()) {
	sick, _ := divide(s.runningReplicas(n), matches)
	for _, ch := range sick {
		n.setHealth(ch, "status 500")
	}
	return func() {
		for _, ch := range sick {
			n.setHealth(ch, "")
		}
	}
}

// playSickCopies lets all copies on one side of a split fall sick, in some cases after a restart on that side.
func (s *healingStory) playSickCopies(n *Node) error {
	_, rejoin := s.separate(n, false)
	isRestarted := s.web.isCounted() && s.choices.OneIn("sick side has restarted", 2)
	if isRestarted {
		if err := s.restartFrom(n); err != nil {
			return err
		}
	}
	cure := s.makeSick(n, func(*child) bool { return true })
	fewest := s.countHealthy()
	if isRestarted {
		fewest = 1
	}
	s.watch(fewest, rejoin)
	s.w.onStateChange = nil
	cure()
	return nil
}

// playScaleToSickReplica lowers the count to one while the first replica is unhealthy.
func (s *healingStory) playScaleToSickReplica(*Node) error {
	if s.web.options.Count < 2 {
		return nil
	}
	var cures []func()
	for _, n := range s.w.nodes {
		cures = append(cures, s.makeSick(n, func(ch *child) bool { return ch.info.Index == 0 }))
	}
	s.w.Run(time.Second)
	s.watch(1, func() { s.scale(s.pickNode(), s.web, 1) })
	for _, cure := range cures {
		cure()
	}
	if err := s.settle(); err != nil {
		return err
	}
	s.scale(s.pickNode(), s.web, defaultCount)
	return nil
}
