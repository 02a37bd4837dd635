package cluster

import (
	"slices"
	"time"

	"github.com/supvisors/supvisors/rules"
)

// maxHops bounds the evaluation after one event. No sequence of facts needs more; reaching it is a bug that is logged.
const maxHops = 32

// conciliationPause is the least time between two automatic conciliations of the same conflicts when they do not go away.
const conciliationPause = 5 * time.Second

func (c *Core) state() State { return c.self.modes.State }

// settle hops from state to state until the facts ask for no other one.
func (c *Core) settle() {
	for range maxHops {
		c.reviewFrozen()
		c.runJobs()
		before := c.state()
		want := c.next()
		if c.state() != before {
			continue // a failure strategy has ended the cluster meanwhile
		}
		if want == before {
			return
		}
		to, ok := hop(c.state(), want)
		if !ok {
			c.log(Critical, "no way from state %s to %s", c.state(), want)
			return
		}
		c.enter(to)
	}
	c.log(Critical, "state %s does not settle", c.state())
}

// enter does what a new state begins with.
func (c *Core) enter(to State) {
	from := c.state()
	c.self.modes.State = to
	c.log(Warn, "Supvisors is in state %s", to)
	switch to {
	case Off:
		c.start = c.now
	case Synchronization:
		c.abortJobs()
		c.setMaster("")
	case Election:
		c.abortJobs()
	case Distribution:
		if c.isMaster() {
			c.newTerm()
			c.takeOverLost()
			c.learnDone()
			c.startApplications()
		}
	case Conciliation:
		if c.isMaster() {
			c.conciliateAll()
		}
	case Restarting, ShuttingDown:
		c.abortJobs()
		c.dropRecords()
		c.tellBy = c.now.Add(tickPeriod)
		if c.isMaster() {
			c.stopApplications()
		}
	case Final:
		c.abortJobs()
		c.ending = &End{Restart: from == Restarting}
	}
	// the others must see every state, not only the last one of a chain
	c.shareModes()
}

// next derives the state that the facts ask for.
func (c *Core) next() State {
	state := c.state()
	if state == Final {
		return Final
	}
	gone := c.invalidate()
	if state <= Election {
		c.activate()
	}
	c.judge()
	if c.self.state != InstanceRunning {
		if state.closing() {
			return Final
		}
		return Off
	}
	switch state {
	case Off:
		return Synchronization
	case Synchronization:
		return c.nextSynchronization()
	}
	if state.closing() {
		return c.nextClosing(gone)
	}
	if want, ok := c.afterFailure(gone); ok {
		return want
	}
	if state == Election {
		return c.nextElection()
	}
	return c.nextWorking(gone)
}

// synced is what has come of one of the synchro_options.
type synced struct {
	set   bool
	met   bool // no node that it wants is missing
	whole bool // they are all there, also those that nobody misses
}

// synced compares the nodes that an option wants with those given.
func (c *Core) synced(o rules.SyncOption, among []*node) synced {
	if !c.cfg.Sync[o] {
		return synced{}
	}
	var wanted []*node
	switch o {
	case rules.SyncStrict:
		wanted = c.nodes[:len(c.cfg.Instances)]
	case rules.SyncList:
		wanted = c.nodes
	case rules.SyncCore:
		wanted = c.resolve(c.cfg.Core)
	}
	s := synced{set: true, met: len(wanted) > 0, whole: len(wanted) > 0}
	for _, n := range wanted {
		there := slices.Contains(among, n)
		s.met = s.met && (there || !c.missed(n))
		s.whole = s.whole && there
	}
	return s
}

// degrade shows whether a node is not there that an option wants.
func (c *Core) degrade(options ...synced) {
	c.self.modes.Degraded = slices.ContainsFunc(options, func(s synced) bool { return s.set && !s.whole })
}

// nextSynchronization ends the synchronization as soon as one of the synchro_options is met, or when there is a cluster to join; but not
// while supvisors_failure_strategy would send the cluster back at once.
func (c *Core) nextSynchronization() State {
	_, failed := c.afterFailure(nil)
	var stable []*node
	if c.stable() {
		stable = c.electors()
	}
	uptime := c.now.Sub(c.start)
	strict := c.synced(rules.SyncStrict, stable)
	list := c.synced(rules.SyncList, stable)
	core := c.synced(rules.SyncCore, stable)
	if uptime < minSynchro { // a late core gives the others their chance, to spare another distribution
		core.met = false
		core.whole = false
	}
	c.degrade(strict, list, core)
	user := false
	if c.cfg.Sync[rules.SyncUser] {
		if stable != nil { // else a node that has not heard of a loss yet would end the RESYNC that follows from it
			c.acceptMaster()
		}
		user = c.masterNode() != nil && c.masterNode().state == InstanceRunning
	}
	timeout := c.cfg.Sync[rules.SyncTimeout] && uptime >= c.cfg.SyncTimeout
	known := strict.met || list.met || core.met
	if c.cfg.Discovery { // nobody is missing of those it knows, but it may not know anybody yet
		known = known && uptime >= tickPeriod
	}
	met := known || timeout || user || c.clusterInPlace()
	fenced := slices.ContainsFunc(c.nodes, func(n *node) bool { return n.fences && n.alive })
	if met && !failed && !fenced {
		return Election
	}
	return Synchronization
}

// clusterInPlace reports whether this node comes late to nodes that have a Master already: they are in ELECTION until it declares the
// same Master, so it must not wait for anybody else. If it is this node that they have declared, it looks around first: they may not have
// noticed that it was restarted, or hear less than others.
func (c *Core) clusterInPlace() bool {
	looked := c.now.Sub(c.start) >= tickPeriod
	return c.stable() && slices.ContainsFunc(c.runners(), func(n *node) bool {
		m := c.byID[n.modes.Master]
		return n != c.self && m != nil && (m != c.self || looked) && m.state == InstanceRunning &&
			n.modes.State.working()
	})
}

// afterFailure keeps the degraded mode, and applies supvisors_failure_strategy when a needed node is missing. Of several options
// the first one of USER, CORE, STRICT, LIST decides, as in Supvisors.
func (c *Core) afterFailure(gone []*node) (State, bool) {
	runners := c.runners()
	strict := c.synced(rules.SyncStrict, runners)
	list := c.synced(rules.SyncList, runners)
	core := c.synced(rules.SyncCore, runners)
	c.degrade(strict, list, core)
	failure := false
	switch {
	case c.cfg.Sync[rules.SyncUser]:
		failure = slices.ContainsFunc(gone, func(n *node) bool { return !c.hasLeft(n) })
	case core.set:
		failure = !core.met
	case strict.set:
		failure = !strict.met
	case list.set:
		failure = !list.met
	}
	if !failure {
		return 0, false
	}
	switch c.cfg.Failure {
	case rules.FailureResync:
		return Synchronization, true
	case rules.FailureShutdown:
		// a Master that is there stops everything in its order, and takes the others along
		return ShuttingDown, c.isMaster() || !c.masterAgreed()
	}
	return 0, false
}

// nextElection waits until all running nodes see the same cluster and have declared the same Master.
func (c *Core) nextElection() State {
	if !c.stable() || !c.masterAgreed() && c.secluded() {
		return Election
	}
	if !c.masterAgreed() {
		c.selectMaster()
	}
	if !c.masterAgreed() {
		return Election
	}
	if c.isMaster() {
		return Distribution
	}
	if s := c.masterState(); s > Election && s.working() || c.followsClosing(s) {
		c.adoptTerm()
		return s
	}
	return Election
}

// nextWorking is DISTRIBUTION, OPERATION and CONCILIATION: the Master decides, the others follow.
func (c *Core) nextWorking(gone []*node) State {
	if c.newcomers() && !c.clusterBusy() {
		switch c.state() {
		case Conciliation:
			return Operation // no hop leads from here to the election
		case Operation:
			c.activate()
			c.log(Info, "new instances ask for an election")
			return Election
		}
	}
	if !c.masterAgreed() {
		return Election
	}
	c.loseJobs(gone)
	if !c.isMaster() {
		c.returned = false
		return c.followMaster()
	}
	// another Master has its own term: two that meet after a cut would outbid each other without an end
	if slices.ContainsFunc(c.runners(), func(n *node) bool {
		return n.modes.Master == c.cfg.Self && n.modes.Term > c.self.modes.Term
	}) {
		c.newTerm() // a node that was a Master elsewhere would refuse every order
	}
	c.repair()
	switch c.state() {
	case Restarting, ShuttingDown:
		return c.state()
	case Distribution:
		if c.starter.busy() {
			return Distribution
		}
		return Operation
	case Operation:
		if !c.jobsBusy() && len(c.conflicts()) > 0 {
			return Conciliation
		}
		c.drain()
		c.fill()
		c.failOver()
		c.resumeDeferred()
		return Operation
	default:
		if c.jobsBusy() {
			return Conciliation
		}
		if len(c.conflicts()) == 0 {
			return Operation
		}
		c.conciliateAgain()
		c.drain() // a conflict may last until its user comes
		c.failOver()
		c.resumeDeferred()
		return Conciliation
	}
}

func (c *Core) followMaster() State {
	c.adoptTerm()
	c.relieve()
	c.yield()
	s := c.masterState()
	if s == Synchronization || s.working() || c.followsClosing(s) {
		return s
	}
	return c.state()
}

// followsClosing reports whether the Master's state ends the cluster, and this node must end with it.
func (c *Core) followsClosing(master State) bool {
	return (master == Restarting || master == ShuttingDown) && !c.distrustsPeers
}

// clusterBusy reports whether any node has jobs: newcomers wait, to leave the sequences in progress alone.
func (c *Core) clusterBusy() bool {
	if c.jobsBusy() {
		return true
	}
	for _, n := range c.runners() {
		if n != c.self && (n.modes.Starting || n.modes.Stopping) {
			return true
		}
	}
	return false
}

// nextClosing is RESTARTING and SHUTTING_DOWN: nothing leads back, and the loss of the Master leads to the end.
func (c *Core) nextClosing(gone []*node) State {
	if !c.masterAgreed() {
		return Final
	}
	c.loseJobs(gone)
	c.lost = nil
	if c.isMaster() {
		if c.stopper.busy() || c.unaware() {
			return c.state()
		}
		return Final
	}
	if c.masterState() == c.state() {
		return c.state()
	}
	return Final
}

// unaware reports whether a node has yet to say that it follows the Master to the end. The Master must not be gone before: who had
// only seen it leave would elect another one and go on. A node that has other worries is not waited for long.
func (c *Core) unaware() bool {
	return c.now.Before(c.tellBy) && slices.ContainsFunc(c.runners(), func(n *node) bool {
		return n != c.self && !n.modes.State.closing()
	})
}
