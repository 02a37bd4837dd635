package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/cluster/plan"
	"github.com/supvisors/supvisors/internal/process"
)

// A step runs once at a time, unless it is a host step. Several nodes may hold a ticket for it, and a second copy would
// have begun its work before resolveDoubleStart could stop it. So a node publishes a claim before it orders a step, and
// the Master grants one claim for each step. The other tickets follow the run that the holder of the grant has ordered,
// and end with its result. A grant ends with its claim, or when the Master loses its node.

// A StepClaim is the request of a node to order the start of a step.
type StepClaim struct {
	Step process.Namespec `json:"step"`
	// Node is the identifier of the node that has made the claim.
	Node string `json:"node"`
	// Since is when the node made the claim, in microseconds since the Unix epoch. It keeps the node from taking the
	// grant of an earlier claim for that of this one, and is not compared with any clock.
	Since int64 `json:"since"`
}

func (p *proc) runsOnceAtATime() bool { return p.isStep() && !p.isHostStep() }

// claimStep reports whether the local node may order the start of a ticket now. If the process is a step, it asks the
// Master for that permission.
func (c *Core) claimStep(t *ticket) (isGranted bool) {
	master := c.masterNode()
	if !t.proc.runsOnceAtATime() || c.isPrediction || (master != nil && master.modes.grantsNoSteps()) {
		return true
	}
	m := &c.self.modes
	i := slices.IndexFunc(m.StepClaims, func(claim StepClaim) bool { return claim.Step == t.Process })
	if i < 0 {
		i = len(m.StepClaims)
		claim := StepClaim{Step: t.Process, Node: c.cfg.Self, Since: c.now.UnixMicro()}
		m.StepClaims = append(slices.Clip(m.StepClaims), claim)
	}
	c.grantStepClaims()
	t.awaitsGrant = master == nil || !slices.Contains(master.modes.StepGrants, m.StepClaims[i])
	return !t.awaitsGrant
}

// reviewStepClaims withdraws the local claims that have served their purpose, and lets the Master grant the next ones.
// A claim lasts until its step has ended, because the Master may not have received the step's state yet.
func (c *Core) reviewStepClaims() {
	c.self.modes.StepClaims = matching(c.self.modes.StepClaims, func(claim StepClaim) bool {
		p := c.find(claim.Step)
		return p != nil && (len(p.running) > 0 || p.hasTicketUnderWay() || (p.ticket != nil && p.ticket.awaitsGrant))
	})
	c.grantStepClaims()
}

// grantStepClaims updates Modes.StepGrants, which is empty unless the local node is the Master.
func (c *Core) grantStepClaims() {
	if !c.isMaster() {
		c.self.modes.StepGrants = nil
		return
	}
	var claims []StepClaim
	for _, n := range c.nodes {
		if n.state.isActive() {
			claims = append(claims, n.modes.StepClaims...)
		}
	}
	claimed := indexItems(claims, func(claim StepClaim) StepClaim { return claim })
	grants := matching(c.self.modes.StepGrants, func(grant StepClaim) bool {
		_, isClaimed := claimed[grant]
		return isClaimed
	})
	granted := indexItems(grants, func(grant StepClaim) process.Namespec { return grant.Step })
	for _, claim := range claims {
		if _, isTaken := granted[claim.Step]; !isTaken && !c.isStepUnderWay(claim.Step) {
			granted[claim.Step] = len(grants)
			grants = append(grants, claim)
		}
	}
	c.self.modes.StepGrants = grants
}

// isStepUnderWay reports whether a step runs or has been ordered. That can be so without a grant: a former Master may
// have granted the claim, or a user may have started the step on its node.
func (c *Core) isStepUnderWay(step process.Namespec) bool {
	p := c.find(step)
	isUnderWay := func(t plan.Ticket) bool { return t.IsUnderWay }
	return p != nil && (len(p.running) > 0 || p.hasTicketUnderWay() || c.hasPeerTicket(p, isUnderWay))
}

// followsStep reports whether a request waits for a run of a step that the local node has not ordered.
func (t *ticket) followsStep() bool {
	return t.hasStarted && !t.isOrderedHere && t.Kind.IsRequest() && t.proc.runsOnceAtATime()
}

// awaitRetryOfStep returns a ticket to waiting after the run that it follows has failed to start. The node that has
// ordered that run may try another node. If it gives up instead, the ticket gets the grant, and adoptFailure ends it.
func (t *ticket) awaitRetryOfStep() {
	t.returnToWaiting()
	t.IsRetry = true
	t.hasSeenFailure = true
	t.noteChangeCount()
}

// adoptFailure ends a ticket with the failure of the run that it has followed.
func (c *Core) adoptFailure(t *ticket) {
	c.endTicket(t)
	c.applyStartingFailure(t)
}
