package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/rules"
)

// A request can pin a ticket to a node (plan.Ticket.OnlyOn), as a restart does to keep each process where it is. The pin
// ends with its node if the process may fail over. Otherwise the loss of a host during a restart would leave down a
// process that fails over at any other time.

// releasePins lets the rules place the tickets whose node is gone. It includes the tickets that have succeeded, because
// repeatLostStarts may issue them again.
func (c *Core) releasePins() {
	release := func(tickets []*ticket) {
		for _, t := range tickets {
			if !t.keepsPin && c.isPinnedToGoneNode(t) && c.mayLeavePin(t.proc) {
				t.OnlyOn = ""
			}
		}
	}
	for _, j := range c.starter.jobs {
		release(j.tickets)
		release(j.started)
	}
}

// isPinnedToGoneNode reports whether a ticket is pinned to a node that is lost, is shutting down, or has restarted and
// is not admitted yet.
func (c *Core) isPinnedToGoneNode(t *ticket) bool {
	if t.OnlyOn == "" {
		return false
	}
	n := c.nodeByNick(t.OnlyOn)
	return n == nil || n.state != InstanceRunning || n.shutdown != nil
}

// mayLeavePin reports whether a process may start on another node than the one that a request has named. A step may if
// a later program fails over, because that program cannot start without the step.
func (c *Core) mayLeavePin(p *proc) bool {
	if c.awaitsStrategy(p.app) {
		return false // The strategy is about to stop or restart the whole application.
	}
	isLaterFailover := func(other *proc) bool {
		return other.rules.StartSequence > p.rules.StartSequence && other.failsOver()
	}
	isMovableStep := p.isStep() && p.rules.Partition != rules.Freeze
	return p.failsOver() || (isMovableStep && slices.ContainsFunc(p.app.procs, isLaterFailover))
}

// failsOver reports whether the cluster starts the process on another node when its node is lost.
func (p *proc) failsOver() bool { return hasFailover(p.rules) }

// hasFailover reports whether the rules of a process ask for its start on another node when its node is lost.
func hasFailover(r rules.Program) bool {
	strategy := r.RunningFailure
	isRestarted := strategy == rules.RunningFailureRestartProcess ||
		(strategy == rules.RunningFailureRestartApplication && r.StartSequence > 0)
	return isRestarted && r.Partition != rules.Freeze
}
