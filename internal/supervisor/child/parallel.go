package child

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

// parallelRuns holds the children of a job with overlap=allow, except for the oldest one. All runs share the logs, the
// cgroup and the private folders of the process.
type parallelRuns struct {
	// runs also has ended runs whose descendants still hold their pipes. The next start closes those.
	runs []*parallelRun
	// launch is the start in progress, and abandoned is the last cancelled start. Both may be nil.
	launch, abandoned *launch
	// deferred lists the process groups and trees that have ended during the start in progress.
	deferred []*survivors
	// snapshot is a copy of runs for StopDirectly, which bypasses the mailbox.
	snapshot atomic.Pointer[[]*parallelRun]
}

type parallelRun struct {
	*session
	// survivors is the run's process group if it has outlived its leader during a stop, or nil.
	survivors *survivors
}

// SavedParallel is the state of a parallel run that is passed on in an in-place upgrade.
type SavedParallel struct {
	Child        SavedChild    `json:"child"`
	PartialLines *[3]SavedLine `json:"begun,omitempty"`
	Rest         *SavedGroup   `json:"rest,omitempty"`
}

func (p *parallelRuns) set(runs []*parallelRun) {
	p.runs = runs
	p.snapshot.Store(&runs)
}

// remove deletes run from a copy of the slice, because other code may be iterating over the old slice.
func (p *parallelRuns) remove(run *parallelRun) {
	p.set(slices.DeleteFunc(slices.Clone(p.runs), func(r *parallelRun) bool { return r == run }))
}

func (p *parallelRuns) add(run *parallelRun) { p.set(append(slices.Clone(p.runs), run)) }

// find returns the run with that pid, or nil. It prefers the newest, because an ended run may have had the same pid.
func (p *parallelRuns) find(pid int) *parallelRun {
	for _, run := range slices.Backward(p.runs) {
		if run.pid == pid {
			return run
		}
	}
	return nil
}

// closeEnded closes the pipes that descendants of ended runs still hold.
func (p *parallelRuns) closeEnded() {
	for _, run := range p.runs {
		if run.hasExited {
			run.close()
			p.remove(run)
		}
	}
}

// mayAddRun reports whether a parallel run may start, which needs the logs to be open.
func (a *Actor) mayAddRun() bool {
	return a.machine.PID() != 0 && a.machine.Spec().Overlap == process.OverlapAllow
}

// launchParallel begins the start of a parallel run. The machine gets the result at once or later.
func (a *Actor) launchParallel() {
	failure := ""
	switch missing := a.dependencyStatus().Missing; {
	case missing != "":
		failure = "it needs " + missing
	case a.parallel.launch != nil:
		failure = "the start of the previous run still waits for " + *a.parallel.launch.file.Load()
	case !a.areLogsOpen():
		failure = "its logs are not open"
	}
	if failure != "" {
		a.pendingEvents = append(a.pendingEvents, process.ParallelSpawned{Failure: failure})
		return
	}
	a.parallel.closeEnded()
	a.counters.starts.Add(1)
	l := &launch{
		actor:      a,
		spec:       a.machine.NextRunSpec(),
		line:       a.commandLineOf(a.machine.NextRunSpec()),
		record:     a.recoveryRecord(""),
		folders:    a.run,
		sharedLogs: a.logs,
		previous:   a.parallel.abandoned,
		began:      time.Now(),
		done:       make(chan struct{}),
		gone:       make(chan struct{}),
	}
	l.ctx, l.cancel = context.WithCancel(context.Background())
	l.waitFor("command")
	l.timer = time.AfterFunc(launchTimeout, func() {
		a.mailbox.post(func() error {
			if a.parallel.launch == l {
				a.failParallelLaunch(fmt.Sprintf("%s does not respond within %v", *l.file.Load(), launchTimeout))
			}
			return nil
		})
	})
	a.parallel.launch = l
	a.runThenApply(l.run, func() process.Event { return a.installParallel(l) })
}

// installParallel takes over the result of a start, and returns the event for the machine. It returns nil if the start
// was cancelled.
func (a *Actor) installParallel(l *launch) process.Event {
	if a.parallel.launch != l {
		return nil
	}
	l.timer.Stop()
	a.parallel.launch = nil
	a.parallel.abandoned = nil
	a.mailbox.wake() // Exits were deferred during the start, and the child may have written output already.
	if l.session == nil {
		return process.ParallelSpawned{Failure: l.failure}
	}
	a.parallel.add(&parallelRun{session: l.session})
	added := newTail(l.cmd, l.spec) // All runs share one tail.
	for _, value := range added.findMaskedValues() {
		if !slices.Contains(a.tail.Secrets, value) {
			a.tail.Secrets = append(a.tail.Secrets, value)
		}
	}
	return process.ParallelSpawned{PID: l.session.pid}
}

// cancelParallelLaunch abandons the start of a parallel run, if one is in progress.
func (a *Actor) cancelParallelLaunch() {
	if l := a.parallel.launch; l != nil {
		a.parallel.launch = nil
		a.parallel.abandoned = l
		l.abandon()
		a.mailbox.wake() // Exits were deferred during the start.
	}
}

// failParallelLaunch cancels the start of a parallel run and reports that run as failed.
func (a *Actor) failParallelLaunch(reason string) {
	if a.parallel.launch != nil {
		a.cancelParallelLaunch()
		_ = a.step(process.ParallelSpawned{Failure: reason}) // This event is never refused.
	}
}

// pumpRun calls s.pump, but defers an exit while a parallel run is starting. The process is thus still RUNNING
// when the new run is reported.
func (a *Actor) pumpRun(s *session) (ended bool) {
	ended = s.pump()
	if ended && a.parallel.launch != nil {
		s.pendingIO.Or(exitBit)
		return false
	}
	return ended
}

// handleParallelIO reads the output of the parallel runs and reports their exits. resumed has a bit for each
// stream whose log accepts output again.
func (a *Actor) handleParallelIO(resumed uint32) {
	deferred := a.parallel.deferred
	a.parallel.deferred = nil
	for _, rest := range deferred {
		a.handleSurvivorsGone(rest)
	}
	for _, run := range a.parallel.runs {
		run.pendingIO.Or(resumed)
		if a.pumpRun(run.session) {
			a.handleParallelExit(run)
		}
		if run.hasExited && run.isDrained() {
			run.close()
			a.parallel.remove(run)
			a.closeIdleLogs()
		}
	}
}

// handleParallelExit handles the exit of a run's child. With killasgroup, a stop also waits for the process
// group.
func (a *Actor) handleParallelExit(run *parallelRun) {
	if a.stopsTree(run.session, run.pid) {
		run.survivors = a.stopDescendants(run.session, SavedGroup{Leader: run.pid, Status: run.status})
		return
	}
	if a.machine.Spec().KillAsGroup {
		isStopping := a.machine.IsStoppingParallel(run.pid)
		if rest := a.findSurvivors(run.pid, run.status, isStopping); rest != nil && isStopping {
			run.survivors = rest
			return
		}
	}
	a.endParallel(run, run.status)
}

func (a *Actor) endParallel(run *parallelRun, status syscall.WaitStatus) {
	run.survivors = nil
	run.finish()
	_ = a.step(process.ParallelExited{PID: run.pid, Status: status}) // This event is never refused.
	a.mailbox.wake()                                                 // handleParallelIO removes the run.
}

// endParallelGroup ends the run, if there is one, whose stop has waited for these survivors.
func (a *Actor) endParallelGroup(rest *survivors) {
	if run := a.parallel.find(rest.leader); run != nil && run.survivors == rest {
		a.endParallel(run, rest.status)
	}
}

// promoteParallel makes a parallel run the child of the process, in place of the child that has ended.
func (a *Actor) promoteParallel(pid int) {
	run := a.parallel.find(pid)
	a.parallel.remove(run)
	a.parallel.add(&parallelRun{session: a.session})
	a.session = run.session
	a.survivors = run.survivors
	a.sharedSession.Store(run.session)
	a.mailbox.wake() // The run may have ended already.
}

// killParallel sends a signal to a parallel run. The machine repeats SIGKILL, so an error is only logged.
func (a *Actor) killParallel(run *parallelRun, k process.Kill) {
	var err error
	switch {
	case run.hasExited:
	case run.survivors == nil:
		if a.stopsTree(run.session, run.pid) {
			run.child.(*osChild).descendants = leftover.DescendantsOf(run.pid)
		}
		err = run.child.Kill(k.Signal, k.Group)
		if err == nil && k.Wake {
			run.continueSuspended(k.Group)
		}
	case run.survivors.stop != nil && k.Signal == syscall.SIGKILL:
		run.survivors.stop.kill()
	case k.Group:
		err = a.cfg.Spawner.(groupTracker).KillSurvivors(run.pid, k.Signal)
	}
	if err != nil && !errors.Is(err, ErrGone) && !errors.Is(err, unix.ESRCH) {
		a.cfg.Logger.Error("unable to signal a run of '"+a.machine.Spec().Name+"'", "pid", run.pid, "error", err)
	}
}

// freezeParallel returns the state of the parallel runs for an in-place upgrade and forgets them.
func (a *Actor) freezeParallel() (all []SavedParallel) {
	a.parallel.closeEnded()
	for _, run := range a.parallel.runs {
		saved := SavedParallel{Child: run.child.Save(), PartialLines: run.partialLines()}
		if run.survivors != nil {
			saved.Child.PID = 0
			saved.Rest = run.survivors.freeze()
		}
		all = append(all, saved)
	}
	a.parallel.set(nil)
	return all
}

// restoreParallel restores the parallel runs that freezeParallel saved.
func (a *Actor) restoreParallel(all []SavedParallel) (err error) {
	isUnread := !a.areLogsOpen()
	for _, saved := range all {
		run := &parallelRun{session: newSession(a, a.cfg.Spec, a.logs, [3]bool{isUnread, isUnread, isUnread})}
		run.pid = saved.Child.PID
		run.restorePartialLines(saved.PartialLines)
		run.child, err = a.adopt(saved.Child, run.session)
		if err != nil {
			return err
		}
		run.closeUnread()
		a.parallel.add(run)
		if rest := saved.Rest; rest != nil && a.stopsTree(run.session, rest.Leader) {
			run.pid = rest.Leader
			a.mailbox.post(func() error { run.survivors = a.stopDescendants(run.session, *rest); return nil })
		} else if rest != nil {
			// The stop was waiting for the process group, so the exit of the leader is handled again.
			run.pid = rest.Leader
			run.Exited(rest.Status)
		}
	}
	return nil
}

// closeParallel closes the pipes of the parallel runs when the actor shuts down.
func (a *Actor) closeParallel() {
	a.cancelParallelLaunch()
	if l := a.parallel.abandoned; l != nil {
		select {
		case <-l.gone:
		case <-time.After(killTimeout):
		}
	}
	for _, run := range a.parallel.runs {
		run.close()
	}
}

// AddLeftoverRun adds another run of the same job to a state that AdoptLeftover returned.
func (s *Saved) AddLeftoverRun(c leftover.Child) {
	s.Memory.Parallel = append(s.Memory.Parallel, process.ParallelRun{PID: c.PID, Start: c.Since()})
	s.Parallel = append(s.Parallel, SavedParallel{Child: openLeftoverPipes(c)})
}
