package clustertest

import (
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/dependency"
)

// dependentPollPeriod is how often a simulated stop looks whether its wait for dependents is over.
const dependentPollPeriod = 50 * time.Millisecond

// stopAfterDependents makes a child STOPPING, and signals it when its cluster.DependentWait is over. due has the
// dependents that the order names.
func (n *Node) stopAfterDependents(ch *child, due []dependency.Run) {
	signal := func() {
		if n.w.onSignal != nil {
			n.w.onSignal(ch)
		}
		n.afterForChild(ch, ch.prog.StopDuration+time.Millisecond, func() { n.setState(ch, process.Stopped) })
	}
	var wait *cluster.DependentWait
	if n.w.hasDependents && !n.core.IsBatching() {
		wait = n.core.View().NewDependentWait(ch.info.Namespec(), due, n.clock())
	}
	ch.isHeld = wait != nil
	n.setState(ch, process.Stopping)
	if wait == nil {
		signal()
		return
	}
	var poll func()
	poll = func() {
		if now := n.clock(); n.core.IsBatching() || wait.Until(n.core.View(), now).After(now) {
			n.afterForChild(ch, dependentPollPeriod, poll)
			return
		}
		ch.isHeld = false
		ch.info.WaitsForOthers = false
		signal()
		n.reportChild(ch)
	}
	n.afterForChild(ch, dependentPollPeriod, poll)
}
