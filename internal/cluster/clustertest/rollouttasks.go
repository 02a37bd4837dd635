package clustertest

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// This file simulates the roll-out tasks of the real driver in internal/apps/deploy.

var errCancelled = errors.New("the task was cancelled")

// trial monitors the health of processes after a version change, like the supervisor package does in the real
// daemon.
type trial struct {
	startedAt time.Duration
	isLenient bool
	// isOpen is true once the task Try has succeeded. A later failure is reported through Core.ProcessFailed.
	isOpen    bool
	needsSoak bool
	watched   []watchedChild
	// failing describes the failures of tolerated processes, which cause no rollback.
	failing []string
	err     error
}

type watchedChild struct {
	*child
	isTolerated bool
}

func (t *trial) watch(ch *child, isTolerated bool) {
	if !slices.ContainsFunc(t.watched, func(w watchedChild) bool { return w.child == ch }) {
		t.watched = append(t.watched, watchedChild{child: ch, isTolerated: isTolerated})
		t.needsSoak = true
	}
}

// allRunning reports whether every watched process has reached the state RUNNING.
func (t *trial) allRunning() bool {
	return !slices.ContainsFunc(t.watched, func(w watchedChild) bool { return w.info.State != process.Running })
}

func (ch *child) name() string { return ch.info.Namespec().String() }

func (ch *child) hasFailed() bool {
	return ch.info.State == process.Fatal || ch.info.State == process.Exited
}

// watchTrial checks the watched processes for failures. It stops watching a process that a request has stopped.
func (d *rolloutNode) watchTrial() {
	t := d.trial
	if t == nil {
		return
	}
	t.watched = slices.DeleteFunc(t.watched, func(w watchedChild) bool {
		if w.hasFailed() {
			err := fmt.Errorf("%s is %s on %s", w.name(), w.info.State, d.label)
			if w.isTolerated {
				t.failing = append(t.failing, err.Error())
			} else {
				t.err = cmp.Or(t.err, err)
			}
		}
		return w.info.State.IsStopped() && !w.info.WillRestart
	})
	if t.isOpen && t.err != nil {
		t.isOpen = false
		d.dispatch(func(c *rollout.Core) { c.ProcessFailed(d.latest.Subject, d.latest.ID, t.err) })
	}
}

// isInterrupted reports whether the trial must end early, because its task was cancelled or a process has
// failed.
func (d *rolloutNode) isInterrupted() bool {
	return d.isCancelled || d.trial.err != nil && !d.trial.isLenient
}

func (d *rolloutDriver) runTask(r *routine, task rollout.Task) rollout.Outcome {
	switch task.Action {
	case rollout.Try:
		return rollout.Outcome{Err: d.try(r, task)}
	case rollout.Launch:
		return d.launchMissing(r, &task.Rollout)
	case rollout.Confirm:
		return d.confirm(r, &task.Rollout)
	case rollout.Rollback:
		return rollout.Outcome{Err: d.rollBack(r, task)}
	case rollout.Adopt:
		d.adopt(r, task)
	}
	outcome := rollout.Outcome{Retained: task.Inventory.Retained}
	if task.Action == rollout.Commit && d.trial != nil {
		outcome.Failing = d.trial.failing
	}
	d.trial = nil
	return outcome
}

func (d *rolloutDriver) try(r *routine, task rollout.Task) error {
	before := d.inUse
	d.ran = d.runningHere()
	d.trial = &trial{startedAt: d.w.now}
	d.changeVersion(r, task.Version, d.ran)
	if !d.isInterrupted() {
		d.startReplacements(r, before, d.ran)
		d.includeStarted(&task.Rollout)
	}
	err := d.soak(r, task.Rollout.Soak)
	d.trial.isOpen = err == nil
	return err
}

func (d *rolloutDriver) confirm(r *routine, ro *rollout.Rollout) rollout.Outcome {
	// The node was restarted after it switched versions, so it needs a new trial.
	if d.trial == nil {
		d.trial = &trial{isOpen: true}
	}
	d.includeStarted(ro)
	err := d.soak(r, ro.Soak)
	return rollout.Outcome{Err: err, Failing: d.trial.failing}
}

func (d *rolloutDriver) rollBack(r *routine, task rollout.Task) error {
	before := d.inUse
	ran := d.ran
	ranInTrial := d.runningHere()
	if ran == nil {
		ran = ranInTrial
	}
	d.ran = nil
	d.trial = &trial{isLenient: true}
	d.changeVersion(r, task.Version, ran)
	if d.rollouts.Ready() {
		restore := cluster.StartMissing{Node: d.label}
		for _, ch := range d.children() {
			if ch.info.State.IsStopped() && ran[ch.name()] && slices.Contains(before.names, ch.name()) {
				restore.Scope = append(restore.Scope, ch.name())
			}
		}
		d.askMasterToStart(r, restore)
		if task.Rollout.Phase != rollout.RollingBack {
			d.startReplacements(r, before, ranInTrial)
		}
	}
	return d.soak(r, 0)
}

func (d *rolloutDriver) adopt(r *routine, task rollout.Task) {
	before, ran := d.inUse, d.runningHere()
	d.trial = &trial{isLenient: true}
	d.changeVersion(r, task.Version, ran)
	// Ignore the error, because a failing program must not keep the node on an outdated version.
	_ = d.soak(r, 0)
	if !d.rollouts.Ready() {
		return
	}
	d.startReplacements(r, before, ran)
	var fatal cluster.StartMissing
	for _, ch := range d.children() {
		if ch.info.State == process.Fatal {
			fatal.Scope = append(fatal.Scope, ch.name())
		}
	}
	d.askMasterToStart(r, fatal)
}

// changeVersion removes, replaces and adds processes one at a time to match a version. It never starts a
// process that is down.
func (d *rolloutDriver) changeVersion(r *routine, to rollout.Version, ran map[string]bool) {
	next := d.scenario.versions[to.Sum]
	if next == d.inUse {
		return
	}
	d.inUse = next
	for _, ch := range d.children() {
		switch {
		case d.isInterrupted():
			return
		case !slices.Contains(next.names, ch.name()):
			d.removeChild(r, ch)
		case ch.info.State.IsRunning():
			d.trial.watch(ch, !ran[ch.name()])
			d.replaceChild(r, ch)
			r.await(func() bool { return d.trial.allRunning() || d.isInterrupted() })
		}
	}
	for _, program := range next.programs() {
		ch := &child{prog: &program, info: d.initialInfo(&program)}
		if ns := ch.info.Namespec(); d.findConfigured(ns) == nil {
			d.procs = append(d.children(), ch)
			d.step(cluster.LocalProcess{Info: ch.info})
		}
	}
}

// replaceChild restarts a child in place, unless a request stops the child in the meantime.
func (d *rolloutDriver) replaceChild(r *routine, ch *child) {
	ch.info.WillRestart = true
	ch.info.Origin = cluster.OriginRollout
	d.setState(ch, process.Stopping)
	r.sleep(ch.prog.StopDuration)
	d.setState(ch, process.Stopped)
	if ch.info.WillRestart {
		ch.info.WillRestart = false
		ch.launched = d.w.now
		d.launch(ch)
	}
}

func (d *rolloutDriver) removeChild(r *routine, ch *child) {
	for !ch.info.State.IsStopped() {
		_ = d.stop(ch, cluster.OriginRollout) // An error means that the child is stopping already.
		r.await(func() bool { return ch.info.State != process.Stopping })
	}
	ch.isRemoved = true
	ch.gen++
	d.step(cluster.LocalRemoved{Namespec: ch.info.Namespec()})
}

// soak waits until the watched processes are RUNNING. If some of them are newly watched, it then also waits for
// the soak time.
func (d *rolloutNode) soak(r *routine, soak time.Duration) error {
	t := d.trial
	isJudged := func() bool { return t.allRunning() || d.isInterrupted() }
	r.await(isJudged)
	if t.needsSoak {
		r.awaitFor(soak, d.isInterrupted)
		r.await(isJudged)
	}
	t.needsSoak = false
	if t.err == nil && d.isCancelled {
		return errCancelled
	}
	return t.err
}

// includeStarted makes the trial watch the processes that have started on this node since the trial began.
func (d *rolloutDriver) includeStarted(ro *rollout.Rollout) {
	for _, ch := range d.children() {
		if ch.info.State.IsRunning() && ch.launched >= d.trial.startedAt {
			d.trial.watch(ch, isTolerated(ro, ch.name()))
		}
	}
}

func isTolerated(ro *rollout.Rollout, name string) bool {
	return slices.Contains(ro.Tolerated, name) || slices.Contains(ro.Tolerated, wholeShop)
}

// launchMissing performs the task Launch: it starts the managed processes that should run but do not.
func (d *rolloutDriver) launchMissing(r *routine, ro *rollout.Rollout) rollout.Outcome {
	request := cluster.StartMissing{Scope: ro.Scope}
	if ro.Phase == rollout.RollingBack {
		wasDown := func(name string) bool { return isTolerated(ro, name) }
		request.Scope = slices.DeleteFunc(slices.Clone(shopNames), wasDown)
	}
	var outcome rollout.Outcome
	for _, m := range d.startOn(r, d, request, ro.Nodes).Missing {
		text := m.Process.String() + " does not run: " + m.Reason
		if isTolerated(ro, m.Process.String()) || ro.Phase == rollout.Launching {
			outcome.Failing = append(outcome.Failing, text)
		} else {
			outcome.Err = errors.New(text)
		}
	}
	if d.isCancelled {
		outcome.Err = errCancelled
	}
	return outcome
}

// startReplacements asks the Master to start the processes that a version adds, once this node has stopped the
// last running copy of the processes that the version removes.
func (d *rolloutDriver) startReplacements(r *routine, before *version, ran map[string]bool) {
	hasStoppedOld := false
	for _, name := range before.namesNotIn(d.inUse) {
		if d.core.View().OtherNodeRunning(process.ParseNamespec(name)) != "" {
			return
		}
		hasStoppedOld = hasStoppedOld || ran[name]
	}
	if hasStoppedOld {
		d.askMasterToStart(r, cluster.StartMissing{Scope: d.inUse.namesNotIn(before)})
	}
}

func (d *rolloutDriver) askMasterToStart(r *routine, request cluster.StartMissing) {
	if master := d.master; master != "" && len(request.Scope) > 0 {
		r.sleep(d.w.delay())
		d.startOn(r, d.scenario.driver(master), request, []string{d.label})
	}
}

// startOn sends a StartMissing request to the cluster core of a node, after waiting until that core knows the
// processes of the changed nodes. The result is empty if the node is lost or the task is cancelled.
func (d *rolloutDriver) startOn(
	r *routine, on *rolloutDriver, request cluster.StartMissing, changed []string,
) cluster.StartResult {
	core := on.core
	isAborted := func() bool { return core == nil || on.core != core || d.isCancelled }
	for _, nick := range changed {
		r.awaitFor(5*time.Second, func() bool { return isAborted() || on.knowsProcesses(d.scenario.driver(nick)) })
	}
	if isAborted() {
		return cluster.StartResult{}
	}
	var reply *cluster.Reply
	on.requestWithCallback(request, func(got cluster.Reply) { reply = &got })
	id := d.w.lastRequestID
	r.await(func() bool { return reply != nil || isAborted() })
	if reply != nil {
		result, _ := reply.Result.(cluster.StartResult)
		return result
	}
	d.w.requests[id].cancelled = true
	if on.core == core {
		on.step(cluster.Cancel{ID: id})
	}
	return cluster.StartResult{}
}

// knowsProcesses reports whether this node's cluster core knows which processes the other node has, and which
// of them are running.
func (d *rolloutDriver) knowsProcesses(other *rolloutDriver) bool {
	if other.core == nil {
		return true
	}
	view := d.core.View()
	for _, name := range shopNames {
		ns := process.ParseNamespec(name)
		var info *cluster.ProcessInfo
		if p := view.Process(ns); p != nil {
			info = p.At(other.id.Identifier)
		}
		ch := other.findConfigured(ns)
		if (ch == nil) != (info == nil) || ch != nil && ch.info.State.IsRunning() != info.State.IsRunning() {
			return false
		}
	}
	return true
}

// children returns the processes that are configured on the node.
func (d *rolloutDriver) children() []*child {
	return slices.DeleteFunc(slices.Clone(d.procs), func(ch *child) bool { return ch.isRemoved })
}

func (d *rolloutDriver) runningHere() map[string]bool {
	running := map[string]bool{}
	for _, ch := range d.children() {
		running[ch.name()] = ch.info.State == process.Running
	}
	return running
}
