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
	// launch is the start that is under way, and abandoned the last one that was cancelled. Both may be nil.
	launch, abandoned *launch
	// living is a copy of runs for StopAside, which does not go through the actor.
	living atomic.Pointer[[]*parallelRun]
}

type parallelRun struct {
	*session
	rest *survivors // the process group, if it has outlived its leader during a stop
}

// SavedParallel is a parallel run in an upgrade in place.
type SavedParallel struct {
	Child SavedChild    `json:"child"`
	Begun *[3]SavedLine `json:"begun,omitempty"`
	Rest  *SavedGroup   `json:"rest,omitempty"`
}

func (p *parallelRuns) set(runs []*parallelRun) {
	p.runs = runs
	p.living.Store(&runs)
}

// remove makes a new slice, because the old one may be in use.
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
		if run.gone {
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
	switch missing := a.needs().Missing; {
	case missing != "":
		failure = "it needs " + missing
	case a.parallel.launch != nil:
		failure = "the start of the run before still waits for " + *a.parallel.launch.file.Load()
	case !a.logging():
		failure = "its logs are not open"
	}
	if failure != "" {
		a.follow = append(a.follow, process.ParallelSpawned{Failure: failure})
		return
	}
	a.parallel.closeEnded()
	a.counted.starts.Add(1)
	l := &launch{
		actor:      a,
		spec:       a.machine.Spec(),
		line:       a.commandLine(),
		record:     a.record(""),
		folders:    a.run,
		sharedLogs: a.logs,
		before:     a.parallel.abandoned,
		done:       make(chan struct{}),
		gone:       make(chan struct{}),
	}
	l.ctx, l.cancel = context.WithCancel(context.Background())
	l.waitFor("command")
	l.timer = time.AfterFunc(fileTime, func() {
		a.mailbox.post(func() error {
			if a.parallel.launch == l {
				a.failParallelLaunch(fmt.Sprintf("%s does not answer within %v", *l.file.Load(), fileTime))
			}
			return nil
		})
	})
	a.parallel.launch = l
	a.afterwards(l.run, func() process.Event { return a.installParallel(l) })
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
	a.mailbox.wake() // Exits were held back, and the child may have written already.
	if l.session == nil {
		return process.ParallelSpawned{Failure: l.failure}
	}
	a.parallel.add(&parallelRun{session: l.session})
	for _, value := range secretsIn(l.cmd.Env, l.spec) {
		if !slices.Contains(a.tail.Secrets, value) {
			a.tail.Secrets = append(a.tail.Secrets, value)
		}
	}
	return process.ParallelSpawned{PID: l.session.pid}
}

// cancelParallelLaunch gives up the start of a parallel run, if one is under way.
func (a *Actor) cancelParallelLaunch() {
	if l := a.parallel.launch; l != nil {
		a.parallel.launch = nil
		a.parallel.abandoned = l
		l.abandon()
		a.mailbox.wake() // Exits were held back.
	}
}

// failParallelLaunch is cancelParallelLaunch for a run that counts as failed.
func (a *Actor) failParallelLaunch(why string) {
	if a.parallel.launch != nil {
		a.cancelParallelLaunch()
		_ = a.step(process.ParallelSpawned{Failure: why}) // This event is never refused.
	}
}

// pumpRun is session.pump for a run. It holds an exit back while a parallel run starts, so that the process is still
// RUNNING when that run arrives.
func (a *Actor) pumpRun(s *session) (ended bool) {
	ended = s.pump()
	if ended && a.parallel.launch != nil {
		s.news.Or(exitBit)
		return false
	}
	return ended
}

// serviceParallel reads the output of the parallel runs and reports their exits. room is as in Actor.room.
func (a *Actor) serviceParallel(room uint32) {
	for _, run := range a.parallel.runs {
		run.news.Or(room)
		if a.pumpRun(run.session) {
			a.parallelExited(run)
		}
		if run.gone && run.done() {
			run.close()
			a.parallel.remove(run)
			a.closeIdleLogs()
		}
	}
}

// parallelExited handles the exit of the child of a run. With killasgroup, a stop also waits for the process group.
func (a *Actor) parallelExited(run *parallelRun) {
	if a.machine.Spec().KillAsGroup {
		isStopping := a.machine.IsStoppingParallel(run.pid)
		if rest := a.findSurvivors(run.pid, run.status, isStopping); rest != nil && isStopping {
			run.rest = rest
			return
		}
	}
	a.endParallel(run, run.status)
}

func (a *Actor) endParallel(run *parallelRun, status syscall.WaitStatus) {
	run.rest = nil
	run.ended()
	_ = a.step(process.ParallelExited{PID: run.pid, Status: status}) // This event is never refused.
	a.mailbox.wake()                                                 // serviceParallel removes the run.
}

// endParallelGroup ends the run, if there is one, whose stop has waited for these survivors.
func (a *Actor) endParallelGroup(rest *survivors) {
	if run := a.parallel.find(rest.leader); run != nil && run.rest == rest {
		a.endParallel(run, rest.status)
	}
}

// promoteParallel makes a parallel run the child of the process, in place of the child that has ended.
func (a *Actor) promoteParallel(pid int) {
	run := a.parallel.find(pid)
	a.parallel.remove(run)
	a.parallel.add(&parallelRun{session: a.session})
	a.session = run.session
	a.rest = run.rest
	a.living.Store(run.session)
	a.mailbox.wake() // The run may have ended already.
}

// killParallel sends a signal to a parallel run. The machine repeats SIGKILL, so an error is only logged.
func (a *Actor) killParallel(run *parallelRun, k process.Kill) {
	var err error
	switch {
	case run.gone:
	case run.rest == nil:
		err = run.child.Kill(k.Signal, k.Group)
		if err == nil && k.Wake {
			run.wake(k.Group)
		}
	case k.Group:
		err = a.cfg.Spawner.(groupKeeper).KillSurvivors(run.pid, k.Signal)
	}
	if err != nil && !errors.Is(err, ErrGone) && !errors.Is(err, unix.ESRCH) {
		a.cfg.Logger.Error("unable to signal a run of '"+a.machine.Spec().Name+"'", "pid", run.pid, "error", err)
	}
}

// freezeParallel hands the parallel runs over to the next image of the daemon.
func (a *Actor) freezeParallel() (all []SavedParallel) {
	a.parallel.closeEnded()
	for _, run := range a.parallel.runs {
		saved := SavedParallel{Child: run.child.Save(), Begun: run.begun()}
		if run.rest != nil {
			saved.Child.PID = 0
			saved.Rest = &SavedGroup{Leader: run.pid, Status: run.rest.status, Stopping: true}
		}
		all = append(all, saved)
	}
	a.parallel.set(nil)
	return all
}

// takeUpParallel is the inverse of freezeParallel.
func (a *Actor) takeUpParallel(all []SavedParallel) (err error) {
	isUnread := !a.logging()
	for _, saved := range all {
		run := &parallelRun{session: newSession(a, a.cfg.Spec, a.logs, [3]bool{isUnread, isUnread, isUnread})}
		run.pid = saved.Child.PID
		run.resume(saved.Begun)
		run.child, err = a.cfg.Spawner.Adopt(saved.Child, run.session)
		if err != nil {
			return err
		}
		run.closeUnread()
		a.parallel.add(run)
		if rest := saved.Rest; rest != nil { // The stop has waited for the process group, so the exit is handled again.
			run.pid = rest.Leader
			run.Exited(rest.Status)
		}
	}
	return nil
}

// closeParallel lets go of the parallel runs when the actor ends.
func (a *Actor) closeParallel() {
	a.cancelParallelLaunch()
	if l := a.parallel.abandoned; l != nil {
		select {
		case <-l.gone:
		case <-time.After(killTime):
		}
	}
	for _, run := range a.parallel.runs {
		run.close()
	}
}

// AddLeftRun adds to the result of TakeUp a further run of the same job that the killed daemon has left.
func (s *Saved) AddLeftRun(c leftover.Child) {
	s.Memory.Parallel = append(s.Memory.Parallel, process.ParallelRun{PID: c.PID, Start: c.Since()})
	s.Parallel = append(s.Parallel, SavedParallel{Child: openLeft(c)})
}
