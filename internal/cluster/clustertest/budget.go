package clustertest

import (
	"errors"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/testutil/storytest"
)

// This file has the commands that overlap, and so compete for the budget of unavailable replicas.

// batchChange is a change of replicas on one node. It follows Trial.withinBudget in internal/supervisor.
type batchChange struct {
	replicas []*child
	// replace returns when the replicas of a batch serve again or have failed.
	replace       func(batch []*child)
	isInterrupted func() bool
	hasFailed     func() bool
}

// changeInBatches replaces replicas as the cluster core allows, and returns the core's refusal, if any.
func (n *Node) changeInBatches(r *routine, c batchChange) error {
	for left := c.replicas; len(left) > 0 && !c.isInterrupted(); {
		wish := cluster.LocalBatchWanted{ID: uint64(n.w.Steps), IsAfterFailure: c.hasFailed()}
		for _, ch := range left {
			wish.Replicas = append(wish.Replicas, ch.info.Namespec())
		}
		n.step(wish)
		var answer cluster.BatchView
		r.await(func() bool {
			answer = n.core.View().Batches[wish.ID]
			return len(answer.Granted) > 0 || answer.Refusal != "" || c.isInterrupted()
		})
		n.w.logf(n, "may replace %v %s", answer.Granted, answer.Refusal)
		var batch []*child
		batch, left = divide(left, func(ch *child) bool { return slices.Contains(answer.Granted, ch.info.Namespec()) })
		if len(batch) > 0 && !c.isInterrupted() {
			c.replace(batch)
		}
		n.step(cluster.LocalBatchEnded{ID: wish.ID})
		if answer.Refusal != "" {
			return errors.New(answer.Refusal)
		}
	}
	return nil
}

func divide(list []*child, matches func(*child) bool) (matching, others []*child) {
	for _, ch := range list {
		if matches(ch) {
			matching = append(matching, ch)
		} else {
			others = append(others, ch)
		}
	}
	return matching, others
}

// replaceAll replaces the node's RUNNING replicas of a program within the budget.
func (n *Node) replaceAll(r *routine, program process.Namespec) error {
	never := func() bool { return false }
	isRunning := func(ch *child) bool { return ch.info.State == process.Running }
	isOnItsWay := func(ch *child) bool { return ch.isReplacing || ch.info.State == process.Starting }
	replicas, _ := divide(n.copiesOf(program), isRunning)
	replace := func(batch []*child) {
		batch, _ = divide(batch, isRunning)
		for _, ch := range batch {
			n.replaceInPlace(ch)
		}
		r.await(func() bool { return !slices.ContainsFunc(batch, isOnItsWay) })
	}
	return n.changeInBatches(r, batchChange{replicas: replicas, replace: replace, isInterrupted: never, hasFailed: never})
}

// runActors runs the world until all actors have returned.
func (w *World) runActors(actors ...func(*routine)) {
	var routines []*routine
	for _, actor := range actors {
		r := newRoutine(w, actor)
		defer r.kill()
		routines = append(routines, r)
	}
	isActing := func(r *routine) bool { return r.isRunnable != nil }
	for end := w.now + roundLimit; slices.ContainsFunc(routines, isActing); {
		if !slices.ContainsFunc(routines, (*routine).poll) && !w.runNextEvent(end) {
			w.violate("a command waits for ever")
			return
		}
	}
}

// playOverlap lets all nodes replace their replicas at once, during restarts and a drain or a rebalance.
func (s *replicaStory) playOverlap(n *Node) error {
	// An upgrade in place ends a batch, and the actors do not model that.
	defer func(upgrades int) { s.w.upgrades = upgrades }(s.w.upgrades)
	s.w.upgrades = 0
	move := n.drain
	if s.choices.OneIn("rebalance overlaps", 2) {
		n.drain()
		s.runToRest()
		n.SetAvailability(cluster.Serving)
		s.runToRest()
		move = func() { s.pickNode().requestWithCallback(cluster.Rebalance{}, func(cluster.Reply) {}) }
	}
	var actors []func(*routine)
	add := func(act func(*routine)) {
		delay := s.chooseTime("command time", 0, storytest.Value(s.choices, "command spread", time.Millisecond, 4*time.Second))
		actors = append(actors, func(r *routine) {
			r.sleep(delay)
			act(r)
		})
	}
	add(func(*routine) { move() })
	for _, p := range s.programs {
		if p.mayFail || p.options.IsJob {
			continue
		}
		// A restart would also start the stopped replicas, which the model does not expect here.
		serving := s.countServing(p)
		if serving > 0 && serving == len(n.core.View().Program(p.name).Replicas) && s.choices.OneIn("restart overlaps", 2) {
			for index := serving; index < maxCount; index++ { // The restart also clears the stops of removed replicas.
				p.isStopped[index].write(false)
			}
			restart := restartInTurn(p.name.String())
			add(func(*routine) { s.pickNode().requestWithCallback(restart, func(cluster.Reply) {}) })
		}
		for _, m := range s.w.nodes {
			add(func(r *routine) {
				if err := m.replaceAll(r, p.name); err != nil {
					s.w.violate("a healthy program cannot be replaced: %v", err)
				}
			})
		}
	}
	s.watchMoves(func() { s.w.runActors(actors...) })
	n.SetAvailability(cluster.Serving)
	return nil
}

// checkBudget checks that commands have not taken down more of the replicas that served than the limit allows, nor
// the last one of several.
func (w *World) checkBudget(program process.Namespec, served, down, limit int) {
	if down > limit {
		w.violate("%d replicas of %s are down at a time", down, program)
	}
	if served > 1 && down == served {
		w.violate("the last serving replica of %s has stopped", program)
	}
}

// drainForAWhile drains a node during a roll-out.
func (s *appStory) drainForAWhile(r *routine) {
	r.await(func() bool { return s.round.rollout.Phase != 0 })
	r.sleep(s.chooseTime("drain time", 0, 10*time.Second))
	d := s.pickDriver()
	s.round.drained = d.Node
	d.drain()
	r.sleep(s.chooseTime("drained time", time.Second, 15*time.Second))
	d.SetAvailability(cluster.Serving)
}

// checkReplica performs a CheckReplica effect.
func (n *Node) checkReplica(check cluster.CheckReplica) {
	core, ch := n.core, n.findConfigured(check.Name)
	n.w.after(ch.checkTime, func() {
		if n.core == core {
			n.step(cluster.ReplicaChecked{Check: check, Failure: ch.checkFailure})
		}
	})
}
