package cluster

import (
	"cmp"
	"iter"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// tickPeriod is the interval of Supervisor's TICK_5 event. Supvisors measures its timeouts in these ticks.
const tickPeriod = 5 * time.Second

// orderMargin is the timeout for the first event after an order. It is also added to startsecs and
// stopwaitsecs. Supvisors allows the same two ticks.
const orderMargin = 2 * tickPeriod

// command is the start or the stop of one process on one node.
type command struct {
	// proc is the process to start or stop.
	proc *proc
	// node is the target node. For a start, it is nil until the start has been placed.
	node *node
	// cause says why the command was planned.
	cause Cause
	// The fields from strategy to failedOn apply only to starts.
	strategy rules.StartingStrategy
	// onlyOn is the nick of the only node on which the process may start. It is empty if the rules choose the node.
	onlyOn string
	// isPreparation is true for a step that runs only if its host still needs it. See hoststeps.go.
	isPreparation bool
	// ignoreExit is true if the start is complete at RUNNING, even for a wait_exit program.
	ignoreExit bool
	args       string
	// hasStarted is true once the target node has reported a state of the process for this start.
	hasStarted bool
	// isOrderedHere is true if the local node sent the order. Otherwise the command waits for a start that was
	// ordered elsewhere.
	isOrderedHere bool
	// failedOn lists the nodes on which this start has already failed.
	failedOn rejections

	// respectsLock is true for a stop that must wait while the application holds an update lock on the node.
	// Automatic stops and application restarts wait, but a user's stop does not.
	respectsLock bool
	// waitsForLock is true while a stop is waiting for the update lock to be released.
	waitsForLock bool

	// isQueued is true while the command waits for a free order slot on its node. See acquireOrderSlot.
	isQueued bool
	// minTerm is the election term for which a queued command waits after its order was refused. It is not saved,
	// because another refusal sets it again.
	minTerm uint64
	// deadline is when the wait for the next process event times out. Zero means no timeout.
	deadline time.Time
}

// job starts or stops processes of one application. Commands with the same sequence number run in parallel as
// one group.
type job struct {
	app *application
	// planned holds the commands that have not begun, keyed by sequence number.
	planned map[int][]*command
	current []*command
	// started lists the start commands that have succeeded.
	started []*command
	// triedSteps lists the wait_exit programs that the job has started or waited for.
	triedSteps []stepRun
	strategy   rules.StartingStrategy
	// distribution is the application's distribution rule at the time when the job began.
	distribution rules.Distribution
	// chosenNodes lists the nodes chosen for an application that must stay on one node or host.
	chosenNodes []*node
	// rejected says why each node was rejected, if chosenNodes is empty.
	rejected rejections
	// stopAfter is true if a required program with starting_failure_strategy STOP has failed, so the
	// application must be stopped after this job.
	stopAfter bool
	// onlyOn is the nick of the only node on which the job may start processes. It is empty if any node is
	// allowed.
	onlyOn string
	// isUrgent is true for a job that restores missing processes. Such a job does not wait for the wait_exit
	// programs of other applications.
	isUrgent bool
}

func (j *job) isBusy() bool { return len(j.planned) > 0 || len(j.current) > 0 }

func (j *job) size() int {
	n := len(j.current)
	for _, list := range j.planned {
		n += len(list)
	}
	return n
}

// commands yields the commands in progress, followed by the planned commands in sequence order.
func (j *job) commands() iter.Seq[*command] { return inOrder(j.current, j.planned) }

// add plans a command unless the job already has an equivalent command. The existing command stops waiting for
// update locks if the new one does not wait for them.
func (j *job) add(seq int, cmd *command) {
	for other := range j.commands() {
		if other.proc == cmd.proc && (cmd.node == nil || other.node == cmd.node) {
			other.respectsLock = other.respectsLock && cmd.respectsLock
			return
		}
	}
	j.planned[seq] = append(j.planned[seq], cmd)
}

// sequencer runs jobs in the order of their applications' sequence numbers. Core.starter runs the lowest number
// first, and Core.stopper runs the highest number first.
type sequencer struct {
	lowFirst bool
	planned  map[int][]*job
	current  []*job
}

func (s *sequencer) isBusy() bool { return len(s.planned) > 0 || len(s.current) > 0 }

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

// jobOf returns the running or planned job of an application, or nil if it has none.
func (s *sequencer) jobOf(app *application) *job {
	of := func(j *job) bool { return j.app == app }
	if i := slices.IndexFunc(s.current, of); i >= 0 {
		return s.current[i]
	}
	// The map order does not matter, because an application has at most one planned job.
	for _, list := range s.planned {
		if i := slices.IndexFunc(list, of); i >= 0 {
			return list[i]
		}
	}
	return nil
}

// jobs yields the jobs in progress, followed by the planned jobs in ascending sequence order.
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

// plan adds a job under a sequence number. It replaces any planned job of the same application.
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

// pop makes the jobs with the next sequence number current and returns them. It returns nil while a current job
// is still active. If the current jobs are only waiting (see isOnlyWaiting), jobs of other applications may
// overtake them: any stop job, but only the start jobs for which mayOvertake returns true.
func (s *sequencer) pop(mayOvertake func(*job) bool) []*job {
	if slices.ContainsFunc(s.current, func(j *job) bool { return !j.isOnlyWaiting() }) {
		return nil
	}
	stays := func(j *job) bool {
		awaitsItsTurn := len(s.current) > 0 && s.lowFirst && !mayOvertake(j)
		return awaitsItsTurn || slices.ContainsFunc(s.current, func(other *job) bool { return other.app == j.app })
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

// isOnlyWaiting reports whether every current command of the job waits for the exit of a wait_exit program, for
// a dependency, or for an update lock.
func (j *job) isOnlyWaiting() bool {
	return !slices.ContainsFunc(j.current, func(cmd *command) bool {
		if cmd.waitingInfo() != nil || cmd.waitsForLock {
			return false
		}
		awaitsExit := cmd.proc.rules.WaitExit && cmd.hasStarted && cmd.proc.infos[cmd.node].State == process.Running
		return !awaitsExit
	})
}

// matching returns the elements for which f is true in a new slice, so the caller may modify list while
// iterating over the result.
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

func sortedKeys[K cmp.Ordered, V any](m map[K]V) []K {
	if len(m) == 0 {
		return nil
	}
	keys := make([]K, 0, len(m))
	for k := range m {
		keys = append(keys, k)
	}
	slices.Sort(keys)
	return keys
}

func firstKey[V any](m map[int]V, lowest bool) int {
	keys := sortedKeys(m)
	if lowest {
		return keys[0]
	}
	return keys[len(keys)-1]
}

func (c *Core) hasJobs() bool { return c.starter.isBusy() || c.stopper.isBusy() || c.failures.isBusy() }

// abortJobs drops all jobs of the local node. It keeps the unrepaired failures and the pending starts for the
// next Master. Orders from earlier Steps remain in effect. Orders from the current Step are discarded, because
// the next Master would send them a second time.
func (c *Core) abortJobs() {
	pendingStarts := c.pendingStartNames()
	for _, p := range c.failures.open {
		c.recordLoss(p)
	}
	for _, ns := range pendingStarts {
		c.recordPendingStart(ns)
	}
	c.abortRequests()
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

// runJobs handles expired deadlines, and then advances both sequencers until they have to wait for events.
func (c *Core) runJobs() {
	c.expireCommands(&c.starter)
	c.expireCommands(&c.stopper)
	c.stopper.eachCurrent(c.resumeUnlockedStop)
	c.resumeQueuedCommands()
	for c.hasJobs() || len(c.recentStarts)+len(c.failures.open) > 0 {
		c.abortBlockedStarts()
		c.resolveDoubleStarts()
		c.triggerFailures()
		if !c.advance(&c.stopper, nil, c.stopGroup, c.finishStopJob) &&
			!c.advance(&c.starter, c.placeTogether, c.startGroup, c.finishStartJob) {
			return
		}
	}
}

// advance runs a sequencer as far as possible. It reports whether a job has finished, which may have planned
// another job. If prepare is not nil, it is called once for each job before the job's first group of commands.
func (c *Core) advance(
	s *sequencer, prepare func(*job), startGroup func(*job, []*command), done func(*job),
) (ended bool) {
	for {
		for _, j := range slices.Clone(s.current) {
			for len(j.current) == 0 && len(j.planned) > 0 {
				seq := firstKey(j.planned, s.lowFirst)
				group := j.planned[seq]
				delete(j.planned, seq)
				startGroup(j, group)
			}
			if !j.isBusy() {
				s.current = slices.DeleteFunc(s.current, func(other *job) bool { return other == j })
				done(j)
				ended = true
			}
		}
		next := s.pop(c.mayOvertake)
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

// expireCommands ends the commands whose deadline has passed.
func (c *Core) expireCommands(s *sequencer) {
	late := func(cmd *command) bool { return !cmd.deadline.IsZero() && !cmd.deadline.After(c.now) }
	for _, j := range slices.Clone(s.current) {
		for _, cmd := range matching(j.current, late) {
			if cmd.waitsForLock {
				c.log(Warn, "process %s on %s: its application still holds an update lock", cmd.proc.ns, cmd.node)
				j.current = without(j.current, cmd)
				continue
			}
			if info := cmd.waitingInfo(); info != nil {
				c.endWait(j, cmd, info.Waiting)
				continue
			}
			expected := c.expectedState(s, cmd)
			c.log(Warn, "process %s on %s: no %s event in time", cmd.proc.ns, cmd.node, expected)
			c.failCommand(s, j, cmd, "process "+expected.String()+" event not received in time")
		}
	}
}

// expectedState returns the process state that a command is waiting for.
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

// isInProgress reports whether the target node has reported that the process is starting or stopping as the
// command requires.
func (c *Core) isInProgress(s *sequencer, cmd *command) bool {
	info := cmd.proc.infos[cmd.node]
	if info == nil {
		return false
	}
	if s == &c.stopper {
		return info.State == process.Stopping
	}
	return info.State.IsRunning()
}

// failCommand ends a command that has failed. A failed stop forces the state STOPPED. A failed start is retried
// on another node if it never began, and otherwise forces the state FATAL unless the process is RUNNING. A
// start does not count as failed if the process is already up on another node.
func (c *Core) failCommand(s *sequencer, j *job, cmd *command, reason string) {
	j.current = without(j.current, cmd)
	if s == &c.stopper {
		c.forceState(cmd.proc, process.Stopped, reason)
		return
	}
	if cmd.proc.state.IsRunning() && !cmd.proc.runsOn(cmd.node) {
		return
	}
	if !cmd.hasStarted {
		c.retryOnOtherNode(j, cmd, reason)
		return
	}
	if cmd.proc.state != process.Running {
		c.forceState(cmd.proc, process.Fatal, reason)
	}
	c.applyStartingFailure(j, cmd)
}

// notifyJobs passes a change of a process on a node to the current commands. It reports whether the change made
// a start fail.
func (c *Core) notifyJobs(p *proc, n *node) (failed bool) {
	for _, j := range c.starter.current {
		for _, cmd := range matching(j.current, func(cmd *command) bool { return cmd.proc == p }) {
			if cmd.node == n {
				failed = c.updateStart(j, cmd) || failed
			}
		}
	}
	for _, j := range c.stopper.current {
		j.current = slices.DeleteFunc(j.current, func(cmd *command) bool {
			return cmd.proc == p && cmd.node == n && c.updateStop(cmd)
		})
	}
	c.stopLateStart(p, n)
	return failed
}

// loseCommands ends the commands for which isLost is true, because their node or process is gone and no event
// will arrive. This counts as a starting failure and not as a running failure. However, if the start was
// repairing a running failure, that failure is recorded again.
func (c *Core) loseCommands(isLost func(*command) bool) {
	for _, s := range []*sequencer{&c.starter, &c.stopper} {
		for _, j := range s.current {
			for _, cmd := range slices.Clone(j.current) {
				if !isLost(cmd) {
					continue
				}
				j.current = without(j.current, cmd)
				c.clearLoss(cmd.proc)
				switch {
				case s == &c.stopper:
				case cmd.cause.Kind == ByFailure:
					c.recordLoss(cmd.proc)
				default:
					c.applyStartingFailure(j, cmd)
				}
			}
		}
	}
}

// relocateStarts retries on other nodes the starts that were in progress on a lost node. Supvisors treats them
// as starting failures instead.
func (c *Core) relocateStarts(gone *node) {
	for _, j := range c.starter.current {
		for _, cmd := range slices.Clone(j.current) {
			if cmd.node == gone && (cmd.isOrderedHere || !cmd.hasStarted) {
				c.clearLoss(cmd.proc)
				c.retryOnOtherNode(j, cmd, "the instance was lost")
			}
		}
	}
}

// loseJobs relocates or ends the commands that target lost nodes. It then drops the losses that jobs already
// cover: processes that are about to start on any node, or that were about to stop on a lost node. A stop on
// another node does not cover a loss, because it may concern only a duplicate.
func (c *Core) loseJobs(gone []*node) {
	for _, n := range gone {
		c.recordMissedStops(n)
		c.moveTogether(n)
		c.relocateStarts(n)
		c.loseCommands(func(cmd *command) bool { return cmd.node == n })
	}
	if len(c.lost) == 0 {
		return
	}
	for _, j := range c.starter.current {
		c.repeatLostStarts(j)
	}
	for _, s := range []*sequencer{&c.starter, &c.stopper} {
		for j := range s.jobs() {
			for cmd := range j.commands() {
				if s == &c.starter || slices.Contains(gone, cmd.node) {
					c.clearLoss(cmd.proc)
				}
			}
		}
	}
}
