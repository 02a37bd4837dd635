package probe

import (
	"context"
	"errors"
	"syscall"

	"github.com/supvisors/supvisors/internal/process"
)

// Runner starts the command of a check as the leader of a process group. It calls ended once, from any
// goroutine, when the command exits. kill kills the group and may be called after the exit. An error becomes
// the result of the check unchanged.
type Runner func(ctx context.Context, ended func(syscall.WaitStatus)) (kill func(), err error)

type command struct {
	run Runner
	// killed receives the exit status of the previous run if that run was killed. Otherwise it is nil.
	killed chan syscall.WaitStatus
}

func (c *command) wait(ctx context.Context) error {
	if c.killed != nil {
		select {
		case <-c.killed:
			c.killed = nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	ended := make(chan syscall.WaitStatus, 1)
	kill, err := c.run(ctx, func(status syscall.WaitStatus) { ended <- status })
	if err != nil {
		return err
	}
	select {
	case status := <-ended:
		if code, text := process.ExitText(status); code != 0 {
			return errors.New(text)
		}
		return nil
	case <-ctx.Done():
		kill()
		c.killed = ended
		return ctx.Err()
	}
}
