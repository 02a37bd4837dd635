package child

import (
	"bytes"
	"context"
	"errors"
	"regexp"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/fence"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
	"github.com/supvisors/supvisors/internal/supervisor/probe"
	"github.com/supvisors/supvisors/internal/supervisor/sandbox"
)

// asking is the question that the process is asked at the moment.
type asking struct {
	check    process.Check
	pid      int
	token    int64 // of the lease that a command runs under
	alive    bool  // else ready
	task     *probe.Task
	failures int // in a row
}

// tend has the process asked what it is to be asked in its present state, and nothing else.
func (a *Actor) tend() {
	check, alive := a.machine.Question()
	a.watch(alive)
	if now := a.asking; now != nil {
		if now.check == check && now.alive == alive && now.pid == a.machine.PID() && now.token == a.leaseToken() {
			return
		}
		now.task.Stop()
		a.asking = nil
	}
	switch check.Kind {
	case process.NoCheck, process.CheckNotify, process.CheckLog:
		return
	}
	spec := a.machine.Spec()
	asked := &asking{check: check, pid: a.machine.PID(), token: a.leaseToken(), alive: alive}
	a.counted.silent.Store(alive && a.machine.Lacks(process.AliveCheck))
	q := probe.Question{Check: check, Timeout: spec.AliveTimeout}
	if alive {
		q.Period = spec.AlivePeriod
	}
	if check.Kind == process.CheckCommand {
		hook := "ready_check"
		if alive {
			hook = "alive_check"
		}
		q.Run = a.runner(check.Target, hook)
	}
	if check.Kind == process.CheckUnix && a.run != nil && !isDaemonSocket(spec, check.Target) {
		q.HostPath = a.run.HostPath
	}
	a.asking = asked
	asked.task = a.cfg.Prober.Ask(q, func(err error) {
		a.mailbox.post(func() error {
			if a.asking == asked {
				a.answered(asked, err)
			}
			return nil
		})
	})
}

func (a *Actor) answered(q *asking, err error) {
	if q.alive && !errors.Is(err, probe.ErrUnasked) {
		a.recordCheck(err)
	}
	switch {
	case !q.alive && err == nil:
		_ = a.step(process.ReadyChecked{})
	case !q.alive:
		_ = a.step(process.ReadyChecked{Err: err.Error()})
	case err == nil:
		q.failures = 0
		a.counted.silent.Store(false)
		a.alive(process.AliveCheck)
	case errors.Is(err, probe.ErrUnasked):
		a.cfg.Logger.Warn("alive_check of '"+a.machine.Spec().Name+"' was left out", "error", err)
	default:
		a.counted.silent.Store(true)
		q.failures++
		if q.failures >= a.machine.Spec().AliveFailures {
			q.failures = 0
			_ = a.notAlive(process.AliveCheck, q.check.String()+": "+err.Error())
		}
	}
}

func (a *Actor) notAlive(sign process.Sign, why string) error {
	if a.machine.Spec().AliveAction == process.AliveRestart {
		a.counted.hung.Add(1)
	}
	return a.step(process.NotAlive{Sign: sign, Why: why})
}

// alive tells a sign of life to a machine that lacks it.
func (a *Actor) alive(sign process.Sign) {
	if a.machine.Lacks(sign) {
		_ = a.step(process.Alive{Sign: sign})
	}
}

// runner returns what runs the command of a check, as the program is run but for its output. The next daemon knows it by the option.
func (a *Actor) runner(line, option string) probe.Runner {
	guard, more := a.fence()
	c := &checkCommand{
		actor:   a,
		spec:    a.machine.Spec(),
		folders: a.run,
		line:    line,
		guard:   guard,
		more:    append(more, a.pidVariable()...),
		record:  a.record(option),
	}
	return c.run
}

// checkCommand is the command of a check, which is run one time after the other.
type checkCommand struct {
	actor   *Actor
	spec    *process.Spec
	folders *sandbox.Run
	line    string
	guard   *fence.Guard // nil without a lease
	more    []string     // variables
	record  leftover.Child
	looked  *search // for its files; nil until the first time, and after one that failed
}

// search finds the files of a command. It may take longer than the check that has begun it.
type search struct {
	done chan struct{} // closed when the rest is there
	cmd  Command
	err  error
}

// run is a probe.Runner. It waits for no file longer than ctx.
func (c *checkCommand) run(ctx context.Context, ended func(syscall.WaitStatus)) (kill func(), _ error) {
	if c.looked == nil {
		l := &search{done: make(chan struct{})}
		c.looked = l
		c.actor.employ(func() {
			defer close(l.done)
			l.cmd, l.err = c.actor.commandOf(ctx, c.spec, c.folders, c.line, c.more...)
		})
	}
	select {
	case <-c.looked.done:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	cmd, err := c.looked.cmd, c.looked.err
	if err != nil {
		c.looked = nil
		return nil, err
	}
	own := c.record
	cmd.Guard = c.guard
	cmd.Record, cmd.Stdin, cmd.Discard, cmd.MergeStderr = &own, null(), [3]bool{true, true, true}, false
	child, err := c.actor.cfg.Spawner.Spawn(ctx, cmd, exitSink(ended))
	if err != nil {
		return nil, err
	}
	return func() { _ = child.Kill(syscall.SIGKILL, true) }, nil // an error means that it has just ended
}

// exitSink is the Sink of a child of which only the end is of interest.
type exitSink func(syscall.WaitStatus)

func (exitSink) Ready(Stream)                       {}
func (f exitSink) Exited(status syscall.WaitStatus) { f(status) }

// watch looks after the signs of life of a process with watchdog_secs, while it is RUNNING.
func (a *Actor) watch(running bool) {
	longest := a.machine.Spec().Watchdog
	running = running && longest > 0
	if a.notify != nil && a.notify.watchdog > 0 {
		longest = a.notify.watchdog
	}
	switch {
	case running == (a.watchdog != nil):
		return
	case !running:
		a.watchdog.Stop()
		a.watchdog = nil
		return
	}
	a.sign = time.Now()
	var timer *time.Timer
	timer = time.AfterFunc(longest, func() {
		a.mailbox.post(func() error {
			if a.watchdog != timer {
				return nil
			}
			if rest := longest - time.Since(a.sign); rest > 0 {
				timer.Reset(rest)
				return nil
			}
			a.watchdog = nil
			return a.notAlive(process.Watchdog, "no WATCHDOG=1 within "+longest.String())
		})
	})
	a.watchdog = timer
}

// maxReadyLine is how much of a line a log check looks at, in bytes.
const maxReadyLine = 64 << 10

// lineCheck looks for a text in the lines that a process writes.
type lineCheck struct {
	text  *regexp.Regexp
	lines [3][]byte // by Stream: what there is of the last line
	found bool
}

// newLineCheck returns nil for a process without such a check.
func newLineCheck(c process.Check) *lineCheck {
	if c.Kind != process.CheckLog {
		return nil
	}
	text, err := regexp.Compile(c.Target)
	if err != nil { // the configuration has refused it
		return nil
	}
	return &lineCheck{text: text}
}

func (c *lineCheck) take(s Stream, data []byte) {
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

// lookForReady tells the machine what the last output has shown.
func (a *Actor) lookForReady() {
	if a.lines != nil && a.lines.found {
		a.lines = nil
		_ = a.step(process.ReadyChecked{})
	}
}
