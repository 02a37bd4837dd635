package probe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"syscall"

	"github.com/supvisors/supvisors/internal/process"
)

// Runner starts the command of a check as the leader of a process group. It calls ended once, from any
// goroutine, when the command exits. kill kills the group and may be called after the exit. An error becomes
// the result of the check unchanged, unless the daemon has lacked the resources or the time to start the command.
type Runner func(ctx context.Context, ended func(syscall.WaitStatus)) (kill func(), err error)

type command struct {
	run Runner
	// execError is Request.ExecError.
	execError func() error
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
	switch {
	case err != nil && ctx.Err() != nil:
		return fmt.Errorf("%w: its command did not start in time", ErrNotPerformed)
	case err != nil:
		return cmp.Or(explainShortage(err), err)
	}
	select {
	case status := <-ended:
		return c.judgeExit(status)
	case <-ctx.Done():
		kill()
		c.killed = ended
		return ctx.Err()
	}
}

// judgeExit returns the result of a check whose child has exited.
func (c *command) judgeExit(status syscall.WaitStatus) error {
	code, text := process.ExitText(status)
	if code == 0 {
		return nil
	}
	if c.execError != nil {
		if shortage := explainShortage(c.execError()); shortage != nil {
			return shortage
		}
	}
	return errors.New(text)
}
