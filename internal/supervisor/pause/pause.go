package pause

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/supervisor/cgroup"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
	"github.com/supvisors/supvisors/internal/supervisor/procstat"
)

// pollPeriod is the interval at which a pause looks whether a process has halted. Only a parent can wait for that.
const pollPeriod = time.Millisecond

// A Pause halts processes once. Only one goroutine may use it at a time.
type Pause struct {
	// Guard is the input of the function Guard.
	Guard io.Writer

	targets []target
	frozen  []string
	// stopped also lists the processes that were already stopped before the pause. Those are not in targets.
	stopped []leftover.Process
}

// Halt halts the cgroups and the processes that find returns, and returns the pids when none of them runs any more.
// The caller must call Resume, even after an error.
func (p *Pause) Halt(ctx context.Context, cgroups []string, find func() []leftover.Process) (pids []int, err error) {
	for _, dir := range cgroups {
		if err := p.addTarget(target{cgroup: dir}); err != nil {
			return nil, err
		}
		if cgroup.Freeze(dir) == nil { // Otherwise the cgroup is gone, or its processes get SIGSTOP.
			p.frozen = append(p.frozen, dir)
		}
	}
	// A process can fork until it has halted, so the search repeats until it finds nothing new.
	isKnown := map[leftover.Process]bool{}
	for {
		if err := await(ctx, func() bool { return !slices.ContainsFunc(p.frozen, cgroup.IsRunning) }); err != nil {
			return nil, fmt.Errorf("a process does not halt: %w", err)
		}
		found := slices.DeleteFunc(find(), func(process leftover.Process) bool { return isKnown[process] })
		if len(found) == 0 {
			return pids, nil
		}
		// Parents come first, because one that has called vfork cannot stop before the exec of its child.
		slices.SortFunc(found, func(a, b leftover.Process) int {
			return cmp.Or(cmp.Compare(a.Started, b.Started), cmp.Compare(a.PID, b.PID))
		})
		frozen := p.frozenPIDs()
		for _, process := range found {
			isKnown[process] = true
			pids = append(pids, process.PID)
			if slices.Contains(frozen, process.PID) {
				continue
			}
			if err := p.stop(ctx, process); err != nil {
				return nil, fmt.Errorf("the process %d does not halt: %w", process.PID, err)
			}
		}
	}
}

// stop sends SIGSTOP to a process, and waits until it has halted or ended.
func (p *Pause) stop(ctx context.Context, process leftover.Process) error {
	if !isStopped(process) {
		if err := syscall.Kill(process.PID, 0); err == syscall.EPERM {
			return err
		}
		if err := p.addTarget(target{process: process}); err != nil {
			return err
		}
		process.Signal(syscall.SIGSTOP)
	}
	return await(ctx, func() bool {
		if isStopped(process) {
			p.stopped = append(p.stopped, process)
			return true
		}
		// A new child may have entered its cgroup just now, where it handles no signal.
		return !leftover.Alive(process.PID, process.Started) || slices.Contains(p.frozenPIDs(), process.PID)
	})
}

func (p *Pause) addTarget(t target) error {
	if _, err := fmt.Fprintf(p.Guard, targetLine, t.cgroup, t.process.PID, t.process.Started); err != nil {
		return fmt.Errorf("inform the guard of the pause: %w", err)
	}
	p.targets = append(p.targets, t)
	return nil
}

func (p *Pause) frozenPIDs() (pids []int) {
	for _, dir := range p.frozen {
		pids = append(pids, cgroup.Processes(dir)...)
	}
	return pids
}

// Resume lets the processes continue. It returns an error if one of them may have run since Halt.
func (p *Pause) Resume() error {
	defer resume(p.targets)
	for _, process := range p.stopped {
		if !isStopped(process) {
			return fmt.Errorf("a signal has continued or ended the process %d during the pause", process.PID)
		}
	}
	return nil
}

// isStopped reports whether all threads of a process have stopped. Each of them first completes its write to a file.
func isStopped(process leftover.Process) bool {
	dir := "/proc/" + strconv.Itoa(process.PID) + "/task/"
	threads, err := os.ReadDir(dir)
	for _, thread := range threads {
		text, _ := os.ReadFile(dir + thread.Name() + "/stat") // The thread may have ended.
		if s, err := procstat.Parse(text); err == nil && !s.IsStopped && !s.HasMainThreadExited {
			return false
		}
	}
	return err == nil && leftover.Alive(process.PID, process.Started)
}

func await(ctx context.Context, isDone func() bool) error {
	for ctx.Err() == nil && !isDone() {
		time.Sleep(pollPeriod)
	}
	return context.Cause(ctx)
}
