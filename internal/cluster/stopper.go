package cluster

import (
	"cmp"
	"iter"
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// stop is the stop of one process on one node.
type stop struct {
	delivery
	proc  *proc
	cause Cause
	// respectsLock is true for a stop that must wait while the application holds an update lock on the node.
	// Automatic stops and application restarts wait, but a user's stop does not.
	respectsLock bool
	// waitsForLock is true while the stop is waiting for the update lock to be released.
	waitsForLock bool
	// isFinal is true if a user has asked that the process stay down. A later start withdraws such a stop.
	isFinal bool
}

// stopJob stops processes of one application, in descending order of their stop_sequence. The stop of a dependent
// begins no later than that of its dependency.
type stopJob struct {
	app *application
	// planned holds the stops that have not begun, keyed by stop_sequence.
	planned map[int][]*stop
	current []*stop
	// hasBegun is true once the job has had its turn among the applications.
	hasBegun bool
}

// stops yields the stops in progress, followed by the planned ones in ascending order.
func (j *stopJob) stops() iter.Seq[*stop] {
	return func(yield func(*stop) bool) {
		for _, s := range j.current {
			if !yield(s) {
				return
			}
		}
		for _, seq := range sortedKeys(j.planned) {
			for _, s := range j.planned[seq] {
				if !yield(s) {
					return
				}
			}
		}
	}
}

// stopOf returns a stop of the process, or nil. The receiver may be nil.
func (j *stopJob) stopOf(p *proc) *stop {
	if j == nil {
		return nil
	}
	for _, list := range [][]*stop{j.current, j.planned[p.rules.StopSequence]} {
		if i := slices.IndexFunc(list, func(s *stop) bool { return s.proc == p }); i >= 0 {
			return list[i]
		}
	}
	return nil
}

// add plans a stop, unless the job has one for the same process and node. The two are then merged.
func (j *stopJob) add(s *stop) {
	seq := s.proc.rules.StopSequence
	for _, list := range [][]*stop{j.current, j.planned[seq]} {
		for _, other := range list {
			if other.proc == s.proc && other.node == s.node {
				other.respectsLock = other.respectsLock && s.respectsLock
				if s.cause.isUser() {
					other.cause = s.cause
					other.isFinal = s.isFinal
				}
				return
			}
		}
	}
	j.planned[seq] = append(j.planned[seq], s)
}

// drop removes the stops for which isDropped is true.
func (j *stopJob) drop(isDropped func(*stop) bool) {
	j.current = slices.DeleteFunc(j.current, isDropped)
	for seq, list := range j.planned {
		j.planned[seq] = slices.DeleteFunc(list, isDropped)
		if len(j.planned[seq]) == 0 {
			delete(j.planned, seq)
		}
	}
}

// takePlanned removes the planned stops of a process, and returns them.
func (j *stopJob) takePlanned(p *proc) (taken []*stop) {
	for _, seq := range sortedKeys(j.planned) {
		taken = append(taken, matching(j.planned[seq], func(s *stop) bool { return s.proc == p })...)
	}
	j.drop(func(s *stop) bool { return slices.Contains(taken, s) })
	return taken
}

// stopper holds the stop jobs of the local node.
type stopper struct {
	jobs []*stopJob // jobs is sorted in descending order of stop_sequence, and then by age.
}

func (s *stopper) isBusy() bool { return len(s.jobs) > 0 }

// size returns how many stops are planned or in progress.
func (s *stopper) size() (count int) {
	for _, j := range s.jobs {
		count += len(j.current)
		for _, list := range j.planned {
			count += len(list)
		}
	}
	return count
}

// findCurrent returns the stops in progress for which f is true in a new slice.
func (s *stopper) findCurrent(f func(*stop) bool) (found []*stop) {
	for _, j := range s.jobs {
		found = append(found, matching(j.current, f)...)
	}
	return found
}

// jobOf returns the job of an application, which it creates if necessary.
func (s *stopper) jobOf(app *application) *stopJob {
	if app.stopJob == nil {
		app.stopJob = &stopJob{app: app, planned: map[int][]*stop{}}
		s.jobs = append(s.jobs, app.stopJob)
		slices.SortStableFunc(s.jobs, func(a, b *stopJob) int {
			return cmp.Compare(b.app.rules.StopSequence, a.app.rules.StopSequence)
		})
	}
	return app.stopJob
}

func (s *stopper) removeJob(j *stopJob) {
	j.app.stopJob = nil
	s.jobs = without(s.jobs, j)
}

// end removes a stop that is in progress.
func (s *stop) end() {
	j := s.proc.app.stopJob
	j.current = without(j.current, s)
}

// stopApplications plans the stop of all running processes in the cluster.
func (c *Core) stopApplications() {
	for _, app := range c.apps {
		c.stopApplication(app, false, Cause{Kind: BySequence})
	}
}

// stopApplication plans the stop sequence of an application on all nodes. If respectsLock is true, the stops
// wait for update locks.
func (c *Core) stopApplication(app *application, respectsLock bool, cause Cause) {
	for _, p := range app.procs {
		// The Master would start a replica again.
		if !p.isReplica || c.state().isClosing() {
			c.stopProcess(p, nil, respectsLock, cause)
		}
	}
}

// stopProcess plans the stop of one process on the given nodes, or on all nodes if on is nil. If respectsLock
// is true, the stops wait for update locks. A user's stop must have been recorded before.
func (c *Core) stopProcess(p *proc, on []*node, respectsLock bool, cause Cause) {
	for _, n := range p.running {
		if on == nil || slices.Contains(on, n) {
			c.stopper.jobOf(p.app).add(&stop{
				delivery:     delivery{node: n},
				proc:         p,
				cause:        cause,
				respectsLock: respectsLock,
				isFinal:      cause.isUser() && c.isStoppedByUser(p),
			})
		}
	}
}

// advanceStops runs the stop jobs until they have to wait for events. It reports whether a job has finished.
func (c *Core) advanceStops() (hasFinished bool) {
	c.beginStopsOfReplicaDependents()
	for _, j := range slices.Clone(c.stopper.jobs) {
		j.drop(c.isStopWithdrawn)
		j.hasBegun = j.hasBegun || !c.awaitsOtherStops(j)
		for j.hasBegun && len(j.current) == 0 && len(j.planned) > 0 {
			seq := slices.Max(sortedKeys(j.planned))
			for len(j.planned[seq]) > 0 { // Each stop may take those of its dependents from the list.
				s := j.planned[seq][0]
				j.planned[seq] = j.planned[seq][1:]
				c.beginStop(j, s)
			}
			delete(j.planned, seq)
		}
		if len(j.current)+len(j.planned) == 0 {
			c.stopper.removeJob(j)
			hasFinished = true
		}
	}
	return hasFinished
}

// isStopWithdrawn reports whether a user has started the process again before the order for its stop was sent.
func (c *Core) isStopWithdrawn(s *stop) bool {
	isOrdered := (!s.deadline.IsZero() && !s.waitsForLock) || s.proc.state == process.Stopping
	return s.isFinal && !isOrdered && !c.isStoppedByUser(s.proc)
}

// awaitsOtherStops reports whether a job has to wait for an application with a higher stop_sequence. A job waits only
// for stops that have the same kind of cause and do not wait for an update lock. A user's restart never waits.
func (c *Core) awaitsOtherStops(j *stopJob) bool {
	for _, other := range c.stopper.jobs {
		if other.app.rules.StopSequence <= j.app.rules.StopSequence {
			break
		}
		i := slices.IndexFunc(other.current, func(s *stop) bool { return !s.waitsForLock })
		if i >= 0 && j.isOrderedAfter(other.current[i].cause.Kind) {
			return true
		}
	}
	return false
}

// isOrderedAfter reports whether all stops of the job have the given cause, and none belongs to a user's restart.
func (j *stopJob) isOrderedAfter(kind CauseKind) bool {
	for s := range j.stops() {
		if s.cause.Kind != kind || (kind == ByRequest && s.proc.ticket != nil) {
			return false
		}
	}
	return true
}

// beginStop stops one process. The job also waits for a process that is already STOPPING, but sends it a stop order
// only if its node would restart it.
func (c *Core) beginStop(j *stopJob, s *stop) {
	info := s.proc.infos[s.node]
	if info.isDown() {
		return
	}
	c.beginStopsOfDependents(info)
	j.current = append(j.current, s)
	switch {
	case info.State == process.Stopping && !info.isRestarting():
	case s.isLocked():
		c.waitForLock(s)
	default:
		c.orderStop(s)
	}
	if info.State == process.Stopping {
		c.updateStop(s)
	}
}

func (c *Core) orderStop(s *stop) {
	s.waitsForLock = false
	if !c.acquireOrderSlot(&s.delivery) {
		return
	}
	o := Order{
		Action:   StopProcess,
		Namespec: s.proc.ns,
		Again:    s.proc.isAboutToRestart(),
		Until:    c.self.monotonicAt(s.deadline),
		Cause:    s.cause,
	}
	if c.isStoppedByUser(s.proc) {
		o.Stop = new(c.findStopRecord(s.proc))
	}
	c.sendOrder(s.node, o)
}

// isAboutToRestart reports whether the local node starts the process again once it has stopped.
func (p *proc) isAboutToRestart() bool { return p.ticket != nil && p.ticket.AwaitsStop }

// isLocked reports whether a stop has to wait until the application releases its update lock on the node.
func (s *stop) isLocked() bool { return s.respectsLock && s.node.holdsUpdateLock(s.proc.app.name) }

func (c *Core) waitForLock(s *stop) {
	s.waitsForLock = true
	s.deadline = c.cfg.lockDeadline(c.now)
	c.log(Info, "stop of %s on %s waits: application %s holds an update lock", s.proc.ns, s.node, s.proc.app.name)
}

// resumeUnlockedStops sends the orders of the stops that were waiting for an update lock, once the lock is released or
// the stop may ignore it.
func (c *Core) resumeUnlockedStops() {
	for _, s := range c.stopper.findCurrent(func(s *stop) bool { return s.waitsForLock && !s.isLocked() }) {
		c.orderStop(s)
	}
}

// updateStop advances a stop after its process has changed, and reports whether the stop is complete.
func (c *Core) updateStop(s *stop) bool {
	info := s.proc.infos[s.node]
	if info.isRestarting() && (s.waitsForLock || s.isQueued) {
		return false // The node will restart the process, so the stop order is still needed.
	}
	if info.State.IsStopped() {
		return true
	}
	if info.State == process.Stopping {
		s.waitsForLock = false
		s.isQueued = false // The process is stopping without this order.
		s.deadline = c.now.Add(info.stopTime() + orderMargin)
		if info.WaitsForOthers {
			s.deadline = noDeadline
		}
	}
	return false
}

// expireStops ends the stops whose deadline has passed.
func (c *Core) expireStops() {
	for _, s := range c.stopper.findCurrent(func(s *stop) bool { return s.isOverdue(c.now) }) {
		if s.waitsForLock {
			c.log(Warn, "process %s on %s: its application still holds an update lock", s.proc.ns, s.node)
			s.end()
			continue
		}
		expected := process.Stopping
		if s.isInProgress() {
			expected = process.Stopped
		}
		c.log(Warn, "process %s on %s: no %s event in time", s.proc.ns, s.node, expected)
		c.failStop(s, describeTimeout(expected))
	}
}

// isInProgress reports whether the node has reported that the process is stopping.
func (s *stop) isInProgress() bool {
	info := s.proc.infos[s.node]
	return info != nil && info.State == process.Stopping
}

// failStop ends a stop that has failed, and forces the state STOPPED.
func (c *Core) failStop(s *stop, reason string) {
	s.end()
	c.forceState(s.proc, process.Stopped, reason)
}
