package cluster

import (
	"cmp"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/process"
)

// A restart stores that its replicas should run, and then only stops their children. The Master starts them again like
// any replica that is down, so no replica stays stopped if the client, the accepting node or the Master is lost.
//
// A restart in turn has stages, and each begins when the replicas of the previous one serve. The first stage has all
// replicas that are not RUNNING. Then each program has a stage for its unhealthy replicas, and finally one for those
// that serve. The stages of a program come after those of its dependencies. Within a stage, the program's budget sets
// the pace.

// unreachableTimeout is how long a restart waits for a node to which the Master cannot send orders. The timeout leaves
// time to elect a Master that reaches the node.
const unreachableTimeout = 60 * time.Second

// replicaRestart decides when a ControlReplicas request with VerbRestart stops each replica.
type replicaRestart struct {
	scheduler *replicaScheduler
	control   *control
	claimant  *claimant
	targets   map[controlledID]*restartTarget
	// earlier holds all copies of the selected programs as they were when the request arrived, including surplus ones.
	// Its keys always name the node.
	earlier   map[controlledID]ReplicaView
	lockWaits lockWaits
	spares    requestedSpares
	// trials has an entry for each program to which the restart brings changed secrets.
	trials []*secretsTrial
	// childSoaks has an entry for each new child that has been RUNNING, if the request has a Soak.
	childSoaks []*childSoak
	// records holds the stored restarts that the request has begun. They get their clocks when they are written.
	records []settings.Record
	// haltReason is a clause that says why the restart stops no further replica, or "".
	haltReason string
}

// restartTarget is the state of one replica in a restart.
type restartTarget struct {
	// layout, replica and view describe the replica at the last call of advance.
	layout  *layout
	replica *replica
	view    ReplicaView
	// isOld is true while the replica has a child that the restart has to replace.
	isOld bool
	// needsRun is true for a running manual task until the restart has asked for the next run.
	needsRun bool
	// delay is a clause that says why that child still runs. isSkipped is true if the restart leaves it running.
	delay     string
	isSkipped bool
	// failedSpare is the last state of the replica's spare, if its failure has halted the restart.
	failedSpare *ProcessInfo
	// unreachableSince is the time at which the restart found that the Master cannot send orders to the node of the old
	// child. It is zero while the Master can.
	unreachableSince time.Time
	// isOrdered is true once the restart has ordered the stop. worth does not change after that.
	isOrdered bool
	worth     worth
	// wasRunning is true once a new child has been RUNNING. hasFailedStart is true if a new child failed before that
	// point, and hasCrashed is true if a new child failed afterwards.
	wasRunning, hasFailedStart, hasCrashed bool
}

// selectServices narrows the selections of a restart in turn. Where the request names only the application of a
// program, the restart concerns neither jobs nor stopped replicas.
func (s *replicaScheduler) selectServices(names []process.Namespec, selections []selection) []selection {
	isNamed := map[process.Namespec]bool{}
	for _, name := range names {
		for _, p := range s.programsNamed(name) {
			isNamed[p.name] = isNamed[p.name] || !name.WholeGroup()
		}
	}
	var services []selection
	for _, sel := range selections {
		if !isNamed[sel.program] {
			if s.layoutOf(sel.program).options.IsJob {
				continue
			}
			sel.skipsStopped = true
			sel.lingering = nil
		}
		services = append(services, sel)
	}
	return services
}

// replicaKeys returns the keys of the selected replicas. Unlike the key of their program, they affect no other replica.
func (s *replicaScheduler) replicaKeys(l *layout, sel selection) (keys []settings.Key) {
	for _, v := range matching(l.view.RegularReplicas(), sel.has) {
		if !l.isOnEachNode() {
			keys = append(keys, runKey(l.name, indexSuffix(v.Index)))
		} else if n := s.byID[v.Identifier]; n != nil {
			keys = append(keys, runKey(l.name, nodeSuffix(n)))
		}
	}
	return keys
}

func newReplicaRestart(s *replicaScheduler, ctl *control, c *claimant) *replicaRestart {
	r := &replicaRestart{
		scheduler: s,
		control:   ctl,
		claimant:  c,
		targets:   map[controlledID]*restartTarget{},
		lockWaits: lockWaits{},
		spares:    newRequestedSpares(s, c, ctl.IsForced),
	}
	for id, v := range ctl.before {
		r.targets[id] = &restartTarget{needsRun: v.IsRunningTask}
	}
	for _, sel := range ctl.selections {
		l := s.layoutOf(sel.program)
		for _, v := range matching(l.view.RegularReplicas(), sel.has) {
			r.openTrial(l, ctl.before[l.controlledID(v)])
		}
	}
	return r
}

// noteEarlierCopies remembers the copies that exist when a user's request arrives.
func (r *replicaRestart) noteEarlierCopies() {
	r.earlier = map[controlledID]ReplicaView{}
	for _, sel := range r.control.selections {
		p := r.scheduler.layoutOf(sel.program).view
		for _, v := range slices.Concat(p.Replicas, p.Surplus) {
			r.earlier[controlledID{name: v.Name, node: v.Identifier}] = v
		}
	}
}

// advance orders the stops that are due, and extends the timeout in state while the restart waits for an update lock.
func (r *replicaRestart) advance(state *requestState) {
	targets := r.spareUnreachable(r.observe())
	if r.requestRuns(targets) {
		state.isWaiting = true // The views do not show the new starts yet.
		return
	}
	if r.control.InTurn {
		r.advanceTrials(targets, state)
		r.advanceChildSoaks(targets, state)
		r.stopInTurn(targets)
		r.spares.awaitRemoval(state)
		return
	}
	s := r.scheduler
	for _, t := range matching(targets, func(t *restartTarget) bool { return t.isOld }) {
		n := t.replica.holder().node
		lock := lockFree
		if r.control.respectsLocks && !t.isOrdered {
			lock = s.awaitLock(r.lockWaits, t.layout.program, n)
		}
		if lock == lockFree {
			r.stop(t)
			continue
		}
		t.delay = "its application holds an update lock on " + t.view.Nick
		t.isSkipped = lock == lockOverdue
		state.needs = max(state.needs, s.core.currentTime().Sub(r.lockWaits[n]))
	}
}

// observe updates the targets whose replicas still exist, and returns them in the order of the request.
func (r *replicaRestart) observe() (targets []*restartTarget) {
	s := r.scheduler
	for _, sel := range r.control.selections {
		l := s.layoutOf(sel.program)
		if l == nil {
			continue
		}
		for _, v := range matching(l.view.RegularReplicas(), sel.has) {
			id := l.controlledID(v)
			current := l.byID[copyID{node: s.byID[id.node], name: v.Name.Process}]
			if current == nil {
				continue
			}
			if !isSameRun(r.control.before[id], v) && r.hasOldChild(l, current, v) {
				r.adoptOldChild(id, v)
			}
			t := r.targets[id]
			if t == nil {
				continue
			}
			t.layout = l
			t.replica = current
			t.update(r.control.before[id], v)
			targets = append(targets, t)
		}
	}
	return targets
}

// hasOldChild reports whether the child of a replica already ran when the request arrived, or began without knowing of
// the restart. v is the view of the replica.
func (r *replicaRestart) hasOldChild(l *layout, current *replica, v ReplicaView) bool {
	return isSameRun(r.earlier[controlledID{name: v.Name, node: v.Identifier}], v) || r.isMissedBy(l, current)
}

// adoptOldChild makes the restart replace an old child that has become a replica since the request arrived. For
// example, its node was reserved or on the other side of a partition, or a scale has raised the count again.
func (r *replicaRestart) adoptOldChild(id controlledID, v ReplicaView) {
	needsRun := v.IsRunningTask
	if t := r.targets[id]; t != nil {
		needsRun = t.needsRun // A restart asks for at most one run of each replica.
	}
	r.control.before[id] = v
	r.targets[id] = &restartTarget{needsRun: needsRun}
}

// spareUnreachable abandons the restart of each old child whose node the Master has been unable to send orders to for
// unreachableTimeout. It returns the other targets. Without this timeout, the request would wait for as long as those
// replicas may need to start. A hidden node is abandoned at once, because no election would bring it within reach.
func (r *replicaRestart) spareUnreachable(targets []*restartTarget) (others []*restartTarget) {
	s := r.scheduler
	for _, t := range targets {
		reason := ""
		if t.isOld {
			reason = s.explainNoOrders(t.replica.holder().node)
		}
		if reason == "" {
			t.unreachableSince = noDeadline
			others = append(others, t)
			continue
		}
		t.unreachableSince = earliest(t.unreachableSince, s.core.currentTime())
		if end := t.unreachableSince.Add(unreachableTimeout); end.After(s.core.currentTime()) && !t.view.isHidden {
			s.wake(t.layout.program, end)
			others = append(others, t)
			continue
		}
		t.delay = reason
		t.isSkipped = true
	}
	return others
}

func (t *restartTarget) update(before, now ReplicaView) {
	t.view = now
	t.isOld = isSameRun(before, now)
	t.isSkipped = false
	if !t.isOrdered {
		t.worth = t.replica.worth()
	}
	switch info := now.Info; {
	case t.isOld || info == nil || info.Job:
	case info.State == process.Running:
		t.wasRunning = true
	case info.State == process.Backoff || info.crashed() || info.isGivenUp():
		t.hasFailedStart = !t.wasRunning
		t.hasCrashed = t.wasRunning
	}
}

// hasFailedGate reports whether a new child has not served the page that its predecessor served.
func (t *restartTarget) hasFailedGate() bool { return !t.isOld && t.view.Gate().HasFailed }

// isSameRun reports whether a replica still runs the child that it had before.
func isSameRun(before, now ReplicaView) bool {
	return before.Info != nil && now.Info != nil && before.Identifier == now.Identifier && !now.Info.Replica.IsLeaving &&
		now.Info.State.IsRunning() && now.Info.PID != 0 && now.Info.PID == before.Info.PID
}

// stop orders the stop of the old child. It repeats an order that has failed or timed out.
func (r *replicaRestart) stop(t *restartTarget) {
	h := t.replica.holder()
	if reason := r.scheduler.confirmOrders(h.node, nil); reason != "" {
		t.delay = reason
		return
	}
	order := Order{Action: StopReplica, Cause: Cause{Kind: ByRequest, By: r.control.by}}
	if r.control.ChecksPages {
		order.Succession = t.layout.successionOf(h, r.control.IsForced)
	}
	isSent := r.scheduler.orderReplica(t.layout, h, order, 0)
	t.isOrdered = t.isOrdered || isSent
	t.delay = "it has not stopped on " + t.view.Nick
	if refused := t.layout.refusals[h.node]; refused.action == StopReplica {
		t.delay += ": " + refused.reason
	}
}

// stopInTurn stops the replicas whose turn has come. It holds claims only for them and for those that are not back.
func (r *replicaRestart) stopInTurn(targets []*restartTarget) {
	s := r.scheduler
	var waiting, underWay []*restartTarget
	for _, t := range targets {
		switch {
		case t.isOld && !t.isOrdered:
			waiting = append(waiting, t)
		case t.isOld:
			r.stop(t)
			underWay = append(underWay, t)
		case t.view.IsStopped, !t.isOrdered && t.view.Info != nil && t.view.Info.WaitsForOthers:
			// A replica that waits for a dependency may need a later stage of this restart.
		case t.layout.isManualTask && !s.mayStillChange(t.view): // The result of one run says nothing about the others.
		case t.hasFailedGate():
			r.haltReason = cmp.Or(r.haltReason, "the restart of "+t.view.Name.String()+" has failed")
		case !t.hasCrashed && t.view.Gate().IsTolerated():
		case !t.hasCrashed && (s.mayStillChange(t.view) || t.view.IsUnhealthy() || t.view.CheckFailure != ""):
			underWay = append(underWay, t)
		case t.hasCrashed, t.view.Progress == ReplicaStuck && (t.isOrdered || t.view.Info != nil):
			r.haltReason = cmp.Or(r.haltReason, "the restart of "+t.view.Name.String()+" has failed")
		}
	}
	due := r.chooseDue(waiting, underWay)
	active := map[process.Namespec][]*restartTarget{}
	for _, t := range slices.Concat(due, underWay) {
		active[t.view.Name] = append(active[t.view.Name], t)
	}
	s.releaseMatching(r.claimant, func(c *ownClaim) bool {
		return !slices.ContainsFunc(active[c.replicaName()], func(t *restartTarget) bool {
			return s.claimedReplica(t.layout, c.StopClaim) == t.replica
		})
	})
	for _, t := range due {
		t.delay = s.claimStop(r.claimant, t.layout, t.replica)
		if t.delay == "" {
			r.stop(t)
		}
	}
	if r.haltReason != "" {
		for _, t := range waiting {
			t.delay = r.haltReason
			t.isSkipped = true
		}
		waiting = nil
	}
	r.spares.keepFor(slices.Concat(waiting, underWay))
}

// chooseDue returns the waiting replicas whose stops may be claimed now, and notes the delay of the others. It halts
// the restart if waiting would not help.
func (r *replicaRestart) chooseDue(waiting, underWay []*restartTarget) []*restartTarget {
	for _, t := range waiting {
		t.delay = r.explainNoStart(t)
	}
	ready := matching(waiting, func(t *restartTarget) bool { return t.delay == "" })
	if len(ready) == 0 || r.haltReason != "" {
		return nil
	}
	next := slices.MinFunc(withoutDependents(ready),
		func(a, b *restartTarget) int { return cmp.Compare(a.worth, b.worth) })
	awaited := next
	if len(underWay) > 0 {
		awaited = underWay[0]
	}
	delay := "its turn comes when " + awaited.view.Name.String() + " serves again"
	for _, t := range ready {
		t.delay = delay
	}
	if slices.ContainsFunc(waiting, r.isCatchingUp) {
		return nil // The order must not depend on which node is the first to store the records of the request.
	}
	stage := matching(ready, next.sharesStage)
	if next.worth == worthNothing {
		return stage
	}
	for _, t := range underWay {
		if !t.isOrdered || t.hasFailedStart || t.wasRunning || !next.sharesStage(t) {
			return nil // The replica belongs to an earlier stage, or may be about to fail.
		}
	}
	if slices.ContainsFunc(r.trials, (*secretsTrial).isSoaking) {
		for _, t := range ready {
			t.delay = "its turn comes when the changed secrets have passed their soak"
		}
		return nil
	}
	if slices.ContainsFunc(r.childSoaks, (*childSoak).isSoaking) {
		return nil
	}
	if r.awaitsSpare(next) {
		return nil
	}
	b := r.scheduler.budgetFor(next.layout, forRequest)
	if found := b.check(next.replica); found.isLasting && len(underWay) == 0 {
		r.haltReason = next.view.Name.String() + " must not stop: " + found.reason +
			". To accept an outage, use stop and then start, or restart " + next.view.Name.Group + ":*"
		return nil
	}
	limit := b.limit
	if r.needsSoak(next.layout) {
		limit = min(limit, 1)
		// Repeating a halted restart must not cost a further replica, so the one with the latest secrets goes first.
		stage = []*restartTarget{slices.MaxFunc(stage, compareSecrets)}
	} else if r.needsFirstChildSoak(next.layout) {
		limit = min(limit, 1)
		stage = []*restartTarget{slices.MaxFunc(stage, compareStarts)} // The youngest child may be the one that has failed.
	}
	return stage[:min(len(stage), max(limit-len(underWay), 0))]
}

// withoutDependents omits the RUNNING targets that depend on a target of another program. If the dependencies form a
// cycle that leaves nothing, it returns all targets.
func withoutDependents(targets []*restartTarget) []*restartTarget {
	isDependent := map[*layout]bool{}
	for _, t := range targets {
		if _, isKnown := isDependent[t.layout]; !isKnown && t.view.Info.DependsOn != "" {
			isDependent[t.layout] = slices.ContainsFunc(targets, func(other *restartTarget) bool {
				return other.layout != t.layout && t.view.Info.dependsOn(other.view.Info)
			})
		}
	}
	rest := matching(targets, func(t *restartTarget) bool { return t.worth == worthNothing || !isDependent[t.layout] })
	if len(rest) == 0 {
		return targets
	}
	return rest
}

// compareSecrets orders two old children by the age of their secrets.
func compareSecrets(a, b *restartTarget) int {
	return cmp.Compare(a.view.Info.Replica.SecretsClock, b.view.Info.Replica.SecretsClock)
}

// awaitsSpare reports whether a replica must wait for its spare before stopping. If the spare has failed, awaitsSpare
// halts the restart, unless the restart is forced.
func (r *replicaRestart) awaitsSpare(t *restartTarget) bool {
	delay, failure := r.spares.require(t.layout, t.replica, t.replica.holder().node)
	switch {
	case failure == "" || r.control.IsForced:
	case t.layout.spare.holder().gate().IsWithheld:
		r.haltReason = failure + ". " + gateRemedy
	default:
		r.haltReason = failure + ". " + forceRemedy
		t.failedSpare = t.layout.spare.holder().info
	}
	t.delay = cmp.Or(delay, t.delay)
	return delay != "" || failure != ""
}

func (t *restartTarget) sharesStage(other *restartTarget) bool {
	return t.worth == other.worth && (t.worth == worthNothing || t.layout == other.layout)
}

func (r *replicaRestart) isCatchingUp(t *restartTarget) bool {
	n := t.replica.holder().node
	return t.layout.isBehind(n) && !r.scheduler.isCatchUpOverdue(t.layout, n)
}

// explainNoStart returns why the Master would not start a replica again if it stopped now, or "".
func (r *replicaRestart) explainNoStart(t *restartTarget) string {
	n := t.replica.holder().node
	switch offer := t.layout.offers[n]; {
	case r.scheduler.explainNoOrders(n) != "":
		return r.scheduler.explainNoOrders(n)
	case t.layout.isBehind(n):
		return t.view.Nick + " has not caught up with the cluster"
	case offer != nil && offer.IsDisabled:
		return "its program is disabled on " + t.view.Nick
	}
	return ""
}

// assess returns the view of a replica with the progress of its restart.
func (r *replicaRestart) assess(id controlledID, v ReplicaView) ReplicaView {
	if soaked, isSoaked := r.assessSoak(r.targets[id], v); isSoaked {
		return soaked
	}
	switch t := r.targets[id]; {
	case t == nil:
	case t.isOld && t.isOrdered && !t.isSkipped:
		v.Progress = ReplicaChanging
		v.Reason = t.delay
	case t.isOld:
		v.Progress = ReplicaChanging
		if t.isSkipped {
			v.Progress = ReplicaStuck
		}
		v.Reason = "it was not restarted, because " + t.delay
		v.FailedTwin = t.failedSpare
	case t.hasFailedGate() && v.Progress == ReplicaReady:
		v.Progress = ReplicaStuck
		v.Reason = v.Gate().Reason + ". " + gateRemedy
	case !r.control.InTurn:
	case t.hasCrashed && v.Progress != ReplicaStuck:
		v.Progress = ReplicaStuck
		v.Reason = "it has crashed after its restart"
	case v.Progress == ReplicaStuck && t.isOrdered && r.spares.stages[t.layout.name] == spareServing:
		v.FailedTwin = v.Info
	case v.IsUnhealthy() && !v.Gate().IsTolerated():
		v.Progress = ReplicaChanging
		v.Reason = "it is unhealthy after its restart: " + v.Info.Unhealthy
	case v.CheckFailure != "":
		v.Progress = ReplicaChanging
		v.Reason = "it fails its health check after its restart: " + v.CheckFailure
	}
	return v
}
