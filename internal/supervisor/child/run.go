package child

import (
	"bytes"
	"context"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/internal/process"
)

const (
	// killWait is how long runToEnd waits for a command to exit after SIGKILL.
	killWait = 5 * time.Second
	// maxOutput is how many bytes of a command's output the function Output returns.
	maxOutput = 16 << 10
)

// StatusError reports that a command exited with a non-zero status or was killed by a signal.
type StatusError struct{ Status syscall.WaitStatus }

// Error describes the exit status in the same words as the activity log.
func (e *StatusError) Error() string {
	_, text := process.ExitText(e.Status)
	return text
}

// commandSink is the Sink of a command whose output is read outside an actor.
type commandSink struct {
	ready  chan struct{} // ready receives a token when output can be read.
	exited chan syscall.WaitStatus
}

func newCommandSink() *commandSink {
	return &commandSink{ready: make(chan struct{}, 1), exited: make(chan syscall.WaitStatus, 1)}
}

// read hands the available output of a command to write.
func (c *commandSink) read(p Child, write func([]byte)) {
	more, err := p.Read(Stdout, 1<<20, write)
	if err != nil {
		p.Close(Stdout)
	} else if more {
		c.Ready(Stdout)
	}
}

// Ready implements Sink.
func (c *commandSink) Ready(Stream) {
	wakeup.Send(c.ready)
}

// Exited implements Sink. It never blocks, because the channel has a buffer of one.
func (c *commandSink) Exited(status syscall.WaitStatus) { c.exited <- status }

// Output runs a command until it exits or ctx ends, and returns the first 16 KiB of its combined output. Use it
// instead of os/exec, because only the Spawner may wait for children of the daemon.
func Output(ctx context.Context, spawner Spawner, cmd Command) ([]byte, error) {
	var out bytes.Buffer
	err := runToEnd(ctx, spawner, cmd, 0, func(data []byte) {
		out.Write(data[:min(len(data), max(0, maxOutput-out.Len()))])
	})
	return out.Bytes(), err
}

// runToEnd runs a command, and hands its output to write until it has ended. When ctx ends, the command is killed.
// With a grace period, it first gets SIGTERM and that much time.
func runToEnd(ctx context.Context, spawner Spawner, cmd Command, grace time.Duration, write func([]byte)) error {
	c := newCommandSink()
	cmd.MergeStderr = true
	p, err := spawner.Spawn(ctx, cmd, c)
	if err != nil {
		return err
	}
	p.Close(Stdin)
	defer p.Close(Stdout)
	var kill <-chan time.Time
	for cancelled := ctx.Done(); ; {
		select {
		case <-c.ready:
			c.read(p, write)
		case status := <-c.exited:
			c.read(p, write)
			switch {
			case kill != nil:
				return ctx.Err()
			case status != 0:
				return &StatusError{Status: status}
			}
			return nil
		case <-cancelled:
			if grace > 0 {
				_ = p.Kill(syscall.SIGTERM, true) // If the command has ended, c.exited says so.
			}
			cancelled, kill = nil, time.After(grace)
		case <-kill:
			_ = p.Kill(syscall.SIGKILL, true) // If the command has already exited, c.exited reports it below.
			select {
			case <-c.exited:
			case <-time.After(killWait):
			}
			return ctx.Err()
		}
	}
}
