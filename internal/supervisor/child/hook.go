package child

import (
	"context"
	"fmt"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// hook is a command that runs around the life of the process. Its output goes to the logs of the process.
type hook struct {
	*session // nil while the command is being started
	kind     process.Hook
	end      time.Time // when it is killed
	timer    *time.Timer
	late     bool // it was killed because it took too long
	cutShort bool // its time was shortened to fit the lease
	start    *hookStart
	own      logs // that no one else writes to
}

// hookStart is the start of a command. Any of its files may be on a disk that does not answer, so it goes on beside the actor.
type hookStart struct {
	cancel  context.CancelFunc
	done    chan struct{} // closed when the rest is there
	session *session
	logs    logs // that were opened for it
	err     error
}

// runHook starts a command. Its end, or that there is none, is told to the machine.
func (a *Actor) runHook(run process.RunHook) {
	h := &hook{
		kind:  run.Hook,
		end:   time.Now().Add(a.machine.Spec().HookTimeout),
		start: &hookStart{done: make(chan struct{})},
	}
	if run.Hook == process.StopCommand { // stopwaitsecs ends the process, and that the command
		h.end = time.Now().Add(process.Seconds(a.machine.Spec().StopWaitSecs) + a.machine.Spec().HookTimeout)
	}
	var ctx context.Context
	ctx, h.start.cancel = context.WithCancel(context.Background())
	begin := a.hookStarter(ctx, h, run)
	a.watchHook(h)
	a.afterwards(begin, func() process.Event { return a.hookStarted(h) })
}

// hookStarter returns what starts a command, as the process is now.
func (a *Actor) hookStarter(ctx context.Context, h *hook, run process.RunHook) func() {
	spec := a.machine.Spec()
	to := a.logs
	logging := a.logging()
	guard, more := a.fence()
	more = append(more, a.pidVariable()...)
	if run.Hook == process.PostStop {
		guard = nil // It cleans up, also after the lease.
		expected := 0
		if run.Expected {
			expected = 1
		}
		more = append(more, fmt.Sprintf("SUPERVISOR_EXIT_STATUS=%d", run.Status),
			fmt.Sprintf("SUPERVISOR_EXPECTED=%d", expected))
	}
	record := a.record(run.Hook.String())
	start, folders := h.start, a.runOfHook(run.Hook)
	return func() {
		defer close(start.done)
		defer a.recovered(start, func() { start.err = errFault })
		if !logging {
			start.err = a.awaitEarlierOutput(ctx, spec, func(string) {})
			if start.err != nil {
				return
			}
		}
		var cmd Command
		cmd, start.err = a.commandOf(ctx, spec, folders, spec.Hooks[run.Hook], more...)
		if start.err != nil {
			return
		}
		if !logging {
			start.logs, start.err = a.openLogs(spec, func(string) {})
			if start.err != nil {
				return
			}
			to = start.logs
		}
		cmd.Record = &record
		cmd.Guard = guard
		s := newHookSession(a, spec, to, cmd.Discard)
		s.child, start.err = a.cfg.Spawner.Spawn(ctx, cmd, s)
		if start.err == nil {
			s.pid = s.child.PID()
			start.session = s
		}
	}
}

// hookStarted gives the actor a command that has been started. It returns what the machine is told of one that was not.
func (a *Actor) hookStarted(h *hook) process.Event {
	if a.hooks[h.kind] != h { // it was given up
		return nil
	}
	start := h.start
	h.start = nil
	h.own = start.logs
	if !a.logging() {
		a.logs, h.own = h.own, logs{}
	}
	if start.err != nil {
		a.forgetHook(h)
		return process.HookEnded{Hook: h.kind, Err: start.err.Error()}
	}
	h.session = start.session
	h.child.Close(Stdin)
	a.mailbox.wake() // it may have ended already
	return nil
}

// giveUpHook ends the start of a command, whatever file it waits for.
func (a *Actor) giveUpHook(h *hook, why string) {
	start, gone := h.start, make(chan struct{})
	a.forgetHook(h)
	a.givenUp[h.kind] = gone
	start.cancel()
	a.employ(func() {
		defer close(gone)
		<-start.done
		if s := start.session; s != nil {
			_ = s.child.Kill(syscall.SIGKILL, true) // an error means that it has just ended
			s.close()
		}
		start.logs.close()
	})
	a.mailbox.post(func() error { return a.step(process.HookEnded{Hook: h.kind, Err: why}) })
}

// awaitHooks gives the starts of commands the moment that they nearly always need, before the actor is frozen.
func (a *Actor) awaitHooks() {
	for _, h := range a.hooks {
		if h == nil || h.start == nil {
			continue
		}
		select {
		case <-h.start.done:
			if ev := a.hookStarted(h); ev != nil {
				_ = a.step(ev)
			}
		case <-time.After(moment):
		}
	}
}

// forgetHook is the end of a command.
func (a *Actor) forgetHook(h *hook) {
	h.timer.Stop()
	h.own.close()
	a.hooks[h.kind] = nil
	a.closeIdleLogs()
}

// pidVariable tells a command around the process its pid, while it has one.
func (a *Actor) pidVariable() []string {
	if pid := a.machine.PID(); pid != 0 {
		return []string{fmt.Sprintf("SUPERVISOR_PID=%d", pid)}
	}
	return nil
}

// newHookSession prepares the session of a command, of whose output only the logs are of interest.
func newHookSession(a *Actor, spec *process.Spec, to logs, discard [3]bool) *session {
	s := newSession(a, spec, to, discard)
	for _, out := range s.outputs {
		if out != nil {
			out.capture = nil
			out.plain = true
		}
	}
	return s
}

// watchHook has a command killed, with its process group, when its time is over.
func (a *Actor) watchHook(h *hook) {
	a.hooks[h.kind] = h
	h.timer = time.AfterFunc(time.Until(h.end), func() {
		a.mailbox.post(func() error {
			if a.hooks[h.kind] == h {
				h.late = true
				a.killHook(h.kind)
			}
			return nil
		})
	})
}

func (a *Actor) killHook(kind process.Hook) {
	switch h := a.hooks[kind]; {
	case h == nil:
	case h.session != nil:
		_ = h.child.Kill(syscall.SIGKILL, true) // an error means that it has just ended
	case h.late:
		a.giveUpHook(h, fmt.Sprintf("one of its files does not answer within %v seconds",
			a.machine.Spec().HookTimeout.Seconds()))
	default:
		a.giveUpHook(h, "it was called off")
	}
}

// hookEnded tells how a command has ended.
func (a *Actor) hookEnded(h *hook) {
	why := h.ended()
	h.close()
	h.own.close()
	h.timer.Stop()
	a.hooks[h.kind] = nil
	if _, how := process.ExitText(h.status); h.late && h.cutShort {
		why = "it was killed to leave time for the stop signal before the lease ends"
	} else if h.late {
		why = fmt.Sprintf("no end within %v seconds", a.machine.Spec().HookTimeout.Seconds())
	} else if why == "" && h.status != 0 {
		why = how
	}
	_ = a.step(process.HookEnded{Hook: h.kind, Err: why})
	a.closeIdleLogs()
}

// closeIdleLogs closes the logs when nothing can be written to them any more.
func (a *Actor) closeIdleLogs() {
	if a.session.done() && !a.hasHooks() && len(a.parallel.runs) == 0 && !a.mayAddRun() {
		a.closeLogs()
	}
}

func (a *Actor) hasHooks() bool { return a.hooks != [process.HookKinds]*hook{} }
