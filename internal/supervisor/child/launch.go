package child

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/fence"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
	"github.com/supvisors/supvisors/internal/supervisor/sandbox"
)

const (
	// inlineWait is how long a job waits for background file I/O before it continues without the result.
	inlineWait = 100 * time.Millisecond
	// launchTimeout is how long a start may be blocked on its files before it fails.
	launchTimeout = time.Minute
	// launchGrace limits how long a process start may delay an in-place upgrade, measured from when the start began.
	launchGrace = time.Second
)

// runInBackground runs f, which may block on a file, on another goroutine. It returns true if f finishes within
// inlineWait. Otherwise it returns false, and the actor runs later as a job once f has finished.
func (a *Actor) runInBackground(f, later func()) bool {
	var met atomic.Bool
	done := a.cfg.latches.Get()
	a.goAsync(func() {
		f()
		late := met.Swap(true)
		done.Open()
		if late {
			a.mailbox.post(func() error { later(); return nil })
		}
	})
	done.Wait(inlineWait)
	return met.Swap(true)
}

// runThenApply runs f in the background and then passes the event that then returns, unless it is nil, to the
// state machine. If f finishes within inlineWait, the event is applied in the current step and the result is
// true. Otherwise a later job applies the event.
func (a *Actor) runThenApply(f func(), then func() process.Event) bool {
	if !a.runInBackground(f, func() {
		if ev := then(); ev != nil {
			_ = a.step(ev)
		}
	}) {
		return false
	}
	if ev := then(); ev != nil {
		a.pendingEvents = append(a.pendingEvents, ev)
	}
	return true
}

// launch is one attempt to start the program, from reading its files to the exec. It runs in the background,
// because those files may be on an unresponsive disk.
type launch struct {
	actor *Actor
	spec  *process.Spec
	// cmd is nil until the executable has been looked up.
	cmd     *Command
	guard   *fence.Guard
	line    commandLine
	record  leftover.Child
	folders *sandbox.Run
	// extraEnv holds additional environment variables as "NAME=value".
	extraEnv []string
	// previous is an abandoned launch that must be cleaned up before this one proceeds, or nil.
	previous *launch

	// sharedLogs are the open logs of the process, for a parallel run. Other launches open their own logs.
	sharedLogs logs

	began  time.Time
	ctx    context.Context
	cancel context.CancelFunc
	// timer enforces launchTimeout. It may be nil if the launch finished quickly.
	timer *time.Timer
	// file names the file that the launch is currently waiting for.
	file atomic.Pointer[string]
	// restart is a request that arrived during the launch and applies to its child, or nil. Only the actor uses it.
	restart *process.DoRestart

	// done is closed when logs, session, failure and execAt are set.
	done chan struct{}
	logs logs
	// session is nil if no child was spawned.
	session *session
	// failure is the reason why no child was spawned.
	failure string
	// failureKind classifies failure, or is empty.
	failureKind process.SpawnErrKind

	// execAt is the time at which the child executed the program.
	execAt time.Time

	// gone is closed when a cancelled launch has been cleaned up.
	gone chan struct{}
}

// startLaunch begins to start the program. The state machine receives the result as an event, now or later.
func (a *Actor) startLaunch() {
	spec := a.machine.Spec()
	failed := func(reason string) {
		a.pendingEvents = append(a.pendingEvents, process.ChildNotSpawned{Reason: reason})
	}
	if !a.killSurvivorsAndWait() {
		failed("processes of the last start of '" + spec.Name + "' cannot be ended")
		return
	}
	// Descendants of the previous child may still hold its pipes. Their output is no longer logged.
	a.session.close()
	a.session = nil
	a.parallel.closeEnded()
	extraEnv, err := a.openNotifySocket(spec)
	if err != nil {
		failed(err.Error())
		return
	}
	guard, variables := a.leaseGuard()
	extraEnv = append(extraEnv, variables...)
	l := &launch{
		actor:    a,
		guard:    guard,
		spec:     spec,
		cmd:      a.resolvedCommand,
		line:     a.commandLine(),
		folders:  a.runOfChild(),
		extraEnv: extraEnv,
		previous: a.abandoned,
		began:    time.Now(),
		done:     make(chan struct{}),
		gone:     make(chan struct{}),
	}
	l.ctx, l.cancel = context.WithCancel(context.Background())
	l.record = a.recoveryRecord("")
	a.launching = l
	l.waitFor("command") // On a busy host, Info may read l.file before l.run has set it.
	if a.runThenApply(l.run, func() process.Event { return a.installLaunch(l) }) {
		return
	}
	l.timer = time.AfterFunc(launchTimeout, func() {
		a.mailbox.post(func() error {
			if a.launching != l {
				return nil
			}
			a.cancelLaunch()
			return a.step(process.ChildNotSpawned{Reason: fmt.Sprintf("%s does not respond within %v", *l.file.Load(),
				launchTimeout)})
		})
	})
}

// run performs all steps of the launch. It runs on a background goroutine.
func (l *launch) run() {
	defer close(l.done)
	a := l.actor
	defer a.recoverPanic(l, func() { l.failure = "unknown error spawning '" + l.spec.Name + "'" })
	// Waiting for the abandoned launch ensures that the program never runs twice, and that blocked launches do
	// not pile up.
	if l.previous != nil {
		l.waitFor("the last start")
		<-l.previous.gone
		l.previous = nil
	}
	// This wait may be long, so it comes before the files with variables are read.
	if err := a.awaitEarlierOutput(l.ctx, l.spec, l.waitFor); err != nil {
		l.failure = err.Error()
		return
	}
	l.waitFor("command")
	if l.cmd == nil {
		cmd, err := a.buildCommand(l.spec, l.line)
		if err != nil {
			l.failure = err.Error()
			return
		}
		l.cmd = &cmd
	}
	warn := func(message string) { a.cfg.Logger.Warn(message) }
	err := a.cfg.completeCommand(l.ctx, l.cmd, l.spec, l.folders, l.waitFor, warn, l.extraEnv...)
	if err != nil {
		l.failure = err.Error()
		return
	}
	to := l.sharedLogs
	if to[Stdout] == nil {
		l.waitFor("log file")
		l.logs, err = a.openLogs(l.spec, l.waitFor)
		if err != nil {
			l.failure = spawnErrText(l.spec.Name, err)
			return
		}
		to = l.logs
	}
	l.cmd.Record = &l.record
	l.cmd.Guard = l.guard
	l.cmd.admit = a.cfg.admission(l.spec)
	l.cmd.freePort = portToBeFree(l.spec)
	l.cmd.Owner = l.spec.Namespec().String()
	if l.spec.HasNullStdin() {
		l.cmd.Stdin = devNull()
	}
	l.cmd.KillTree = l.record.Stop.KillTree
	l.cmd.tracksTree = l.spec.TreeRule() != process.TreeStays && !l.cmd.KillTree
	l.cmd.mayDetach = !l.record.Stop.StopsTree
	// Without startsecs or a ready_check, the process is RUNNING at once, so Spawn must report setup errors.
	l.cmd.Await = l.spec.StartSecs <= 0 && l.spec.Ready.Kind == process.NoCheck
	s := newSession(a, l.spec, to, l.cmd.Discard)
	s.sockets, err = a.socketsFor(l.spec).acquire(l.spec, l.cmd)
	if err != nil {
		l.failure = err.Error()
		return
	}
	l.waitFor(l.cmd.Path)
	if err = l.ctx.Err(); err != nil {
		s.close()
		l.failure = err.Error()
		return
	}
	s.child, err = a.cfg.Spawner.Spawn(l.ctx, *l.cmd, s)
	if err != nil {
		s.close()
		l.failure = spawnErrText(l.spec.Name, err)
		if refused, ok := errors.AsType[*SpawnError](err); ok {
			l.failureKind = refused.Kind
		}
		return
	}
	if l.spec.HasNullStdin() {
		s.child.Close(Stdin) // In a chroot without /dev/null, the child has a pipe.
	}
	l.session = s
	s.pid = s.child.PID()
	l.execAt = time.Now()
	if c, ok := s.child.(execTimer); ok {
		l.execAt = c.execTime()
	}
}

// execTimer is implemented by a Child that knows when it executed its program. Spawn may return much later than
// that if the daemon has stalled.
type execTimer interface{ execTime() time.Time }

// waitFor records which file the launch accesses next, for the status display and the timeout message.
func (l *launch) waitFor(file string) { l.file.Store(&file) }

// installLaunch takes over the result of a launch and returns the event for the state machine. It returns nil
// if the launch was cancelled.
func (a *Actor) installLaunch(l *launch) process.Event {
	if a.launching != l {
		return nil
	}
	a.launching = nil
	a.abandoned = nil
	if l.timer != nil {
		l.timer.Stop()
	}
	a.logs.close()
	a.lineCheck = newLineCheck(l.spec.Ready)
	a.tail = tail{}
	a.lastKeepalive = a.appProcesses().now()
	if l.session == nil {
		l.logs.close()
		return process.ChildNotSpawned{Reason: l.failure, Kind: l.failureKind}
	}
	a.logs = l.logs
	a.session = l.session
	a.tail = newTail(l.cmd, l.spec)
	a.sharedSession.Store(l.session)
	a.mailbox.wake() // The child may have written output already.
	a.amendStarting(func(info *process.Info) {
		info.PID = l.session.pid
		info.Needy = false
		info.Waiting = l.spec.Ready.String()
		info.WaitKind = ""
		info.Awaited = ""
	})
	if l.restart != nil {
		// The step that handles the returned event handles pending events afterwards.
		a.pendingEvents = append(a.pendingEvents, *l.restart)
	}
	if l.execAt.Sub(a.machine.Info().Start) > inlineWait {
		return process.ChildSpawnedLate{PID: l.session.pid, At: l.execAt}
	}
	return process.ChildSpawned{PID: l.session.pid}
}

// finishLaunch waits for l, which may be nil, and applies its result with install. It gives up launchGrace after
// the launch began, so the waits of several actors overlap. It reports whether it applied a result.
func (a *Actor) finishLaunch(l *launch, install func(*launch) process.Event) bool {
	if l == nil {
		return false
	}
	select {
	case <-l.done:
	case <-time.After(time.Until(l.began.Add(launchGrace))):
	}
	select {
	case <-l.done:
		_ = a.step(install(l)) // The result of a launch is never refused.
		return true
	default:
		return false
	}
}

// cancelLaunch abandons the launch in progress, if there is one.
func (a *Actor) cancelLaunch() {
	l := a.launching
	if l == nil {
		return
	}
	a.launching = nil
	a.abandoned = l
	l.abandon()
}

// abandon cancels the launch, cleans up in the background, and then closes l.gone.
func (l *launch) abandon() {
	l.cancel()
	if l.timer != nil {
		l.timer.Stop()
	}
	l.actor.goAsync(func() {
		<-l.done
		l.undo()
		close(l.gone)
	})
}

// undo kills the child of a cancelled launch, if one was spawned, and closes its pipes and logs.
func (l *launch) undo() {
	if l.session != nil {
		// An error from Kill means that the child has just exited.
		_ = l.session.child.Kill(syscall.SIGKILL, true)
		<-l.session.exited
		l.awaitDescendants()
		l.session.close()
	}
	l.logs.close()
}

// awaitDescendants waits up to killTimeout for the descendants of a killed child, if they must end with
// it. Their exit also removes the child's crash recovery record.
func (l *launch) awaitDescendants() {
	gone := make(chan struct{})
	onGone := func() { close(gone) }
	tree, hasTree := l.session.child.(treeKiller)
	c, isReal := l.session.child.(*osChild)
	keeper, hasGroups := l.actor.cfg.Spawner.(groupTracker)
	switch {
	case hasTree && l.record.Stop.KillTree:
		tree.killTree(l.spec.Group, l.spec.Name, onGone)
	case isReal && l.spec.TreeRule() >= process.TreeEndsInStop:
		t := c.newRunTree(l.spec, l.session.pid, nil)
		t.gone = onGone
		t.startKilling()
	case !hasGroups || !l.record.Stop.KillAsGroup || !keeper.Outlived(l.session.pid, false, onGone):
		return
	}
	select {
	case <-gone:
	case <-time.After(killTimeout):
	}
}
