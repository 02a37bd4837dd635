package child

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"regexp"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/lib/pattern"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/fence"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
	"github.com/supvisors/supvisors/internal/supervisor/probe"
	"github.com/supvisors/supvisors/internal/supervisor/sandbox"
)

// activeCheck is the ready_check or alive_check that currently runs against the process.
type activeCheck struct {
	check process.Check
	pid   int
	// token is the fencing token of the lease under which a check command runs.
	token int64
	// isAliveCheck is true for the health check of a RUNNING process, and false during the start.
	isAliveCheck bool
	task         *probe.Task
	failures     int // failures counts consecutive failures.
}

// updateChecks starts the health check and watchdog that the current state requires, and stops any others.
func (a *Actor) updateChecks() {
	check, alive := a.machine.CurrentCheck()
	a.updateWatchdog(alive)
	if now := a.activeCheck; now != nil {
		if now.check == check && now.isAliveCheck == alive && now.pid == a.machine.PID() &&
			now.token == a.leaseToken() {
			return
		}
		now.task.Stop()
		a.activeCheck = nil
		a.counters.awaitedFailure.Store(nil)
	}
	switch check.Kind {
	case process.NoCheck, process.CheckNotify, process.CheckLog:
		return
	}
	asked := &activeCheck{check: check, pid: a.machine.PID(), token: a.leaseToken(), isAliveCheck: alive}
	a.counters.silent.Store(alive && a.machine.Lacks(process.AliveCheck))
	q := a.newProbeRequest(check, alive)
	if alive {
		q.Period = a.machine.Spec().HealthCheck().Period
	} else if delay := a.machine.Spec().ReadyDelay(); delay > 0 {
		q.Delay = max(0, delay-time.Since(a.machine.Info().Start))
	}
	a.activeCheck = asked
	asked.task = a.cfg.Prober.Start(q, func(err error) {
		a.mailbox.post(func() error {
			if a.activeCheck == asked {
				a.handleCheckResult(asked, err)
			}
			return nil
		})
	})
}

// CheckOnce runs the health check of a RUNNING process at once, and returns its failure. The try does not count towards
// alive_failures. A check that the daemon cannot perform does not count as a failure of the process.
func (a *Actor) CheckOnce(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results := make(chan error, 1)
	var check process.Check
	err := a.call(ctx, func() error {
		var isRunning bool
		check, isRunning = a.machine.CurrentCheck()
		if !isRunning || a.machine.IsStopping() {
			return process.ErrNotRunning
		}
		if check.Kind == process.NoCheck {
			results <- nil
			return nil
		}
		task := a.cfg.Prober.Start(a.newProbeRequest(check, true), func(err error) {
			select {
			case results <- err:
			default: // Only the first result counts.
			}
		})
		context.AfterFunc(ctx, task.Stop)
		return nil
	})
	if err != nil {
		return err
	}
	select {
	case err := <-results:
		if err == nil || errors.Is(err, probe.ErrNotPerformed) {
			return nil
		}
		return fmt.Errorf("%s: %w", check, err)
	case <-ctx.Done():
		return ctx.Err()
	}
}

// newProbeRequest returns a request that repeats a check until it passes.
func (a *Actor) newProbeRequest(check process.Check, alive bool) probe.Request {
	spec := a.machine.Spec()
	q := probe.Request{Check: check, Headers: spec.HeadersOf(check), Timeout: spec.AliveTimeout}
	if app := a.appProcesses(); app != nil {
		q.Now = app.now
	}
	if check.Kind == process.CheckCommand {
		hook := "ready_check"
		if alive {
			hook = "alive_check"
		}
		command := a.newCheckCommand(check.Target, hook)
		q.Run = command.run
		q.ExecError = command.execError
	}
	// The file of a socket that the daemon holds is never in a private /tmp.
	if check.Kind == process.CheckUnix && a.run != nil && !spec.ConnectsToOwnSocket(check) {
		q.HostPath = a.run.HostPath
	}
	return q
}

func (a *Actor) handleCheckResult(q *activeCheck, err error) {
	if q.isAliveCheck && !errors.Is(err, probe.ErrNotPerformed) {
		a.recordCheck(err)
	}
	switch {
	case !q.isAliveCheck && err == nil:
		a.reportReady()
	case !q.isAliveCheck:
		a.counters.awaitedFailure.Store(new(err))
		_ = a.step(process.ReadyChecked{Err: err.Error(), IsSkipped: errors.Is(err, probe.ErrNotPerformed)})
	case err == nil:
		q.failures = 0
		a.counters.silent.Store(false)
		a.reportAlive(process.AliveCheck)
	case errors.Is(err, probe.ErrNotPerformed):
		spec := a.machine.Spec()
		a.cfg.Logger.Warn(spec.HealthCheck().Option+" of '"+spec.Name+"' was skipped", "error", err)
	default:
		a.counters.silent.Store(true)
		q.failures++
		if q.failures >= a.machine.Spec().HealthCheck().Failures {
			q.failures = 0
			_ = a.reportNotAlive(process.AliveCheck, q.check.String()+": "+err.Error())
		}
	}
}

func (a *Actor) reportNotAlive(sign process.Sign, reason string) error {
	if a.machine.Spec().ActionFor(sign) == process.AliveRestart && !a.machine.IsStopping() {
		a.counters.hung.Add(1)
	}
	return a.step(process.NotAlive{Sign: sign, Why: reason})
}

// reportAlive notifies the state machine that a failing check or watchdog has recovered.
func (a *Actor) reportAlive(sign process.Sign) {
	if a.machine.Lacks(sign) {
		_ = a.step(process.Alive{Sign: sign})
	}
}

// newCheckCommand returns the command of a check. The command runs like the program, except
// that its output is not logged. option names the command in the crash recovery record.
func (a *Actor) newCheckCommand(line, option string) *checkCommand {
	guard, extraEnv := a.leaseGuard()
	return &checkCommand{
		actor:    a,
		spec:     a.machine.Spec(),
		folders:  a.run,
		line:     line,
		option:   option,
		guard:    guard,
		extraEnv: append(extraEnv, a.pidVariable()...),
		record:   a.recoveryRecord(option),
	}
}

// checkCommand is the command of a health check. Its runs never overlap.
type checkCommand struct {
	actor   *Actor
	spec    *process.Spec
	folders *sandbox.Run
	line    string
	option  string
	guard   *fence.Guard // guard is nil if the process holds no lease.
	// extraEnv holds additional environment variables as "NAME=value".
	extraEnv []string
	record   leftover.Child
	// lookup caches the resolved command. It is nil before the first run and after a failed lookup.
	lookup *commandLookup
	// lastChild is the child of the latest run, or nil.
	lastChild Child
}

// commandLookup resolves a check command in the background. It may outlast the check that started it.
type commandLookup struct {
	done chan struct{} // done is closed when cmd and err are set.
	cmd  Command
	err  error
}

// run implements probe.Runner. It stops waiting for slow files when ctx ends.
func (c *checkCommand) run(ctx context.Context, ended func(syscall.WaitStatus)) (kill func(), _ error) {
	if c.lookup == nil {
		l := &commandLookup{done: make(chan struct{})}
		c.lookup = l
		c.actor.goAsync(func() {
			defer close(l.done)
			l.cmd, l.err = c.actor.buildAuxiliaryCommand(ctx, c.spec, c.folders, c.line, c.extraEnv...)
		})
	}
	select {
	case <-c.lookup.done:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	cmd, err := c.lookup.cmd, c.lookup.err
	if err != nil {
		c.lookup = nil
		return nil, err
	}
	record := c.record
	cmd.Guard = c.guard
	cmd.Record = &record
	cmd.Stdin = devNull()
	if c.spec.IsInApp() {
		return c.spawnWithOutput(ctx, cmd, ended)
	}
	cmd.Discard = [3]bool{true, true, true}
	cmd.MergeStderr = false
	child, err := c.actor.cfg.Spawner.Spawn(ctx, cmd, exitSink(ended))
	if err != nil {
		return nil, err
	}
	c.lastChild = child
	// An error from Kill means that the command has just exited.
	return func() { _ = child.Kill(syscall.SIGKILL, true) }, nil
}

// execError implements probe.Request.ExecError.
func (c *checkCommand) execError() error {
	if child, ok := c.lastChild.(execErrorReporter); ok {
		if failure := child.execError(); failure != (execFailure{}) {
			return failure
		}
	}
	return nil
}

// exitSink is a Sink that ignores output and receives only the exit status.
type exitSink func(syscall.WaitStatus)

func (exitSink) Ready(Stream)                       {}
func (f exitSink) Exited(status syscall.WaitStatus) { f(status) }

// updateWatchdog runs the watchdog timer of a process with watchdog_secs while the process is RUNNING.
func (a *Actor) updateWatchdog(running bool) {
	timeout := a.machine.Spec().Watchdog
	running = running && timeout > 0
	if a.notify != nil && a.notify.watchdog > 0 {
		timeout = a.notify.watchdog
	}
	switch {
	case running == (a.watchdog != nil):
		return
	case !running:
		a.watchdog.Stop()
		a.watchdog = nil
		return
	}
	a.lastKeepalive = a.appProcesses().now()
	var timer *time.Timer
	timer = time.AfterFunc(timeout, func() {
		a.mailbox.post(func() error {
			if a.watchdog != timer {
				return nil
			}
			if rest := timeout - a.appProcesses().now().Sub(a.lastKeepalive); rest > 0 {
				timer.Reset(rest)
				return nil
			}
			a.watchdog = nil
			return a.reportNotAlive(process.Watchdog, "no WATCHDOG=1 within "+timeout.String())
		})
	})
	a.watchdog = timer
}

// maxReadyLine is how many bytes of each output line a log-based ready_check searches.
const maxReadyLine = 64 << 10

// lineCheck searches the output lines of a process for a regular expression, with and without their colours.
type lineCheck struct {
	text *pattern.Matcher
	// lines holds the incomplete last line of each Stream.
	lines [3][]byte
	found bool
}

// newLineCheck returns a lineCheck for c, or nil if c does not search the output.
func newLineCheck(c process.Check) *lineCheck {
	if c.Kind != process.CheckLog {
		return nil
	}
	text, err := regexp.Compile(c.Target)
	// This cannot happen, because the configuration loader rejects invalid patterns.
	if err != nil {
		return nil
	}
	return &lineCheck{text: pattern.NewMatcher(text)}
}

func (c *lineCheck) consume(s Stream, data []byte) {
	for len(data) > 0 && !c.found {
		line, rest, ended := bytes.Cut(data, []byte{'\n'})
		if room := maxReadyLine - len(c.lines[s]); room > 0 {
			c.lines[s] = append(c.lines[s], line[:min(room, len(line))]...)
		}
		c.found = c.text.Match(bytes.TrimSuffix(c.lines[s], []byte{'\r'}))
		data = rest
		if ended {
			c.lines[s] = c.lines[s][:0]
		}
	}
}

// reportReadyLine reports the process as ready if its output has matched the ready_check pattern.
func (a *Actor) reportReadyLine() {
	if a.lineCheck != nil && a.lineCheck.found {
		a.lineCheck = nil
		a.reportReady()
	}
}
