package child

import (
	"context"
	"fmt"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// hook is a running lifecycle command, such as pre_start or post_stop. Its output goes to the logs of the
// process.
type hook struct {
	// The session is nil while the command is being started.
	*session
	kind process.Hook
	// deadline is the time at which the command is killed.
	deadline time.Time
	timer    *time.Timer
	// hasTimedOut is set if the command was killed at its deadline.
	hasTimedOut bool
	// isShortened is set if the deadline was moved forward because the lease is expiring.
	isShortened bool
	start       *hookStart
	// ownLogs are logs that were opened for this command alone and are closed with it.
	ownLogs logs
	// lastOutput holds the last lines of a pre_start command.
	lastOutput tail
}

// hookStart is a hook command that is being started. The start runs in the background, because its files may be
// on an unresponsive disk.
type hookStart struct {
	cancel context.CancelFunc
	// done is closed when the fields below are set.
	done    chan struct{}
	session *session
	// logs holds the logs that the start had to open, if any.
	logs logs
	err  error
}

// runHook starts a hook command. The state machine later receives process.HookEnded, even if the start fails.
func (a *Actor) runHook(run process.RunHook) {
	h := &hook{
		kind:     run.Hook,
		deadline: time.Now().Add(a.machine.Spec().HookTimeout),
		start:    &hookStart{done: make(chan struct{})},
	}
	// A stop command may also use the whole stopwaitsecs period. The exit of the process normally ends it
	// earlier.
	if run.Hook == process.StopCommand {
		h.deadline = time.Now().Add(process.Seconds(a.machine.Spec().StopWaitSecs) + a.machine.Spec().HookTimeout)
	}
	var ctx context.Context
	ctx, h.start.cancel = context.WithCancel(context.Background())
	begin := a.hookStarter(ctx, h, run)
	a.watchHook(h)
	a.runThenApply(begin, func() process.Event { return a.installHook(h) })
}

// hookStarter captures the current state of the process and returns a function that starts the hook command.
// The function may run on any goroutine.
func (a *Actor) hookStarter(ctx context.Context, h *hook, run process.RunHook) func() {
	spec := a.machine.Spec()
	to := a.logs
	logging := a.areLogsOpen()
	guard, extraEnv := a.leaseGuard()
	extraEnv = append(extraEnv, a.pidVariable()...)
	if run.Hook == process.PostStop {
		// post_stop cleans up, so it must be able to run after the lease has expired.
		guard = nil
		expected := 0
		if run.Expected {
			expected = 1
		}
		extraEnv = append(extraEnv, fmt.Sprintf("SUPERVISOR_EXIT_STATUS=%d", run.Status),
			fmt.Sprintf("SUPERVISOR_EXPECTED=%d", expected))
	}
	record := a.recoveryRecord(run.Hook.String())
	start, folders := h.start, a.runOfHook(run.Hook)
	return func() {
		defer close(start.done)
		defer a.recoverPanic(start, func() { start.err = errPanicked })
		if !logging {
			start.err = a.awaitEarlierOutput(ctx, spec, func(string) {})
			if start.err != nil {
				return
			}
		}
		var cmd Command
		cmd, start.err = a.buildAuxiliaryCommand(ctx, spec, folders, spec.Hooks[run.Hook], extraEnv...)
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
		if run.Hook == process.PreStart || run.Hook == process.PostStart {
			cmd.admit = a.cfg.admission(spec)
		}
		s := newHookSession(a, spec, to, cmd.Discard)
		if run.Hook == process.PreStart {
			h.lastOutput = newTail(&cmd, spec)
			for _, out := range s.outputs {
				if out != nil {
					out.hookTail = &h.lastOutput
				}
			}
		}
		s.child, start.err = a.cfg.Spawner.Spawn(ctx, cmd, s)
		if start.err == nil {
			s.pid = s.child.PID()
			start.session = s
		}
	}
}

// installHook takes over the result of a hook's start. It returns the failure event for the state machine, or
// nil if the start succeeded or was cancelled.
func (a *Actor) installHook(h *hook) process.Event {
	if a.hooks[h.kind] != h { // The start was cancelled.
		return nil
	}
	start := h.start
	h.start = nil
	h.ownLogs = start.logs
	if !a.areLogsOpen() {
		a.logs, h.ownLogs = h.ownLogs, logs{}
	}
	if start.err != nil {
		a.forgetHook(h)
		return process.HookEnded{Hook: h.kind, Err: start.err.Error()}
	}
	h.session = start.session
	h.child.Close(Stdin)
	a.mailbox.wake() // The command may have exited already.
	return nil
}

// abandonHook cancels the start of a hook command, even if that start is blocked on a file.
func (a *Actor) abandonHook(h *hook, reason string) {
	start, gone := h.start, make(chan struct{})
	a.forgetHook(h)
	a.abandonedHooks[h.kind] = gone
	start.cancel()
	a.goAsync(func() {
		defer close(gone)
		<-start.done
		if s := start.session; s != nil {
			// An error from Kill means that the command has just exited.
			_ = s.child.Kill(syscall.SIGKILL, true)
			s.close()
		}
		start.logs.close()
	})
	a.mailbox.post(func() error { return a.step(process.HookEnded{Hook: h.kind, Err: reason}) })
}

// awaitHooks waits briefly for hook commands that are being started, so that Freeze can save them.
func (a *Actor) awaitHooks() {
	for _, h := range a.hooks {
		if h == nil || h.start == nil {
			continue
		}
		select {
		case <-h.start.done:
			if ev := a.installHook(h); ev != nil {
				_ = a.step(ev)
			}
		case <-time.After(inlineWait):
		}
	}
}

// forgetHook removes a hook command and releases its timer and logs.
func (a *Actor) forgetHook(h *hook) {
	h.timer.Stop()
	h.ownLogs.close()
	a.hooks[h.kind] = nil
	a.closeIdleLogs()
}

// pidVariable returns the SUPERVISOR_PID variable for hook and check commands, or nil if there is no child.
func (a *Actor) pidVariable() []string {
	if pid := a.machine.PID(); pid != 0 {
		return []string{fmt.Sprintf("SUPERVISOR_PID=%d", pid)}
	}
	return nil
}

// newHookSession returns a session for a hook command, whose output is only logged.
func newHookSession(a *Actor, spec *process.Spec, to logs, discard [3]bool) *session {
	s := newSession(a, spec, to, discard)
	for _, out := range s.outputs {
		if out != nil {
			out.capture = nil
			out.isHook = true
		}
	}
	return s
}

// watchHook registers a hook command and kills its process group at the deadline.
func (a *Actor) watchHook(h *hook) {
	a.hooks[h.kind] = h
	h.timer = time.AfterFunc(time.Until(h.deadline), func() {
		a.mailbox.post(func() error {
			if a.hooks[h.kind] == h {
				h.hasTimedOut = true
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
		// An error from Kill means that the command has just exited.
		_ = h.child.Kill(syscall.SIGKILL, true)
	case h.hasTimedOut:
		a.abandonHook(h, fmt.Sprintf("one of its files does not respond within %v seconds",
			a.machine.Spec().HookTimeout.Seconds()))
	default:
		a.abandonHook(h, "it was cancelled")
	}
}

// handleHookExit reports the result of a hook command to the state machine.
func (a *Actor) handleHookExit(h *hook) {
	reason := h.finish()
	h.close()
	h.ownLogs.close()
	h.timer.Stop()
	a.hooks[h.kind] = nil
	if _, how := process.ExitText(h.status); h.hasTimedOut && h.isShortened {
		reason = "it was killed to leave time for the stop signal before the lease ends"
	} else if h.hasTimedOut {
		reason = fmt.Sprintf("timed out after %v seconds", a.machine.Spec().HookTimeout.Seconds())
	} else if reason == "" && h.status != 0 {
		reason = how
	}
	if h.kind == process.PreStart {
		a.recordCommandResult(h.kind.String(), h.status, &h.lastOutput)
	}
	_ = a.step(process.HookEnded{Hook: h.kind, Err: reason})
	a.closeIdleLogs()
}

// closeIdleLogs closes the logs when nothing can be written to them any more.
func (a *Actor) closeIdleLogs() {
	if a.session.isDrained() && !a.hasHooks() && len(a.parallel.runs) == 0 && !a.mayAddRun() {
		a.closeLogs()
	}
}

func (a *Actor) hasHooks() bool { return a.hooks != [process.HookKinds]*hook{} }
