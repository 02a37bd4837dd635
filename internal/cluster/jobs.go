package cluster

import (
	"iter"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// tickPeriod is the period of Supervisor's TICK_5, in which Supvisors counts its margins.
const tickPeriod = 5 * time.Second

// orderMargin is how long the first event after an order may take, and what is added to startsecs and stopwaitsecs (Supvisors
// grants two ticks).
const orderMargin = 2 * tickPeriod

// command is the start or the stop of one process on one node.
type command struct {
	proc *proc
	node *node // where; nil until a start is placed
	// cause is why it was planned; nothing depends on it.
	cause Cause
	// starts only
	strategy   rules.StartingStrategy
	ignoreExit bool // do not wait for the exit of a wait_exit program
	args       string
	begun      bool     // the node has told of the process since the order
	own        bool     // this node has ordered it; else it waits for a start of somebody else
	failed     refusals // the nodes on which it came to nothing

	// stops only
	yields bool // waits while the application holds an update lock on the node: it is the cluster that wants it, not a user
	held   bool // waits so

	waiting  bool      // for its turn, see takeTurn
	deadline time.Time // when the next expected event is overdue
}

// job is the start or the stop of processes of one application, group by group.
type job struct {
	app      *application
	planned  map[int][]*command // by sequence number
	current  []*command
	started  []*command // those that have succeeded
	strategy rules.StartingStrategy
	spread   rules.Distribution // as it was when it began
	// among are the nodes chosen for an application that is not distributed.
	among     []*node
	refused   refusals // why the others were not
	stopAfter bool     // a required program failed with starting_failure_strategy STOP
	kept      bool     // a process was left running, for its application did not give its update lock back
	onlyOn    string   // the nick of the only node that may take its starts; empty for any node
	urgent    bool     // it brings back what is missing, and does not wait for the exit of programs of other applications
}

func (j *job) busy() bool { return len(j.planned) > 0 || len(j.current) > 0 }

func (j *job) size() int {
	n := len(j.current)
	for _, list := range j.planned {
		n += len(list)
	}
	return n
}

// commands are those in progress, then those planned, in the order of their numbers.
func (j *job) commands() iter.Seq[*command] { return inOrder(j.current, j.planned) }

// add plans a command unless the same one is there already. What a user wants too does not yield any more.
func (j *job) add(seq int, cmd *command) {
	for other := range j.commands() {
		if other.proc == cmd.proc && (cmd.node == nil || other.node == cmd.node) {
			other.yields = other.yields && cmd.yields
			return
		}
	}
	j.planned[seq] = append(j.planned[seq], cmd)
}

// sequencer runs jobs in the order of their applications' sequence numbers: Starter (lowest first) and Stopper (highest first) are
// its two instances.
type sequencer struct {
	lowFirst bool
	planned  map[int][]*job
	current  []*job
}

func (s *sequencer) busy() bool { return len(s.planned) > 0 || len(s.current) > 0 }

// size returns how many commands are planned or in progress.
func (s *sequencer) size() int {
	n := 0
	for _, j := range s.current {
		n += j.size()
	}
	for _, jobs := range s.planned {
		for _, j := range jobs {
			n += j.size()
		}
	}
	return n
}

// job returns the job of an application, nil when it has none.
func (s *sequencer) job(app *application) *job {
	of := func(j *job) bool { return j.app == app }
	if i := slices.IndexFunc(s.current, of); i >= 0 {
		return s.current[i]
	}
	for _, list := range s.planned { // which have one of it at most
		if i := slices.IndexFunc(list, of); i >= 0 {
			return list[i]
		}
	}
	return nil
}

// jobs are those in progress, then those planned, in the order of their numbers.
func (s *sequencer) jobs() iter.Seq[*job] { return inOrder(s.current, s.planned) }

func inOrder[T any](current []T, planned map[int][]T) iter.Seq[T] {
	return func(yield func(T) bool) {
		for _, v := range current {
			if !yield(v) {
				return
			}
		}
		for _, seq := range sortedKeys(planned) {
			for _, v := range planned[seq] {
				if !yield(v) {
					return
				}
			}
		}
	}
}

// plan adds a job at a sequence number; a job of the same application that still waits is replaced.
func (s *sequencer) plan(seq int, j *job) {
	if s.planned == nil {
		s.planned = map[int][]*job{}
	}
	for n, list := range s.planned {
		s.planned[n] = slices.DeleteFunc(list, func(other *job) bool { return other.app == j.app })
		if len(s.planned[n]) == 0 {
			delete(s.planned, n)
		}
	}
	s.planned[seq] = append(s.planned[seq], j)
}

// pop takes the jobs of the next sequence number. While others only wait for the exit of their programs, the urgent ones of other applications
// overtake them. While stops only wait for update locks, all of other applications do.
func (s *sequencer) pop() []*job {
	if slices.ContainsFunc(s.current, func(j *job) bool { return !j.lingers() }) {
		return nil
	}
	stays := func(j *job) bool {
		return len(s.current) > 0 && s.lowFirst && !j.urgent ||
			slices.ContainsFunc(s.current, func(other *job) bool { return other.app == j.app })
	}
	order := sortedKeys(s.planned)
	if !s.lowFirst {
		slices.Reverse(order)
	}
	for _, seq := range order {
		next := slices.DeleteFunc(slices.Clone(s.planned[seq]), stays)
		if len(next) == 0 {
			continue
		}
		s.planned[seq] = slices.DeleteFunc(s.planned[seq], func(j *job) bool { return !stays(j) })
		if len(s.planned[seq]) == 0 {
			delete(s.planned, seq)
		}
		s.current = append(s.current, next...)
		return next
	}
	return nil
}

// lingers reports whether a job only waits for the exit of programs that run, for those that others need, or for update locks.
func (j *job) lingers() bool {
	return !slices.ContainsFunc(j.current, func(cmd *command) bool {
		return cmd.waits() == nil && !cmd.held &&
			(!cmd.proc.rules.WaitExit || !cmd.begun || cmd.proc.infos[cmd.node].State != process.Running)
	})
}

// matching returns what f wants of a list that may change meanwhile.
func matching[T any](list []T, f func(T) bool) (found []T) {
	for _, v := range list {
		if f(v) {
			found = append(found, v)
		}
	}
	return found
}

func (s *sequencer) eachCurrent(f func(*command)) {
	for _, j := range s.current {
		for _, cmd := range j.current {
			f(cmd)
		}
	}
}

func sortedKeys[V any](m map[int]V) []int {
	if len(m) == 0 {
		return nil
	}
	keys := make([]int, 0, len(m))
	for k := range m {
		keys = append(keys, k)
	}
	slices.Sort(keys)
	return keys
}

func pick[V any](m map[int]V, lowest bool) int {
	keys := sortedKeys(m)
	if lowest {
		return keys[0]
	}
	return keys[len(keys)-1]
}

func (c *Core) jobsBusy() bool { return c.starter.busy() || c.stopper.busy() || c.failures.busy() }

// abortJobs forgets all that is planned or in progress on this node, but keeps for the next Master the failures that it was to repair, and what
// it was about to start. What was ordered before this step goes on; orders that have not left are taken back, or whoever plans anew would give
// them twice.
func (c *Core) abortJobs() {
	owed := c.owedNames()
	for _, p := range c.failures.open {
		c.lose(p)
	}
	for _, ns := range owed {
		c.owe(ns)
	}
	c.interrupt()
	for _, r := range c.missingRequests {
		r.isPlanned = false
	}
	c.effects = slices.DeleteFunc(c.effects, func(e Effect) bool { _, order := e.(Send); return order })
	c.starter.planned = nil
	c.starter.current = nil
	c.stopper.planned = nil
	c.stopper.current = nil
	c.failures = failureHandler{}
	c.afterStop = nil
}

// runJobs lets deadlines pass and drives both sequencers until they wait for events.
func (c *Core) runJobs() {
	c.overdue(&c.starter)
	c.overdue(&c.stopper)
	c.stopper.eachCurrent(c.release)
	c.giveTurns()
	for c.jobsBusy() || len(c.fresh)+len(c.failures.open) > 0 {
		c.endHopeless()
		c.endDoubles()
		c.triggerFailures()
		if !c.advance(&c.stopper, nil, c.stopGroup, c.stopDone) &&
			!c.advance(&c.starter, c.placeTogether, c.startGroup, c.startDone) {
			return
		}
	}
}

// advance drives one sequencer as far as it goes, and reports whether a job ended (which may have planned another one). prepare, which
// may be nil, is called once for each job, before its first group begins.
func (c *Core) advance(s *sequencer, prepare func(*job), begin func(*job, []*command), done func(*job)) (ended bool) {
	for {
		for _, j := range slices.Clone(s.current) {
			for len(j.current) == 0 && len(j.planned) > 0 {
				seq := pick(j.planned, s.lowFirst)
				group := j.planned[seq]
				delete(j.planned, seq)
				begin(j, group)
			}
			if !j.busy() {
				s.current = slices.DeleteFunc(s.current, func(other *job) bool { return other == j })
				done(j)
				ended = true
			}
		}
		next := s.pop()
		if next == nil {
			return ended
		}
		for _, j := range next {
			if prepare != nil {
				prepare(j)
			}
		}
	}
}

// overdue gives up the commands whose expected event did not come in time.
func (c *Core) overdue(s *sequencer) {
	late := func(cmd *command) bool { return !cmd.deadline.IsZero() && !cmd.deadline.After(c.now) }
	for _, j := range slices.Clone(s.current) {
		for _, cmd := range matching(j.current, late) {
			if cmd.held {
				c.log(Warn, "process %s on %s: its application still holds an update lock", cmd.proc.ns, cmd.node)
				j.current = without(j.current, cmd)
				j.kept = true
				continue
			}
			if info := cmd.waits(); info != nil {
				c.endWait(j, cmd, info.Waiting)
				continue
			}
			expected := c.expectedState(s, cmd)
			c.log(Warn, "process %s on %s: no %s event in time", cmd.proc.ns, cmd.node, expected)
			c.failCommand(s, j, cmd, "process "+expected.String()+" event not received in time")
		}
	}
}

// expectedState is the state that the command waits for.
func (c *Core) expectedState(s *sequencer, cmd *command) process.State {
	state := process.Unknown
	if info := cmd.proc.infos[cmd.node]; info != nil {
		state = info.State
	}
	switch {
	case s == &c.stopper && state == process.Stopping:
		return process.Stopped
	case s == &c.stopper:
		return process.Stopping
	case state == process.Running:
		return process.Exited
	case state == process.Starting || state == process.Backoff:
		return process.Running
	}
	return process.Starting
}

// underWay reports whether the node has told that the process is starting or stopping, as the command wants it to.
func (c *Core) underWay(s *sequencer, cmd *command) bool {
	info := cmd.proc.infos[cmd.node]
	if info == nil {
		return false
	}
	if s == &c.stopper {
		return info.State == process.Stopping
	}
	return info.State.IsRunning()
}

// failCommand ends a command without success: the process is shown in the state that the failure means, unless it runs. One that is up
// elsewhere by now has been started by somebody else, and its start is no failure.
func (c *Core) failCommand(s *sequencer, j *job, cmd *command, reason string) {
	j.current = without(j.current, cmd)
	if s == &c.stopper {
		c.force(cmd.proc, process.Stopped, reason)
		return
	}
	if cmd.proc.state.IsRunning() && !cmd.proc.runsOn(cmd.node) {
		return
	}
	if !cmd.begun {
		c.startElsewhere(j, cmd, reason)
		return
	}
	if cmd.proc.state != process.Running {
		c.force(cmd.proc, process.Fatal, reason)
	}
	c.startFailed(j, cmd.proc)
}

// jobEvent tells the jobs that something happened to a process on a node, and reports whether that was the failure of a start.
func (c *Core) jobEvent(p *proc, n *node) (failed bool) {
	for _, j := range c.starter.current {
		for _, cmd := range matching(j.current, func(cmd *command) bool { return cmd.proc == p }) {
			if cmd.node == n {
				failed = c.startEvent(j, cmd) || failed
			}
		}
	}
	for _, j := range c.stopper.current {
		j.current = slices.DeleteFunc(j.current, func(cmd *command) bool {
			return cmd.proc == p && cmd.node == n && c.stopEvent(cmd)
		})
	}
	return failed
}

// loseCommands ends the commands that wait for something that will not be heard of any more. What they were about is a starting or
// stopping matter, not a running failure; but the failure that a start was to repair is there still.
func (c *Core) loseCommands(silent func(*command) bool) {
	for _, s := range []*sequencer{&c.starter, &c.stopper} {
		for _, j := range s.current {
			for _, cmd := range slices.Clone(j.current) {
				if !silent(cmd) {
					continue
				}
				j.current = without(j.current, cmd)
				c.notLost(cmd.proc)
				switch {
				case s == &c.stopper:
				case cmd.cause.Why == ByFailure:
					c.lose(cmd.proc)
				default:
					c.startFailed(j, cmd.proc)
				}
			}
		}
	}
}

// placeAgain finds other nodes for the starts that were under way on a node which has gone. Supvisors takes them for starting failures.
func (c *Core) placeAgain(gone *node) {
	for _, j := range c.starter.current {
		for _, cmd := range slices.Clone(j.current) {
			if cmd.node == gone && (cmd.own || !cmd.begun) {
				c.notLost(cmd.proc)
				c.startElsewhere(j, cmd, "the instance was lost")
			}
		}
	}
}

// loseJobs ends the commands that wait for a node that is gone, and leaves to the jobs what they are about to start anywhere, or were
// about to stop there. The stop of a duplicate on another node says nothing about the one that was to stay.
func (c *Core) loseJobs(gone []*node) {
	for _, n := range gone {
		c.moveTogether(n)
		c.placeAgain(n)
		c.loseCommands(func(cmd *command) bool { return cmd.node == n })
	}
	if len(c.lost) == 0 {
		return
	}
	for _, s := range []*sequencer{&c.starter, &c.stopper} {
		for j := range s.jobs() {
			for cmd := range j.commands() {
				if s == &c.starter || slices.Contains(gone, cmd.node) {
					c.notLost(cmd.proc)
				}
			}
		}
	}
}

// orderFailed ends the command of an order that was refused. What the node tells about the process counts for more: an order that went
// wrong because the process is on its way already does no harm. A node that cannot be reached is left to gossip: when it is gone the start is
// placed again, and when it is not the command has its deadline.
func (c *Core) orderFailed(ev OrderFailed) {
	o := ev.Order
	c.log(Warn, "order %s %s to %s: %s", o.Action, o.Namespec, o.To, ev.Reason)
	if ev.Lost || ev.AlreadyStarted { // another node was quicker, and what comes of it is yet to be heard
		return
	}
	s := &c.starter
	if o.Action == StopProcess {
		s = &c.stopper
	}
	for _, j := range s.current {
		for _, cmd := range slices.Clone(j.current) {
			if cmd.proc.ns != o.Namespec || cmd.node.id.Identifier != o.To || cmd.waiting || c.underWay(s, cmd) {
				continue
			}
			if o.Action == StopProcess && cmd.proc.runsOn(cmd.node) {
				// The process keeps running, so it must not be shown as STOPPED.
				j.current = without(j.current, cmd)
				continue
			}
			c.failCommand(s, j, cmd, ev.Reason)
		}
	}
}

// orderReceived carries an order of another node out, unless it belongs to a term that is over or the node is isolated.
func (c *Core) orderReceived(ev OrderReceived) {
	o := ev.Order
	if n := c.byID[o.From]; n != nil && n.state == InstanceIsolated {
		c.log(Warn, "order %s %s of %s refused: it is isolated", o.Action, o.Namespec, n)
		c.emit(Refuse{ID: ev.ID, Reason: "the sender is isolated"})
		return
	}
	if latest := max(c.self.modes.Term, c.masterTerm()); o.Term < latest {
		c.log(Warn, "order %s %s of %s refused: its term %d is over, term is %d", o.Action, o.Namespec, o.From, o.Term,
			latest)
		c.emit(Refuse{ID: ev.ID, Reason: "the order belongs to a term that is over"})
		return
	}
	if c.isLate(o) {
		c.log(Warn, "order %s %s of %s refused: it came too late", o.Action, o.Namespec, o.From)
		c.emit(Refuse{ID: ev.ID, Reason: "the order came too late"})
		return
	}
	if !c.self.standing.member() {
		c.emit(Refuse{ID: ev.ID, Reason: "this instance has left the cluster"})
		return
	}
	switch o.Action {
	case StopProcess:
		if o.Again && o.From != c.cfg.Self {
			c.expectRestart(o)
		}
	case ForgetLost:
		c.forgetLost(o.ExtraArgs)
	case RestartCluster, ShutdownCluster:
		if err := c.end(o.Action == RestartCluster); err != nil {
			c.emit(Refuse{ID: ev.ID, Reason: err.Error()})
			return
		}
	}
	c.emit(Execute{ID: ev.ID, Order: o})
}

// expectRestart keeps the start that is to follow the stop of an order, in case the sender is lost. The Master would make that start at once. It notes
// it for the sender instead, whose stream may be slower than the order.
func (c *Core) expectRestart(o Order) {
	n, p := c.byID[o.From], c.find(o.Namespec)
	switch {
	case !c.isMaster():
		c.owe(o.Namespec)
	case n != nil && n.state == InstanceRunning && p != nil && p.runsOn(c.self):
		n.modes.Owed = appendNew(slices.Clip(n.modes.Owed), o.Namespec)
	}
}

// isLate reports whether the sender has given an order up. Without a tick of the sender, this node cannot tell the age of what has waited for it while it
// was halted.
func (c *Core) isLate(o Order) bool {
	if n := c.byID[o.From]; n != nil && !n.tickAt.IsZero() {
		return o.Until > 0 && n.mono(c.now) > o.Until
	}
	return o.Until > 0 && c.now.Sub(c.thawed) < tickPeriod
}

func (c *Core) masterTerm() uint64 {
	if m := c.masterNode(); m != nil {
		return m.modes.Term
	}
	return 0
}

// order has a node carry out what o says.
func (c *Core) order(to *node, o Order) {
	o.From = c.cfg.Self
	o.To = to.id.Identifier
	o.Term = c.self.modes.Term
	if o.Until == 0 {
		o.Until = c.self.mono(c.now.Add(orderMargin))
	}
	if verb := orderVerbs[o.Action]; verb != "" {
		c.log(Info, "process %s requested to %s on %s", o.Namespec, verb, to)
	}
	c.emit(Send{Order: o})
}

var orderVerbs = map[Action]string{StartProcess: "start", StopProcess: "stop"}
