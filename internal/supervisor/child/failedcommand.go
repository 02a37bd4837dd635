package child

import (
	"context"
	"sync"
	"syscall"
	"time"
)

// FailedCommand holds the last output lines of a check or a pre_start command that has failed. Secrets are masked.
type FailedCommand struct {
	Option string
	Output []string
	Ended  time.Time
}

// FailedCommand returns the latest check or pre_start command of the process if it has failed, or else nil. It does
// not block. The caller must not modify the result.
func (a *Actor) FailedCommand() *FailedCommand { return a.failedCommand.Load() }

// recordCommandResult may be called from any goroutine.
func (a *Actor) recordCommandResult(option string, status syscall.WaitStatus, output *tail) {
	if status == 0 {
		a.failedCommand.Store(nil)
		return
	}
	// A check that was killed before it could write must not replace the output of the previous attempt.
	if lines := output.lines(); len(lines) > 0 || !status.Signaled() {
		a.failedCommand.Store(&FailedCommand{Option: option, Output: lines, Ended: time.Now()})
	}
}

// spawnWithOutput starts the command of a check like a probe.Runner, and records its output before it calls ended.
func (c *checkCommand) spawnWithOutput(
	ctx context.Context, cmd Command, ended func(syscall.WaitStatus),
) (kill func(), _ error) {
	cmd.Discard = [3]bool{}
	cmd.MergeStderr = true
	sink := newCommandSink()
	child, err := c.actor.cfg.Spawner.Spawn(ctx, cmd, sink)
	if err != nil {
		return nil, err
	}
	c.lastChild = child
	var mu sync.Mutex // mu guards child.
	output := new(newTail(&cmd, c.spec))
	read := func(isLast bool) {
		mu.Lock()
		defer mu.Unlock()
		sink.read(child, func(data []byte) { output.consume(Stdout, data) })
		if isLast {
			child.Close(Stdout)
		}
	}
	go func() {
		for {
			select {
			case <-sink.ready:
				read(false)
			case status := <-sink.exited:
				read(true)
				c.actor.recordCommandResult(c.option, status, output)
				ended(status)
				return
			}
		}
	}()
	return func() {
		mu.Lock()
		defer mu.Unlock()
		_ = child.Kill(syscall.SIGKILL, true) // An error means that the command has just exited.
	}, nil
}

// OutputError is the failure of a one-off command that has written output. Its message has only the last line.
type OutputError struct {
	error
	Output []string // Output holds the last lines, with secrets masked.
}

// Unwrap returns the failure.
func (e *OutputError) Unwrap() error { return e.error }
