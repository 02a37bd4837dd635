package doctor

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/supervisor/fork"
)

// features lists the system calls for which the daemon has no complete fallback.
var features = []struct {
	feature     child.Feature
	loss        string
	clusterOnly bool
}{
	{feature: child.Memfd, loss: "upgrades in place and notifications by command do not work"},
	{feature: child.Inotify, loss: "logs cannot be followed, and update locks are not watched"},
	{feature: child.Timerfd, loss: "this node cannot hold or grant leases", clusterOnly: true},
	{feature: child.Netlink, loss: "this node cannot see or change the addresses of its host", clusterOnly: true},
}

// KernelFeatures returns a warning for each kernel feature that the daemon needs but cannot use, because of the
// kernel, a sandbox or a seccomp filter.
func KernelFeatures(ctx context.Context, system *child.System, inCluster bool) (found []Problem) {
	const allowCall = "allow the system call in SystemCallFilter= of the unit or in the seccomp profile of the " +
		"container; or use a later kernel, sandbox or emulator"
	warn := func(loss string, cause error, hint string) {
		text := fmt.Sprintf("%s (%v)", loss, cause)
		found = append(found, Problem{Severity: Warning, Check: Kernel, Problem: text, Hint: hint, Instance: loss})
	}
	if err := system.SubreaperError(); err != nil {
		warn(child.NoSubreaper, err, allowCall)
	}
	if err := fork.Unsupported(); err != nil {
		warn("starting a program from an unresponsive disk blocks supervisord, "+
			"and supervisord has the same limit on open files as its programs", err,
			"run supervisord without an emulator; or keep programs on local disks, and raise minfds for many programs")
	}
	if _, err := os.Stat("/proc/self/stat"); err != nil {
		warn("statistics, leases, followed logs and the search for leftover processes do not work", err, "mount /proc")
	}
	for _, f := range features {
		if f.clusterOnly && !inCluster {
			continue
		}
		if refusal, ok := errors.AsType[*child.FeatureError](child.CheckFeature(ctx, system, f.feature)); ok {
			warn(f.loss, refusal, allowCall)
		}
	}
	return found
}
