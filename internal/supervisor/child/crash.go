package child

import (
	"context"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// Crash describes the unexpected end of a child.
type Crash struct {
	Info   process.Info // after it
	PID    int
	Status syscall.WaitStatus
	CPU    time.Duration // that it took, with the children that it has waited for
	Memory int64         // the most that it had, in bytes; Linux counts at least the memory that this process had at the fork
	Dir    string        // where it was started; "" is the directory of the daemon
	Output []string      // its last lines
}

// measured is a Child that knows what it has taken.
type measured interface{ taken() usage }

// usage is CPU and Memory of a Crash.
type usage struct {
	cpu    time.Duration
	memory int64
}

func (a *Actor) crashed(e process.Crashed) {
	if a.cfg.Crashed == nil {
		return
	}
	c := Crash{Info: e.Info, PID: e.PID, Status: e.Status, Dir: a.machine.Spec().Directory, Output: a.tail.lines()}
	s := a.session
	if run := a.parallel.find(e.PID); run != nil {
		s = run.session
	}
	if child, ok := s.child.(measured); ok {
		taken := child.taken()
		c.CPU = taken.cpu
		c.Memory = taken.memory
	}
	a.cfg.Crashed(c)
}

// LastLines returns the last lines that the latest child has written.
func (a *Actor) LastLines(ctx context.Context) (lines []string, err error) {
	err = a.ask(ctx, func() error {
		lines = a.tail.lines()
		return nil
	})
	return lines, err
}
