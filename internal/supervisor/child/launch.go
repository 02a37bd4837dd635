package child

import (
	"context"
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
	// moment is how long an actor waits for files, which nearly always answer at once.
	moment = 100 * time.Millisecond
	// fileTime is how long the files of a start may take.
	fileTime = time.Minute
)

// beside runs f, which may have to wait for a file, on another goroutine. It reports whether f has ended within a moment; else later is run by the actor
// when it has.
func (a *Actor) beside(f, later func()) bool {
	var met atomic.Bool
	done := a.cfg.latches.Get()
	a.employ(func() {
		f()
		late := met.Swap(true)
		done.Open()
		if late {
			a.mailbox.post(func() error { later(); return nil })
		}
	})
	done.Wait(moment)
	return met.Swap(true)
}

// afterwards runs f beside the actor, and tells the machine what then makes of it, if anything: with the present event if f has ended within a moment, else
// later. It reports whether it has.
func (a *Actor) afterwards(f func(), then func() process.Event) bool {
	if !a.beside(f, func() {
		if ev := then(); ev != nil {
			_ = a.step(ev)
		}
	}) {
		return false
	}
	if ev := then(); ev != nil {
		a.follow = append(a.follow, ev)
	}
	return true
}

// launch is a start of the program, from its files to its exec. Any of them may be on a disk that does not answer, so it goes on beside the actor.
type launch struct {
	actor   *Actor
	spec    *process.Spec
	cmd     *Command // nil until its file was found
	guard   *fence.Guard
	line    string
	record  leftover.Child
	folders *sandbox.Run
	more    []string // variables
	before  *launch  // one that was given up; nil when it has ended

	sharedLogs logs // of the process, for a parallel run; a launch opens its own logs otherwise

	ctx    context.Context
	cancel context.CancelFunc
	timer  *time.Timer            // nil unless it is late
	file   atomic.Pointer[string] // that it waits for

	done    chan struct{} // closed when all that follows is there
	logs    logs
	session *session // nil without a child
	failure string   // why there is none

	execAt time.Time // when the child became its program

	gone chan struct{} // closed when nothing is left of a start that was called off
}

// launch begins a start. Its outcome is the next event of the machine, at once or later.
func (a *Actor) launch() {
	spec := a.machine.Spec()
	failed := func(why string) { a.follow = append(a.follow, process.ChildNotSpawned{Reason: why}) }
	if !a.endSurvivors() {
		failed("processes of the last start of '" + spec.Name + "' cannot be ended")
		return
	}
	a.session.close() // whoever still holds the pipes of the last child is not this process any more
	a.session = nil
	a.parallel.closeEnded()
	more, err := a.listen(spec)
	if err != nil {
		failed(err.Error())
		return
	}
	guard, variables := a.fence()
	more = append(more, variables...)
	l := &launch{
		actor:   a,
		guard:   guard,
		spec:    spec,
		cmd:     a.checked,
		line:    a.commandLine(),
		folders: a.runOfChild(),
		more:    more,
		before:  a.abandoned,
		done:    make(chan struct{}),
		gone:    make(chan struct{}),
	}
	l.ctx, l.cancel = context.WithCancel(context.Background())
	l.record, a.launching = a.record(""), l
	l.waitFor("command") // on a busy host, run may begin only after the moment
	if a.afterwards(l.run, func() process.Event { return a.install(l) }) {
		return
	}
	l.timer = time.AfterFunc(fileTime, func() {
		a.mailbox.post(func() error {
			if a.launching != l {
				return nil
			}
			a.callOff()
			return a.step(process.ChildNotSpawned{Reason: fmt.Sprintf("%s does not answer within %v", *l.file.Load(),
				fileTime)})
		})
	})
}

// run takes all steps of the start.
func (l *launch) run() {
	defer close(l.done)
	a := l.actor
	defer a.recovered(l, func() { l.failure = "unknown error spawning '" + l.spec.Name + "'" })
	if l.before != nil { // nothing runs twice, and no more than one start waits for a file
		l.waitFor("the last start")
		<-l.before.gone
		l.before = nil
	}
	// This wait may be long, so it comes before the files with variables are read.
	if err := a.awaitEarlierOutput(l.ctx, l.spec, l.waitFor); err != nil {
		l.failure = err.Error()
		return
	}
	l.waitFor("command")
	if l.cmd == nil {
		cmd, err := a.build(l.spec, l.line)
		if err != nil {
			l.failure = err.Error()
			return
		}
		l.cmd = &cmd
	}
	warn := func(message string) { a.cfg.Logger.Warn("env_files of '" + l.spec.Name + "': " + message) }
	err := a.complete(l.ctx, l.cmd, l.spec, l.folders, l.waitFor, warn, l.more...)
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
	l.cmd.Record, l.cmd.Guard, l.cmd.Owner = &l.record, l.guard, l.spec.Namespec().String()
	if l.spec.HasNullStdin() {
		l.cmd.Stdin = null()
	}
	l.cmd.KillTree = l.record.Stop.KillTree
	l.cmd.Await = l.spec.StartSecs <= 0 && l.spec.Ready.Kind == process.NoCheck // it is RUNNING at once
	s := newSession(a, l.spec, to, l.cmd.Discard)
	s.sockets, err = a.sockets(l.spec).acquire(l.spec, l.cmd)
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
		return
	}
	if l.spec.HasNullStdin() {
		s.child.Close(Stdin) // In a chroot without /dev/null, the child has a pipe.
	}
	l.session, s.pid, l.execAt = s, s.child.PID(), time.Now()
	if c, ok := s.child.(execTimer); ok {
		l.execAt = c.execTime()
	}
}

// execTimer is a Child that knows when it became its program. Spawn may return much later if the daemon has stalled.
type execTimer interface{ execTime() time.Time }

// waitFor notes which file comes next.
func (l *launch) waitFor(file string) { l.file.Store(&file) }

// install gives the actor what has become of a start, and returns what the machine is told: nothing of one that was called off.
func (a *Actor) install(l *launch) process.Event {
	if a.launching != l {
		return nil
	}
	a.launching = nil
	a.abandoned = nil
	if l.timer != nil {
		l.timer.Stop()
	}
	a.logs.close()
	a.lines = newLineCheck(l.spec.Ready)
	a.tail = tail{}
	a.sign = time.Now()
	if l.session == nil {
		l.logs.close()
		return process.ChildNotSpawned{Reason: l.failure}
	}
	a.logs = l.logs
	a.session = l.session
	a.tail.Secrets = secretsIn(l.cmd.Env, l.spec)
	a.living.Store(l.session)
	a.mailbox.wake() // the child may have written already
	a.began(func(info *process.Info) {
		info.PID, info.Needy, info.Waiting = l.session.pid, false, l.spec.Ready.String()
		info.WaitKind = ""
		info.Awaited = ""
	})
	if l.execAt.Sub(a.machine.Info().Start) > moment {
		return process.ChildSpawnedLate{PID: l.session.pid, At: l.execAt}
	}
	return process.ChildSpawned{PID: l.session.pid}
}

// callOff gives up a start that is under way.
func (a *Actor) callOff() {
	l := a.launching
	if l == nil {
		return
	}
	a.launching = nil
	a.abandoned = l
	l.abandon()
}

// abandon cancels a start, and closes gone when nothing is left of it.
func (l *launch) abandon() {
	l.cancel()
	if l.timer != nil {
		l.timer.Stop()
	}
	l.actor.employ(func() {
		<-l.done
		l.undo()
		close(l.gone)
	})
}

// undo ends a child that nobody wants any more.
func (l *launch) undo() {
	if l.session != nil {
		_ = l.session.child.Kill(syscall.SIGKILL, true) // an error means that it has just ended
		<-l.session.exited
		l.awaitDescendants()
		l.session.close()
	}
	l.logs.close()
}

// awaitDescendants waits a moment for the end of what a killed child has started, if its stop rules cover that. Their
// end also removes the child's record for the next daemon.
func (l *launch) awaitDescendants() {
	gone := make(chan struct{})
	onGone := func() { close(gone) }
	tree, hasTree := l.session.child.(treeEnder)
	keeper, hasGroups := l.actor.cfg.Spawner.(groupKeeper)
	switch {
	case hasTree && l.record.Stop.KillTree:
		tree.endTree(l.spec.Group, l.spec.Name, onGone)
	case !hasGroups || !l.record.Stop.KillAsGroup || !keeper.Outlived(l.session.pid, false, onGone):
		return
	}
	select {
	case <-gone:
	case <-time.After(killTime):
	}
}
