package child

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/supervisor/cgroup"
)

// A background command, such as a build, has a lower priority than the programs. It does not use the idle scheduling
// class, because it would then never finish on a busy host.
const (
	// backgroundNice is added to the nice value of the daemon.
	backgroundNice = 10
	// backgroundIOPriority is level 7, the lowest, of the best-effort class.
	backgroundIOPriority = 2<<13 | 7
	// backgroundOOMScoreAdj makes a process the first that the kernel kills when memory runs out.
	backgroundOOMScoreAdj = "1000"
)

// ErrOutOfMemory is wrapped by the error of a background command that failed after the kernel's OOM killer had acted.
var ErrOutOfMemory = errors.New("out of memory")

// runInBackground is like runToEnd for a background command. name identifies its cgroup.
func (s *System) runInBackground(
	ctx context.Context, name string, cmd Command, grace time.Duration, write func([]byte),
) error {
	cmd.background = &backgroundSettings{CanSetPriority: CheckFeature(ctx, s, Priority) == nil}
	dir, err := s.cgroups.MakeBackground(name)
	if err == nil {
		cmd.cgroup = dir
		defer cgroup.Remove(dir)
	}
	kills := s.cgroups.CountOOMKills(dir)
	err = runToEnd(ctx, s, cmd, grace, write)
	failure, hasFailed := errors.AsType[*StatusError](err)
	switch {
	case !hasFailed || s.cgroups.CountOOMKills(dir) <= kills:
		return err
	case failure.Status.Signal() == syscall.SIGKILL || failure.Status.ExitStatus() == 128+int(syscall.SIGKILL):
		return fmt.Errorf("%w (%w, so the kernel killed it)", err, ErrOutOfMemory)
	}
	return fmt.Errorf("%w (probably %w, because the kernel killed a process meanwhile)", err, ErrOutOfMemory)
}

// backgroundSettings lower the priority of a command. ExecShim applies them, and all descendants inherit them.
type backgroundSettings struct {
	// CanSetPriority is false if a seccomp filter forbids the system calls for priorities.
	CanSetPriority bool `json:"can_set_priority,omitempty"`
}

// apply must run on the thread that later calls exec. It ignores errors, because the command should run even on a
// system that refuses a setting. It does nothing if b is nil.
func (b *backgroundSettings) apply() {
	if b == nil {
		return
	}
	_ = os.WriteFile("/proc/self/oom_score_adj", []byte(backgroundOOMScoreAdj), 0)
	if b.CanSetPriority {
		const ioprioWhoProcess = 1
		_, _, _ = unix.Syscall(unix.SYS_IOPRIO_SET, ioprioWhoProcess, 0, backgroundIOPriority)
		if priority, err := unix.Getpriority(unix.PRIO_PROCESS, 0); err == nil {
			nice := 20 - priority // The system call returns 20 minus the nice value, which is never negative.
			_ = unix.Setpriority(unix.PRIO_PROCESS, 0, nice+backgroundNice)
		}
	}
	if session, err := unix.Getsid(0); err == nil && session == os.Getpid() {
		lowerSessionPriority()
	}
}

// lowerSessionPriority sets the nice value of this process's session. With autogroups, Linux shares the processor among
// sessions first, so the nice value of a process counts only within its session.
func lowerSessionPriority() {
	// For users other than root, Linux allows only one such change per interval on the whole host.
	const interval = 100 * time.Millisecond
	for range 10 {
		err := os.WriteFile("/proc/self/autogroup", []byte(strconv.Itoa(backgroundNice)), 0)
		if !errors.Is(err, unix.EAGAIN) {
			return
		}
		time.Sleep(interval)
	}
}
