package child

import (
	"bytes"
	"context"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

const (
	killWait  = 5 * time.Second // until a command that was killed is gone
	maxOutput = 16 << 10        // bytes of its output that are kept
)

// StatusError is the end of a command that was not a good one.
type StatusError struct{ Status syscall.WaitStatus }

// Error tells it as the activity log does.
func (e *StatusError) Error() string {
	_, text := process.ExitText(e.Status)
	return text
}

// command is a run of a program that somebody waits for.
type command struct {
	ready  chan struct{} // has a token when there is something to read
	exited chan syscall.WaitStatus
}

// Ready implements Sink.
func (c *command) Ready(Stream) {
	select {
	case c.ready <- struct{}{}:
	default:
	}
}

// Exited implements Sink.
func (c *command) Exited(status syscall.WaitStatus) { c.exited <- status } // has room for the one

// Output runs a command until it ends or ctx ends, and returns the first 16 KiB that it has written. The Spawner alone may wait for children of the daemon.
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
	c := &command{ready: make(chan struct{}, 1), exited: make(chan syscall.WaitStatus, 1)}
	cmd.MergeStderr = true
	p, err := spawner.Spawn(ctx, cmd, c)
	if err != nil {
		return err
	}
	p.Close(Stdin)
	defer p.Close(Stdout)
	read := func() {
		more, err := p.Read(Stdout, 1<<20, write)
		if err != nil {
			p.Close(Stdout)
		} else if more {
			c.Ready(Stdout)
		}
	}
	var kill <-chan time.Time
	for cancelled := ctx.Done(); ; {
		select {
		case <-c.ready:
			read()
		case status := <-c.exited:
			read()
			switch {
			case kill != nil:
				return ctx.Err()
			case status != 0:
				return &StatusError{status}
			}
			return nil
		case <-cancelled:
			if grace > 0 {
				_ = p.Kill(syscall.SIGTERM, true) // If the command has ended, c.exited says so.
			}
			cancelled, kill = nil, time.After(grace)
		case <-kill:
			_ = p.Kill(syscall.SIGKILL, true) // if it has gone, it is told below
			select {
			case <-c.exited:
			case <-time.After(killWait):
			}
			return ctx.Err()
		}
	}
}
