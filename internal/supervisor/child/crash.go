package child

import (
	"context"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// Crash describes the unexpected end of a child.
type Crash struct {
	// Info is the state of the process after the crash.
	Info   process.Info
	PID    int
	Status syscall.WaitStatus
	// CPU is the CPU time used by the child and by the descendants it waited for.
	CPU time.Duration
	// Memory is the child's peak resident size in bytes, or 0 if it is unknown.
	Memory int64
	// Dir is the directory in which the child was started. "" means the daemon's directory.
	Dir string
	// Output holds the last lines that the child wrote.
	Output []string
}

// usageReporter is implemented by a Child that knows its resource usage after it has exited.
type usageReporter interface{ resourceUsage() usage }

// usage is the CPU time and the peak memory, in bytes, of an exited child.
type usage struct {
	cpu    time.Duration
	memory int64
}

// peakMemory returns the peak resident size of an exited child in bytes, or 0 if it is unknown. Linux includes the time
// before the exec, when the child had the daemon's memory, so only a value above the daemon's peak is the program's.
func peakMemory(child syscall.Rusage) int64 {
	var daemon syscall.Rusage
	if syscall.Getrusage(syscall.RUSAGE_SELF, &daemon) != nil || child.Maxrss <= daemon.Maxrss {
		return 0
	}
	return int64(child.Maxrss) << 10
}

func (a *Actor) reportCrash(e process.Crashed) {
	if a.cfg.Crashed == nil {
		return
	}
	c := Crash{Info: e.Info, PID: e.PID, Status: e.Status, Dir: a.machine.Spec().Directory, Output: a.tail.lines()}
	s := a.session
	if run := a.parallel.find(e.PID); run != nil {
		s = run.session
	}
	if child, ok := s.child.(usageReporter); ok {
		taken := child.resourceUsage()
		c.CPU = taken.cpu
		c.Memory = taken.memory
	}
	a.cfg.Crashed(c)
}

// LastLines returns the last lines that the latest child has written.
func (a *Actor) LastLines(ctx context.Context) (lines []string, err error) {
	err = a.call(ctx, func() error {
		lines = a.tail.lines()
		return nil
	})
	return lines, err
}
